"""The fixtures, the marker and the option, which pytest loads through the package's entry point."""

from collections.abc import Iterator
from typing import cast

import pytest

from ._cluster import Cluster, start_cluster
from ._control import KeelsonError
from ._isolation import configure
from ._types import ClusterOptions


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register the option."""
    text = "let the default kubeconfig lead only to test clusters (default: while one runs)"
    parser.addini("keelson_isolate", text, "bool", default="unset")


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Isolate the process before conftest.py can import a client."""
    _isolate_if_asked(early_config)


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker, and isolate again: another plugin or conftest.py may have set $KUBECONFIG."""
    config.addinivalue_line("markers", "keelson(**options): options for the keelson fixture, such as members=3")
    _isolate_if_asked(config)


def pytest_collection_finish(session: pytest.Session) -> None:
    """Undo what the imports of the test modules have configured."""
    _isolate_if_asked(session.config)


def _isolate_if_asked(config: pytest.Config) -> None:
    value = config.getini("keelson_isolate")
    try:
        configure(None if value == "unset" else bool(value))
    except KeelsonError as error:
        raise pytest.UsageError(str(error)) from None


@pytest.fixture
def keelson_options() -> ClusterOptions:
    """Default options of the ``keelson`` fixture. Override or parametrize this fixture in conftest.py."""
    return {}


@pytest.fixture
def keelson(request: pytest.FixtureRequest, keelson_options: ClusterOptions) -> Iterator[Cluster]:
    """A new cluster for this test. ``keelson`` markers override ``keelson_options``, and the closest one wins."""
    options = keelson_options.copy()
    for marker in reversed(list(request.node.iter_markers("keelson"))):
        if marker.args:
            pytest.fail("the keelson marker takes only keyword arguments, such as members=3", pytrace=False)
        options.update(cast(ClusterOptions, marker.kwargs))
    with start_cluster(**options) as cluster:
        yield cluster
