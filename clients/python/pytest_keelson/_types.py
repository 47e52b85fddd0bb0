"""The arguments and results of the control interface. The program checks all values."""

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal, TypeAlias, TypedDict

StrPath: TypeAlias = str | os.PathLike[str]

Target: TypeAlias = Literal["leader", "follower", "all"] | int | Sequence[int]
"""Members with their API servers, by role or by zero-based index."""


class ClusterOptions(TypedDict, total=False):
    """The options of a cluster. By default it has one member in memory, and one simulated node."""

    emulated_version: str
    """The Kubernetes release, such as "1.37"."""
    members: int
    """The number of store members, each with an API server."""
    nodes: int
    """The number of simulated nodes."""
    manifests: StrPath | Sequence[StrPath]
    """Files or folders, such as those of CRDs, that are applied at the start."""
    flags: Mapping[str, str | int | bool]
    """Flags of the API servers, without the dashes."""
    seed: int
    """Repeats names and UIDs, and stops the clock except for `Cluster.advance`."""
    data_dir: StrPath
    """Keeps the data for a later start."""
    log_file: StrPath
    """Receives the servers' logs."""
    fork: StrPath | Mapping[str, object]
    """Another cluster to copy: a file, or a source with the names of the control interface."""


class FaultFields(TypedDict, total=False):
    """The fields of a fault. One that its kind does not take is an error."""

    for_ms: int
    """Heals the fault after this much real time."""
    target: Target
    """What a fault of the control plane hits. The default is the leader."""
    user: str
    """The user whose requests are hit."""
    verb: str | Sequence[str]
    """Kubernetes verbs, etcd methods in lower case, "read" or "write"."""
    group: str
    """The API group; "" is the core group."""
    resource: str
    """A plural name, such as "configmaps"."""
    subresource: str
    """A name such as "status"; "" matches only the object itself."""
    namespace: str
    """The object's namespace."""
    name: str
    """The object's name. A trailing "*" matches any suffix."""
    nth: int
    """The first match that is hit, from 1."""
    times: int | Literal["always"]
    """The number of matches that are hit. The default is 1."""
    code: Literal[403, 409, 429, 500, 503, 504]
    """The status of an "error"."""
    retry_after_seconds: int
    """Accompanies the code 429."""
    realistic: bool
    """Hits only requests that a real server can answer with the code."""
    as_: Literal["reset", "timeout"]
    """The form of a "lose-response"."""
    ms: int
    """The wait of a "delay" or "delay-watch". By default it lasts until the fault is healed."""
    revision: int
    """The state that a "stale-read" serves. The default is the current one."""
    bump_revision: int
    """What a "restore" adds to the revision. With 0, revisions go backwards."""


@dataclass(frozen=True)
class Request:
    """A recorded request, without its body. Texts that do not apply are empty, and times are Unix milliseconds."""

    id: int
    user: str
    api: Literal["kubernetes", "etcd"]
    master: int
    """The index of the member that received it."""
    at_ms: int
    verb: str
    is_write: bool
    group: str
    resource: str
    subresource: str
    namespace: str
    name: str
    faults: list[int]
    """The IDs of the faults that hit it."""
    generate_name: str = ""
    end_ms: int | None = None
    code: int | None = None
    """The server's HTTP status, even if the response was lost."""
    revision: int | None = None
    """The resourceVersion in the response to a write."""
    is_conditional: bool = False
    """Whether a write depended on the object's resourceVersion."""


@dataclass(frozen=True)
class Event:
    """A step in the life of the fault with this `id` and `text`."""

    at_ms: int
    type: Literal["injected", "fired", "healed"]
    id: int
    text: str
    request: int | None = None
    """The ID of the request for which the fault fired."""
