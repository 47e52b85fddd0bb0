"""Faults, and the record of requests."""

from __future__ import annotations

import warnings
from collections.abc import Mapping
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from ._control import Control, from_wire, to_wire
from ._types import Event, FaultFields, Request, Target

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

__tracebackhide__ = True


class FaultWarning(UserWarning):
    """Reports a fault that cannot fire, such as one for a resource that the cluster does not serve."""


class Faults:
    """The faults of one cluster."""

    def __init__(self, control: Control) -> None:
        self._control = control

    def inject(self, kind: str, **fields: Unpack[FaultFields]) -> InjectedFault:
        """Inject a fault, and return when it is in effect.

        Kinds for the control plane: kill, freeze, partition, lose-quorum, fill-disk, restart, compact, backup, restore.
        Kinds for a ``user``: lose-response, after-write, error, conflict, delay, delay-watch, cut-watch, expire-watch,
        stale-read, cut-off. The program checks kinds and fields, so those of a newer release work too.

        A fault that cannot fire is injected all the same, with a `FaultWarning`.
        """
        fault = to_wire({"kind": kind, **fields})
        injected = InjectedFault(self._control, self._control.call("faults.inject", fault=fault))
        if injected.warning is not None:
            try:
                warnings.warn(injected.warning, FaultWarning, stacklevel=2)
            except FaultWarning as warning:
                # The test may still install the resource, so `-W error` must not fail it.
                warnings.showwarning(warning, FaultWarning, __file__, 0)
        return injected

    def kill(self, target: Target = "leader") -> InjectedFault:
        """Crash members with their API servers, until the fault is healed."""
        return self.inject("kill", target=target)

    def heal(self) -> None:
        """Heal all faults, and wait until every member serves."""
        self._control.call("faults.heal")

    def ready(self) -> None:
        """Wait until every member serves that is neither killed nor frozen."""
        self._control.call("faults.ready")

    def leader(self) -> int:
        """Wait for the store to have a leader, and return its index in `Cluster.urls`."""
        return int(self._control.call("faults.leader"))

    def active(self) -> list[InjectedFault]:
        """Return the faults that are in effect or waiting for a request, oldest first."""
        return [InjectedFault(self._control, fault) for fault in self._control.call("faults.active")]

    def events(self) -> list[Event]:
        """Return the last 10,000 events, oldest first."""
        return [from_wire(Event, event) for event in self._control.call("faults.events")]

    def requests(self, user: str | None = None) -> list[Request]:
        """Return the last 10,000 requests of a user, or of each user, oldest first."""
        return [from_wire(Request, request) for request in self._control.call("faults.requests", user=user)]

    def etcd_endpoints_of(self, user: str) -> list[str]:
        """Return an etcd endpoint of each member, whose calls get the user's faults."""
        return list(self._control.call("faults.etcdEndpointsOf", user=user))


class InjectedFault:
    """The handle of a fault. As a context manager, it heals the fault at the end of the block.

    Attributes:
        id: Names the fault in a `Request` or `Event`.
        text: A one-line description.
        masters: The indexes of the members that a fault of the control plane has hit.
        warning: Why the fault could not fire when it was injected, or None.
    """

    def __init__(self, control: Control, result: Mapping[str, Any]) -> None:
        self._control = control
        self.id: int = result["id"]
        self.text: str = result["text"]
        self.masters: list[int] = result["masters"]
        self.warning: str | None = result.get("warning")

    @property
    def fired(self) -> int:
        """The number of requests that the fault has hit so far, or 1 for a fault of the control plane."""
        return int(self._control.call("faults.get", id=self.id)["fired"])

    def wait(self, timeout: float | timedelta = 30) -> None:
        """Wait until the fault has fired. Raise KeelsonError after ``timeout`` seconds, which may be up to 300."""
        seconds = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
        self._control.call("faults.wait", id=self.id, timeout_ms=round(seconds * 1000))

    def heal(self) -> None:
        """End the fault, without waiting for restarted members. Further calls do nothing."""
        self._control.call("faults.heal", id=self.id)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.heal()

    def __repr__(self) -> str:
        return f"<InjectedFault {self.id}: {self.text}>"
