"""Every default way to a cluster, with keelson_isolate."""

import asyncio
import os
import subprocess
import time
from pathlib import Path

import pytest
from kopf.testing import KopfRunner
from kubernetes import client, config
from kubernetes.aio import client as aio_client
from kubernetes.aio import config as aio_config
from pytest_keelson import start_cluster, use_kubeconfig


def kubectl(*args):
    return subprocess.run([os.environ["KUBECTL"], *args], capture_output=True, text=True, timeout=120, check=False)


def loaded_by(load):
    configuration = client.Configuration()
    load(client_configuration=configuration)
    return configuration.host


async def asynchronous_host():
    await aio_config.load_kube_config()
    return aio_client.Configuration.get_default_copy().host


def default_hosts():
    return {
        client.CoreV1Api().api_client.configuration.host,
        config.new_client_from_config().configuration.host,
        loaded_by(config.load_kube_config),
        loaded_by(config.load_config),
        asyncio.run(asynchronous_host()),
        kubectl("config", "view", "--minify", "--output=jsonpath={..server}").stdout,
    }


def test_without_a_cluster():
    with pytest.raises(client.ApiException, match="Request the fixture keelson"):
        client.CoreV1Api().list_namespace()
    assert "Request the fixture keelson" in kubectl("get", "namespaces").stderr
    assert len(default_hosts()) == 1
    with pytest.raises(config.ConfigException, match="Service host/port is not set"):
        config.load_incluster_config()


@pytest.fixture(scope="module")
def shared():
    with start_cluster(nodes=0) as cluster:
        yield cluster


def test_the_newest_cluster_is_the_default(shared, keelson):
    assert default_hosts() == {keelson.balancer_url}
    with use_kubeconfig(shared.kubeconfig):
        assert default_hosts() == {shared.balancer_url}
    assert default_hosts() == {keelson.balancer_url}


def test_kopf_uses_the_remaining_cluster(shared):
    assert default_hosts() == {shared.balancer_url}
    shared.apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: work}}")
    arguments = ["run", "--standalone", "--namespace=default", str(Path(__file__).with_name("handlers.py"))]
    with use_kubeconfig(shared.kubeconfig_of("operator", ["system:masters"])), KopfRunner(arguments):
        deadline = time.monotonic() + 120
        while not any(r.verb == "patch" and r.name == "work" and r.code for r in shared.faults.requests("operator")):
            assert time.monotonic() < deadline
            time.sleep(0.05)
    assert kubectl("get", "configmap/work", "--output=jsonpath={.data.seen}").stdout == "yes"


@pytest.mark.filterwarnings("error::pytest_keelson.FaultWarning")
def test_a_warning_fails_no_test(shared):
    assert shared.faults.inject("conflict", user="nobody", resource="configmap").warning
