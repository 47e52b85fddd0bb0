"""Without keelson_isolate, only the tests with a cluster are kept away from the developer's."""

import os

import pytest
from kubernetes import client, config
from test_isolation import default_hosts, kubectl

VARIABLES = {name: os.environ[name] for name in ("HOME", "KUBECONFIG", "KUBERNETES_SERVICE_HOST")}
API = client.CoreV1Api()
OWN = API.api_client.configuration.host


@pytest.mark.parametrize("repetition", [1, 2])
def test_with_a_cluster(keelson, repetition):
    assert default_hosts() == {keelson.balancer_url}
    assert config.new_client_from_config("~/.kube/config").configuration.host == keelson.balancer_url
    assert kubectl("--kubeconfig", os.path.expanduser("~/.kube/config"), "get", "namespaces").returncode == 0
    with pytest.raises(client.ApiException, match="create the client inside the test"):
        API.list_namespace()


def test_afterwards():
    assert {name: os.environ[name] for name in VARIABLES} == VARIABLES
    assert default_hosts() == {OWN} == {API.api_client.configuration.host}
