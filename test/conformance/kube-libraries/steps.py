"""Daily work with Python's client. Each step prints a line; argument: a kubeconfig."""

import sys
import time

from kubernetes import client, config, watch

config.load_kube_config(sys.argv[1])
core, apps = client.CoreV1Api(), client.AppsV1Api()
NS = "from-python"


def step(name, what):
    print(f"{name}: {what}", flush=True)


def refused(call):
    try:
        call()
        return "allowed"
    except client.ApiException as error:
        return f"{error.status} {error.reason}"


def config_map(name, **data):
    return client.V1ConfigMap(metadata=client.V1ObjectMeta(name=name, labels={"app": "x"}), data=data)


def available(replicas):
    for _ in range(300):
        found = apps.read_namespaced_deployment_status("web", NS).status.available_replicas
        if found == replicas:
            return found
        time.sleep(0.2)
    return found


core.create_namespace(client.V1Namespace(metadata=client.V1ObjectMeta(name=NS)))
step("namespace", core.read_namespace(NS).status.phase)

template = client.V1PodTemplateSpec(
    metadata=client.V1ObjectMeta(labels={"app": "web"}),
    spec=client.V1PodSpec(containers=[client.V1Container(name="main", image="web:1")]),
)
spec = client.V1DeploymentSpec(replicas=2, selector={"matchLabels": {"app": "web"}}, template=template)
apps.create_namespaced_deployment(NS, client.V1Deployment(metadata=client.V1ObjectMeta(name="web"), spec=spec))
step("deployment", available(2))
apps.patch_namespaced_deployment_scale("web", NS, {"spec": {"replicas": 3}})
step("scaled", available(3))
pods = core.list_namespaced_pod(NS, label_selector="app=web").items
step("pods", " ".join(sorted({pod.status.phase for pod in pods})))

for i in range(5):
    core.create_namespaced_config_map(NS, config_map(f"c-{i}", n=str(i)))
step("again", refused(lambda: core.create_namespaced_config_map(NS, config_map("c-0"))))
step("absent", refused(lambda: core.read_namespaced_config_map("none", NS)))
page = core.list_namespaced_config_map(NS, label_selector="app=x", limit=2)
names, pages = [item.metadata.name for item in page.items], 1
version = page.metadata.resource_version
while page.metadata._continue:
    page = core.list_namespaced_config_map(NS, label_selector="app=x", limit=2, _continue=page.metadata._continue)
    names, pages = names + [item.metadata.name for item in page.items], pages + 1
step("pages", f"{pages} {' '.join(names)}")

core.patch_namespaced_config_map("c-0", NS, {"data": {"n": "7"}})
core.delete_namespaced_config_map("c-1", NS)
core.create_namespaced_config_map(NS, config_map("c-9"))
seen, watcher = [], watch.Watch()
for event in watcher.stream(
    core.list_namespaced_config_map, NS, label_selector="app=x", resource_version=version, timeout_seconds=30
):
    seen.append(f"{event['type']} {event['object'].metadata.name}")
    if len(seen) == 3:
        watcher.stop()
step("watch", ", ".join(seen))

core.delete_namespace(NS)
for _ in range(300):
    if refused(lambda: core.read_namespace(NS)) != "allowed":
        break
    time.sleep(0.2)
step("deleted", refused(lambda: core.read_namespace(NS)))
