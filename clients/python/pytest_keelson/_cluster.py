"""A cluster in a child process."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any, Literal

from ._control import Control
from ._faults import Faults
from ._isolation import as_default
from ._process import Process
from ._types import ClusterOptions, StrPath

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

__tracebackhide__ = True


def start_cluster(**options: Unpack[ClusterOptions]) -> Cluster:
    """Start a cluster, and return when it is ready. Use it in a ``with`` statement, or call `Cluster.stop`.

    It runs the program named by $KEELSON_BIN, or else ``keelson`` from the PATH or /usr/local/bin.
    The default kubeconfig leads to this cluster until it stops or another one starts.
    """
    process = Process()
    try:
        control = process.connect()
        return Cluster(control, control.call("start", **options), process)
    except BaseException:
        process.stop()
        raise


class Cluster:
    """A control plane that does not outlive this process. Its methods raise `KeelsonError`.

    Attributes:
        kubeconfig: The path of the administrator's kubeconfig.
        balancer_url: The address in the kubeconfigs, which leads to any running API server.
        urls: The address of each member's API server.
        etcd_endpoints: The address of each member's etcd API.
        ca: The certificate of the servers' CA, as PEM.
        faults: Injects faults, and records requests.
    """

    def __init__(self, control: Control, result: Mapping[str, Any], process: Process) -> None:
        self._control = control
        self._process = process
        self.kubeconfig: str = result["kubeconfig"]
        self.balancer_url: str = result["balancerUrl"]
        self.urls: list[str] = result["urls"]
        self.etcd_endpoints: list[str] = result["etcdEndpoints"]
        self.ca: str = result["ca"]
        self.faults = Faults(control)
        self._as_default = ExitStack()
        self._as_default.enter_context(as_default(self.kubeconfig))

    def kubeconfig_of(self, name: str, groups: Sequence[str] = ()) -> str:
        """Return the path of a kubeconfig for a user at whom faults can be aimed.

        The group "system:masters" grants all permissions; without it, RBAC applies.
        """
        return str(self.call("kubeconfigOf", name=name, groups=groups))

    def apply(self, manifests: str | Mapping[str, object] | Sequence[Mapping[str, object]]) -> None:
        """Apply YAML or JSON text, or objects, and wait until the kinds that they define are served."""
        self.call("apply", manifests=manifests)

    def apply_files(self, *paths: StrPath) -> None:
        """Like `apply`, for files and folders."""
        self.call("applyFiles", paths=[os.path.abspath(path) for path in paths])

    def advance(self, duration: timedelta) -> None:
        """Move the clock of the API servers and built-in controllers, and return when everything due has run."""
        if not isinstance(duration, timedelta):
            raise TypeError(f"advance takes a datetime.timedelta, not {duration!r}")
        self.call("advance", ms=duration / timedelta(milliseconds=1))

    def now(self) -> datetime:
        """Return the time of the API servers, in UTC."""
        return datetime.fromtimestamp(self.call("now") / 1000, timezone.utc)

    def stop_member(self, index: int) -> None:
        """Cleanly stop a member and its API server."""
        self.call("stopMember", index=index)

    def start_member(self, index: int) -> None:
        """Start a stopped member again, with its data."""
        self.call("startMember", index=index)

    def add_webhook(self, type: Literal["validating", "mutating", "conversion"], **fields: object) -> LocalServer:
        """Register a webhook that the test serves on 127.0.0.1, and return when every running API server calls it.

        It needs ``rules``, or ``crd`` for a conversion, and takes ``port``, ``path``, ``failure_policy`` and others.
        """
        return LocalServer(self._control, self.call("addWebhook", type=type, **fields))

    def route_service(self, name: str, *, namespace: str = "default", port: int | None = None) -> LocalServer:
        """Route the API servers' calls of an existing Service to a port of 127.0.0.1, by default a free one."""
        return LocalServer(self._control, self.call("routeService", name=name, namespace=namespace, port=port))

    def call(self, method: str, /, **arguments: object) -> Any:
        """Call any method of the control interface, and return its result."""
        return self._control.call(method, **arguments)

    def stop(self) -> None:
        """Stop the cluster and remove its temporary files. Further calls do nothing."""
        try:
            self._as_default.close()
        finally:
            self._process.stop()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<Cluster {self.balancer_url}>"


class LocalServer:
    """The port and certificate with which the test must serve a webhook or Service.

    Attributes:
        port: A port of 127.0.0.1.
        cert_dir: A folder with tls.crt, tls.key and ca.crt.
    """

    def __init__(self, control: Control, result: Mapping[str, Any]) -> None:
        self._control = control
        self._id: int = result["id"]
        self.port: int = result["port"]
        self.cert_dir: str = result["certDir"]

    def remove(self) -> None:
        """Remove the registration, and return when no API server calls the port any more."""
        self._control.call("removeServer", id=self._id)
