"""The failover test's client for kopf, with its index and its peering."""

import os
import sys
import time
from typing import Any

import kopf
import report


@kopf.on.login()
def log_in(**arguments: Any) -> kopf.ConnectionInfo | None:
    return kopf.login_with_kubeconfig(**arguments)


def add_observer() -> None:
    @kopf.index("widgets", id="values")
    async def values(body: kopf.Body, **_: Any) -> dict[str, str]:
        return {body["metadata"]["name"]: body["data"]["value"]}

    @kopf.on.event("widgets")
    async def print_index(**arguments: Any) -> None:
        report.cache({name: max(stored, key=int) for name, stored in arguments["values"].items()})


def add_replica() -> None:
    @kopf.on.create("widgets", id="create")
    @kopf.on.update("widgets", id="update")
    async def write_copy(body: kopf.Body, patch: kopf.Patch, **_: Any) -> None:
        report.leading()
        patch["data"] = {"copy": body["data"]["value"]}


settings = kopf.OperatorSettings()
settings.posting.enabled = False
# By default, it gives up after a minute, and a restore on a busy machine can take longer.
settings.networking.error_backoffs = [2] * 300
# Its Role cannot watch CRDs and namespaces.
settings.scanning.disabled = True
if sys.argv[1] == "replica":
    add_replica()
    settings.peering.mandatory = True
    settings.peering.lifetime = 20
    # The oldest replica works.
    settings.peering.priority = -time.monotonic_ns() // 1000
else:
    add_observer()
    settings.peering.standalone = True
kopf.configure()
kopf.run(settings=settings, namespaces=[os.environ["NAMESPACE"]])
