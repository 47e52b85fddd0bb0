"""Calls of the control interface, and the conversion of its names."""

from __future__ import annotations

import dataclasses
import json
import os
from collections.abc import Mapping, Sequence
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from typing import TYPE_CHECKING, Any, TypeVar
from urllib.parse import urlsplit

if TYPE_CHECKING:
    from _typeshed import DataclassInstance

# pytest then shows the test's line, and not these frames with the token among their variables.
__tracebackhide__ = True

INTERFACE_VERSION = "v1"
# It exceeds the cluster's own deadlines, whose errors say more.
CALL_TIMEOUT_SECONDS = 600

Record = TypeVar("Record", bound="DataclassInstance")


class KeelsonError(Exception):
    """A failure of the cluster or its program.

    Attributes:
        reason: InvalidArgument, Rejected, Failed, UnknownMethod or Unauthorized.
        status: The API server's Status if the reason is Rejected.
    """

    def __init__(self, message: str, reason: str = "Failed", status: dict[str, Any] | None = None) -> None:
        super().__init__(message)
        self.reason = reason
        self.status = status


class Control:
    """A client for the address that the program has announced. Threads may share it."""

    def __init__(self, announced: bytes) -> None:
        try:
            address = json.loads(announced)
            versions = address["versions"]
        except (ValueError, LookupError, TypeError) as error:
            raise KeelsonError(f"the program announced no control interface: {error}") from None
        if INTERFACE_VERSION not in versions:
            raise KeelsonError(
                f"release {address['keelson']} does not serve the control interface {INTERFACE_VERSION}; "
                "use the plugin of that release"
            )
        self._host: str = urlsplit(address["url"]).netloc
        self._headers = {"Authorization": f"Bearer {address['token']}", "Content-Type": "application/json"}

    def call(self, method: str, /, **arguments: object) -> Any:
        """Return the result of a method, or raise KeelsonError."""
        body = json.dumps(to_wire(arguments), default=_encode, allow_nan=False)
        try:
            with closing(HTTPConnection(self._host, timeout=CALL_TIMEOUT_SECONDS)) as connection:
                connection.request("POST", f"/{INTERFACE_VERSION}/{method}", body, self._headers)
                reply = json.load(connection.getresponse())
        except (OSError, HTTPException) as error:
            raise KeelsonError(f"calling {method}: the cluster has stopped or does not respond: {error}") from None
        if failure := reply.get("error"):
            raise KeelsonError(failure["message"], failure["reason"], failure.get("status"))
        return reply["result"]


def to_wire(arguments: Mapping[str, object]) -> dict[str, object]:
    """Return keyword arguments by their names in the interface, without those that are None."""
    return {_camel_case(name): value for name, value in arguments.items() if value is not None}


def from_wire(record: type[Record], result: Mapping[str, object]) -> Record:
    """Return a result as a dataclass, without the fields that a newer program has added."""
    names = {_camel_case(field.name): field.name for field in dataclasses.fields(record)}
    return record(**{names[name]: value for name, value in result.items() if name in names})


def _camel_case(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join(word.capitalize() for word in others)


def _encode(value: object) -> object:
    if isinstance(value, os.PathLike):
        return os.fspath(value)
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Sequence) and not isinstance(value, bytes):
        return list(value)
    raise TypeError(f"a value of type {type(value).__name__} cannot be sent as JSON")
