"""Makes the default kubeconfig of this process and its children lead only to test clusters.

That holds while a test cluster runs, or with ``keelson_isolate`` until the process exits. Python's clients read
$KUBECONFIG once, at their import. The path therefore never changes; only the file's content does.
"""

from __future__ import annotations

import atexit
import os
import re
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from ._clients import Clients, redirect
from ._control import KeelsonError
from ._no_cluster import NoCluster
from ._types import StrPath

__tracebackhide__ = True

# With these, client libraries, etcdctl, Helm, Terraform and Ansible would find another cluster.
OTHER_CLUSTERS = re.compile(
    r"(PYKUBE_)?KUBERNETES_(SERVICE_|MASTER)|ETCDCTL_|HELM_KUBE|K8S_AUTH_|KUBE_(CONFIG_PATH|CTX|HOST)"
)
# Compilers would rebuild all dependencies if these folders of the home directory had another path.
BUILD_FOLDERS = {"GOPATH": "go", "CARGO_HOME": ".cargo"}
POD_TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token"


def _temporary_home() -> str:
    """Create a directory that is removed when this process ends, even by SIGKILL."""
    path = tempfile.mkdtemp(prefix="keelson-home-")
    remover = subprocess.Popen(
        ["/bin/sh", "-c", 'read -r _; rm -rf -- "$0"', path],
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )
    atexit.register(remover.communicate, b"\n")
    return path


class _DefaultKubeconfig:
    """The file that $KUBECONFIG and ~/.kube/config name: a copy of the newest kubeconfig that is still selected."""

    def __init__(self) -> None:
        self._home = _temporary_home()
        os.mkdir(os.path.join(self._home, ".kube"))
        self._path = os.path.join(self._home, ".kube", "config")
        self._lock = threading.RLock()
        self._no_cluster = NoCluster()
        self._selected: dict[object, bytes] = {}
        # What the developer had configured. None while the process is not isolated.
        self._earlier: tuple[dict[str, str], Clients] | None = None

    @contextmanager
    def select(self, content: bytes) -> Iterator[None]:
        key = object()
        try:
            with self._lock:
                self._selected[key] = content
                self.enforce()
            yield
        finally:
            with self._lock:
                del self._selected[key]
                if self._selected or _mode is True:
                    self.enforce()
                else:
                    self._release()

    def enforce(self) -> None:
        with self._lock:
            if self._earlier is None:
                _check_kopf()
                self._earlier = (dict(os.environ), Clients(self._no_cluster.url))
                self._link_home()
            content = next(reversed(self._selected.values()), self._no_cluster.kubeconfig)
            # A child process that is starting reads either the old content or the new one.
            Path(f"{self._path}.new").write_bytes(content)
            os.replace(f"{self._path}.new", self._path)
            os.environ.update(KUBECONFIG=self._path, HOME=self._home)
            for name in [*filter(OTHER_CLUSTERS.match, os.environ)]:
                del os.environ[name]
            redirect(self._path)

    def _link_home(self) -> None:
        """Link the other entries of the real home directory, so that compilers and version managers work."""
        real = os.path.expanduser("~")
        with suppress(OSError):
            for name in set(os.listdir(real)) - set(os.listdir(self._home)):
                os.symlink(os.path.join(real, name), os.path.join(self._home, name))
        for name, folder in BUILD_FOLDERS.items():
            if os.path.isdir(path := os.path.join(real, folder)):
                os.environ.setdefault(name, path)

    def _release(self) -> None:
        if self._earlier is None:
            return
        (variables, clients), self._earlier = self._earlier, None
        for name in ("KUBECONFIG", "HOME", *BUILD_FOLDERS, *filter(OTHER_CLUSTERS.match, variables)):
            if name in variables:
                os.environ[name] = variables[name]
            else:
                os.environ.pop(name, None)
        clients.restore()


# The value of keelson_isolate. None, its default, isolates the process while a test cluster runs.
_mode: bool | None = None


@cache
def _default() -> _DefaultKubeconfig:
    return _DefaultKubeconfig()


def configure(mode: bool | None) -> None:
    """Apply ``keelson_isolate``. True covers the exit handlers too, and each further call undoes others' changes."""
    global _mode
    _mode = mode
    if mode:
        _default().enforce()


def as_default(kubeconfig: StrPath) -> AbstractContextManager[None]:
    """Make a cluster's kubeconfig the default, unless ``keelson_isolate`` is false."""
    return nullcontext() if _mode is False else use_kubeconfig(kubeconfig)


def use_kubeconfig(kubeconfig: StrPath) -> AbstractContextManager[None]:
    """Make this file the default kubeconfig for the duration of a ``with`` block."""
    return _default().select(Path(kubeconfig).read_bytes())


def _check_kopf() -> None:
    """Without a client library, kopf prefers the token of the Pod that it runs in, whatever the variables say."""
    has_library = any(find_spec(name) for name in ("kubernetes", "kubernetes_asyncio", "pykube"))
    if os.path.exists(POD_TOKEN) and find_spec("kopf") and not has_library:
        raise KeelsonError(
            "kopf would use the service account of the Pod in which these tests run. "
            "Install the package kubernetes, or set automountServiceAccountToken: false in the Pod"
        )
