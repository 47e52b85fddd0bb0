"""The global state of Python's Kubernetes clients: the kubeconfig's path, and a default configuration."""

import gc
import os
import sys
from collections.abc import Iterator
from typing import Any

PACKAGES = ("kubernetes", "kubernetes.aio", "kubernetes_asyncio")


def redirect(path: str) -> None:
    """Replace what the clients have remembered. One that is not imported yet will read $KUBECONFIG."""
    _set_location(path)
    for holder in _holders():
        holder.set_default(None)
    # Operators often load the configuration only once, at their import. The asynchronous loaders need an event loop.
    if config := sys.modules.get("kubernetes.config"):
        config.load_kube_config(path)


class Clients:
    """Saves that state, and points the client objects that exist at `url`, because they lead to other clusters."""

    def __init__(self, url: str) -> None:
        self._defaults = {holder: holder._default for holder in _holders()}
        types = tuple(_holders("Configuration"))
        existing = [each for each in gc.get_objects() if issubclass(type(each), types)] if types else []
        self._hosts = [(each, each.host) for each in existing]
        for each in existing:
            each.host = url

    def restore(self) -> None:
        """Undo that and `redirect`. Call it after $KUBECONFIG has its earlier value again."""
        _set_location(os.environ.get("KUBECONFIG", "~/.kube/config"))
        for each, host in self._hosts:
            each.host = host
        for holder in _holders():
            holder.set_default(self._defaults.get(holder))


def _set_location(path: str) -> None:
    for package in PACKAGES:
        for name in ("config", "config.kube_config"):
            if module := sys.modules.get(f"{package}.{name}"):
                vars(module)["KUBE_CONFIG_DEFAULT_LOCATION"] = path


def _holders(only: str | None = None) -> Iterator[Any]:
    """Yield the imported classes that have a default instance."""
    for package in PACKAGES:
        for module, name in (("configuration", "Configuration"), ("api_client", "ApiClient")):
            holder = getattr(sys.modules.get(f"{package}.client.{module}"), name, None)
            if only in (None, name) and hasattr(holder, "set_default"):
                yield holder
