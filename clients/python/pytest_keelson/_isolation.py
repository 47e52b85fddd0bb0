"""The option ``keelson_isolate``: the default kubeconfig of this process and its children leads only to test clusters.

Python's clients read $KUBECONFIG once, at their import. The path therefore never changes; only the file's content does.
"""

from __future__ import annotations

import atexit
import os
import shutil
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.util import find_spec
from pathlib import Path

from ._control import KeelsonError
from ._no_cluster import serve_no_cluster
from ._types import StrPath

__tracebackhide__ = True

# Clients prefer these to a kubeconfig, or fall back to them.
OTHER_ADDRESSES = (
    "KUBERNETES_SERVICE_HOST",
    "KUBERNETES_SERVICE_PORT",
    "KUBERNETES_MASTER",
    "PYKUBE_KUBERNETES_SERVICE_HOST",
    "PYKUBE_KUBERNETES_SERVICE_PORT",
    "HELM_KUBEAPISERVER",
)
# The packages that keep the kubeconfig's path, and a default configuration, in global variables.
CLIENTS = ("kubernetes", "kubernetes.aio", "kubernetes_asyncio")
POD_TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token"


class _DefaultKubeconfig:
    """The file that $KUBECONFIG names. It is a copy of the kubeconfig that was selected last and is still selected."""

    def __init__(self) -> None:
        folder = tempfile.mkdtemp(prefix="keelson-kubeconfig-")
        atexit.register(shutil.rmtree, folder, ignore_errors=True)
        self._path = os.path.join(folder, "config")
        self._lock = threading.RLock()
        self._selected = {object(): serve_no_cluster()}

    @contextmanager
    def select(self, kubeconfig: StrPath) -> Iterator[None]:
        key, content = object(), Path(kubeconfig).read_bytes()
        try:
            with self._lock:
                self._selected[key] = content
                self.enforce()
            yield
        finally:
            with self._lock:
                del self._selected[key]
                self.enforce()

    def enforce(self) -> None:
        with self._lock:
            # A child process that is starting reads either the old content or the new one.
            Path(f"{self._path}.new").write_bytes(next(reversed(self._selected.values())))
            os.replace(f"{self._path}.new", self._path)
            os.environ["KUBECONFIG"] = self._path
            for name in OTHER_ADDRESSES:
                os.environ.pop(name, None)
            for package in CLIENTS:
                _redirect(package, self._path)


_default: _DefaultKubeconfig | None = None


def isolate() -> None:
    """Isolate this process until it exits, so that its exit handlers are covered too. Further calls undo changes."""
    global _default
    if _default is None:
        _check_kopf()
        _default = _DefaultKubeconfig()
    _default.enforce()


def is_isolated() -> bool:
    """Report whether `isolate` has been called."""
    return _default is not None


@contextmanager
def use_kubeconfig(kubeconfig: StrPath) -> Iterator[None]:
    """Make this file the default kubeconfig for the duration of a ``with`` block. It needs ``keelson_isolate``."""
    if _default is None:
        raise KeelsonError("use_kubeconfig needs `keelson_isolate = true` in pytest's configuration", "InvalidArgument")
    with _default.select(kubeconfig):
        yield


def _redirect(package: str, path: str) -> None:
    """Replace what a client has remembered. One that is not imported yet will read the variable."""
    for name in ("config", "config.kube_config"):
        if module := sys.modules.get(f"{package}.{name}"):
            vars(module)["KUBE_CONFIG_DEFAULT_LOCATION"] = path
    for name, holder in (("configuration", "Configuration"), ("api_client", "ApiClient")):
        module = sys.modules.get(f"{package}.client.{name}")
        if set_default := getattr(getattr(module, holder, None), "set_default", None):
            set_default(None)
    # Operators often load the configuration only once, at their import. The asynchronous loaders need an event loop.
    if package == "kubernetes" and (config := sys.modules.get("kubernetes.config")):
        config.load_kube_config(path)


def _check_kopf() -> None:
    """Without a client library, kopf prefers the token of the Pod that it runs in, whatever the variables say."""
    has_library = any(find_spec(name) for name in ("kubernetes", "kubernetes_asyncio", "pykube"))
    if os.path.exists(POD_TOKEN) and find_spec("kopf") and not has_library:
        raise KeelsonError(
            "keelson_isolate: kopf would use the service account of the Pod in which these tests run. "
            "Install the package kubernetes, or set automountServiceAccountToken: false in the Pod"
        )
