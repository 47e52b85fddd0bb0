"""The fixtures and the marker, which pytest loads through the package's entry point."""

from collections.abc import Iterator
from typing import cast

import pytest

from ._cluster import Cluster, start_cluster
from ._types import ClusterOptions


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker."""
    config.addinivalue_line("markers", "keelson(**options): options for the keelson fixture, such as members=3")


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
