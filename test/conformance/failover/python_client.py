"""The failover test's client for the package kubernetes, with its informer and its leader election."""

import os
import sys
import time
import uuid

import report
from kubernetes import client, config
from kubernetes.informer import ERROR, SharedInformer
from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock
from urllib3.exceptions import HTTPError

NAMESPACE = os.environ["NAMESPACE"]

config.load_kube_config()
api = client.CoreV1Api()
informer = SharedInformer(api.list_namespaced_config_map, NAMESPACE, label_selector="item=true")
# It would reconnect without a pause.
informer.add_event_handler(ERROR, lambda _: time.sleep(1))


def observe() -> None:
    informer.start()
    while True:
        report.cache({item.metadata.name: item.data["value"] for item in informer.cache.list()})
        time.sleep(report.PERIOD_SECONDS)


def lead() -> None:
    informer.start()
    while True:
        report.leading()
        for item in informer.cache.list():
            if item.data.get("copy") != item.data["value"]:
                write_copy(item.metadata.name, item.data["value"])
        time.sleep(report.PERIOD_SECONDS)


def write_copy(name: str, value: str) -> None:
    try:
        api.patch_namespaced_config_map(name, NAMESPACE, {"data": {"copy": value}})
    except (client.ApiException, HTTPError) as error:
        print(error, file=sys.stderr)


def campaign() -> None:
    settings = electionconfig.Config(
        LeaseLock("leader", NAMESPACE, str(uuid.uuid4())),
        lease_duration=20,
        renew_deadline=10,
        retry_period=2,
        onstarted_leading=lead,
        onstopped_leading=sys.exit,
    )
    leaderelection.LeaderElection(settings).run()


if sys.argv[1] == "replica":
    campaign()
else:
    observe()
