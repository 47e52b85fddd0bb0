"""Server-side apply with the Kubernetes client of Python: apply.py KUBECONFIG. Prints what happens, a line a step."""

import json
import sys

from kubernetes import client, config
from kubernetes.client.rest import ApiException
from kubernetes.dynamic import DynamicClient

config.load_kube_config(sys.argv[1])
maps = DynamicClient(client.ApiClient()).resources.get(api_version="v1", kind="ConfigMap")


def apply(manager, data, **options):
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "from-python"}, "data": data}
    parameters = [("force", "true")] if options.get("force") else []
    try:
        result = maps.patch(
            # Text that is not JSON is sent unchanged.
            json.dumps(body),
            name="from-python",
            namespace="default",
            content_type="application/apply-patch+yaml",
            field_manager=manager,
            query_params=parameters,
        )
        print(manager, json.dumps(dict(result.data), sort_keys=True), flush=True)
    except ApiException as error:
        print(manager, error.status, json.loads(error.body)["message"], flush=True)


apply("one", {"a": "1", "b": "1"})
apply("two", {"b": "2"})
apply("two", {"b": "2"}, force=True)
apply("one", {"a": "1"})
apply("two", {})
