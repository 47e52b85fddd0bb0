"""Runs the calls of scenarios.ts, one on each line of the input, through the plugin's public functions."""

import json
import re
import sys
from datetime import timedelta

from pytest_keelson import KeelsonError, start_cluster


def keywords(fields):
    return {re.sub(r"[A-Z]|(?<=^as)$", lambda found: "_" + found[0].lower(), name): v for name, v in fields.items()}


def encode(result):
    fields = {name: value for name, value in vars(result).items() if not name.startswith("_")}
    return {re.sub(r"_(.)", lambda found: found[1].upper(), name): value for name, value in fields.items()}


def start(**options):
    cluster = start_cluster(**options)
    faults = cluster.faults
    handles = {}
    webhooks = []

    def inject(fault):
        handle = faults.inject(**keywords(fault))
        handles[handle.id] = handle
        return handle

    def add_webhook(**fields):
        webhooks.append(cluster.add_webhook(**fields))
        return webhooks[-1].cert_dir

    METHODS.update(
        {
            "kubeconfigOf": cluster.kubeconfig_of,
            "apply": cluster.apply,
            "applyFiles": lambda paths: cluster.apply_files(*paths),
            "now": lambda: cluster.now().timestamp() * 1000,
            "advance": lambda ms: cluster.advance(timedelta(milliseconds=ms)),
            "stopMember": cluster.stop_member,
            "startMember": cluster.start_member,
            "routeService": cluster.route_service,
            "addWebhook": add_webhook,
            "removeServer": lambda: webhooks.pop().remove(),
            "kill": faults.kill,
            "fired": lambda id: handles[id].fired,
            "faults.inject": inject,
            "faults.wait": lambda id, timeout_ms: handles[id].wait(timeout_ms / 1000),
            "faults.heal": lambda id=None: handles.get(id, faults).heal(),
            "faults.leader": faults.leader,
            "faults.ready": faults.ready,
            "faults.active": faults.active,
            "faults.events": faults.events,
            "faults.requests": faults.requests,
            "faults.etcdEndpointsOf": faults.etcd_endpoints_of,
        }
    )
    return cluster.kubeconfig


METHODS = {"start": start}

for line in sys.stdin:
    call = json.loads(line)
    try:
        reply = {"result": METHODS[call["method"]](**keywords(call["args"]))}
    except KeelsonError as error:
        reply = {"error": str(error)}
    print(json.dumps(reply, default=encode), flush=True)
