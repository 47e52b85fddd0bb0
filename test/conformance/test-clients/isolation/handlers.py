"""An operator that marks ConfigMaps."""

import kopf


@kopf.on.create("configmaps")
def mark(patch, **_):
    patch["data"] = {"seen": "yes"}
