"""A Kubernetes control plane for tests, with injected faults and a clock that can be advanced.

The fixture ``keelson`` gives each test a `Cluster`. `start_cluster` starts one for another scope, or without pytest.
"""

from ._cluster import Cluster, LocalServer, start_cluster
from ._control import KeelsonError
from ._faults import Faults, FaultWarning, InjectedFault
from ._isolation import use_kubeconfig
from ._types import ClusterOptions, Event, FaultFields, Request, Target

__all__ = [
    "Cluster",
    "ClusterOptions",
    "Event",
    "FaultFields",
    "FaultWarning",
    "Faults",
    "InjectedFault",
    "KeelsonError",
    "LocalServer",
    "Request",
    "Target",
    "start_cluster",
    "use_kubeconfig",
]
