/** The likely causes of failures, and the messages of the kubelet, containerd and the CNI plugins that show them. */

import { abridge } from '../nodes/text.ts';
import type { Cause } from './model.ts';

const JOURNAL = 'on the node, read journalctl -u kubelet -u containerd';
const REGISTRY_ACCESS = "check the node's route and DNS; behind a proxy, containerd's service needs HTTPS_PROXY";
const OTHER_IMAGE = "for the check's own image, name a copy of busybox with --image or KEELSON_CHECK_IMAGE";

const CAUSES = {
  'kubelet-down': [
    'the kubelet is stopped, or cannot reach the API',
    'start the machine, and there run systemctl status kubelet keelson-balance',
  ],
  'runtime-down': ['the container runtime is stopped or hangs', 'on the node, run systemctl status containerd'],
  'node-failing': ['the kubelet reports that the node is not ready', JOURNAL],
  'node-full': [
    'the node lacks disk space, memory or Pod capacity',
    'free what kubectl describe node reports as used up',
  ],
  'critical-pod': ['a Pod that the node needs is failing', 'see kubectl describe and kubectl logs for that Pod'],
  'cni-config': [
    'the CNI configuration is missing or invalid',
    "restart the network plugin's Pod on the node, which writes /etc/cni/net.d",
  ],
  'cni-program': [
    'a CNI plugin is not installed',
    'install it in /opt/cni/bin; the basic ones are in the package kubernetes-cni',
  ],
  'cni-agent': [
    "the network plugin cannot set up the Pod's network",
    "read the log of the plugin's Pod on the node, and restart that Pod",
  ],
  'stale-bridge': ["the Pods' bridge has the address of an earlier Pod range", 'drain the node, and reboot it'],
  'no-addresses': [
    "the node's Pod range has no free address",
    'move Pods away, or look for stale entries in /var/lib/cni/networks',
  ],
  'sandbox-image': ['containerd cannot pull its sandbox image', `${REGISTRY_ACCESS}; or import that image`],
  'registry-proxy': ["containerd's proxy does not work", "correct HTTPS_PROXY and NO_PROXY of containerd's service"],
  'registry-trust': [
    "the node does not accept the registry's certificate",
    "check the node's clock, and the registry's scheme and CA in /etc/containerd/certs.d",
  ],
  'registry-denies': [
    'the registry denies the pull, or limits its rate',
    `give containerd credentials or a mirror; ${OTHER_IMAGE}`,
  ],
  'registry-down': [
    'the registry is down, slow or unreachable',
    `${REGISTRY_ACCESS}; without a registry, import the image, and give keelson check --image-pull-policy Never`,
  ],
  'image-missing': ['the image does not exist', `copy it to your registry or to the node; ${OTHER_IMAGE}`],
  'image-unfit': ["the image lacks busybox's programs for this node", OTHER_IMAGE],
  'runtime-failing': ['the runtime cannot create containers', `check runc and the cgroup driver; ${JOURNAL}`],
  volume: ["the kubelet cannot mount the Pod's volumes, such as its token", JOURNAL],
  unscheduled: [
    'the scheduler does not place the Pod',
    'on a master, run sudo keelson status; check policies that change Pods',
  ],
  'pod-failing': ['the Pod fails, or is too slow', `${JOURNAL}; on a slow machine, raise --timeout`],
  webhook: [
    'an admission webhook is unreachable or failing',
    'start its server; on a master, sudo keelson status has the details',
  ],
  policy: [
    'a policy rejects the objects of the check',
    'correct it, or exempt namespaces that have the label check.keelson/run',
  ],
  forbidden: ['this user lacks a permission', "use an administrator's kubeconfig"],
  'api-failing': ['the API does not accept writes', 'on a master, run sudo keelson status'],
  'kubelet-port': [
    "the API server cannot reach the kubelet's port",
    "open TCP 10250 from the masters to the node's address",
  ],
  'kubelet-trust': [
    'the API server and the kubelet do not accept each other',
    "check the kubelet's serving certificate and client CA, and kubectl get csr",
  ],
  'logs-failing': ["the kubelet does not return the Pod's log", `check /var/log/pods; ${JOURNAL}`],
  forwarding: [
    'the node does not forward packets, even between its own Pods',
    "allow the Pod network in the firewall's FORWARD chain (Docker, ufw, firewalld), and check cluster-wide network policies",
  ],
  'wrong-interface': [
    "Flannel uses another interface than that of the node's address",
    "give Flannel --iface with the node's address, and restart its Pod",
  ],
  overlay: [
    "Flannel's packets do not pass between the nodes",
    'open UDP 8472 between all nodes; then check net.ipv4.ip_forward, and that the firewall forwards the Pod network',
  ],
  routing: [
    "the Pods' packets do not pass between the nodes",
    "check the routes to the Pod ranges, net.ipv4.ip_forward, and that the firewall allows the Pod network and its plugin's ports",
  ],
  mtu: [
    'small packets pass and large ones are lost, so the MTU is too high for the path',
    "lower the MTU of the nodes' interfaces or of the network plugin, and restart the plugin and the Pods",
  ],
  'kube-proxy': [
    'servers answer directly but not through their Service, so kube-proxy does not work',
    "read the log of the node's kube-proxy; check the module br_netfilter and net.bridge.bridge-nf-call-iptables",
  ],
  'no-kube-proxy': [
    'no kube-proxy runs on the node, and nothing else implements Services',
    'install the add-on kube-proxy, or check its DaemonSet in kube-system',
  ],
  'dns-down': [
    'no Pod of CoreDNS is ready',
    'see kubectl describe --namespace kube-system deployments,pods --selector k8s-app=kube-dns',
  ],
  'dns-service': [
    'the Service kube-dns is missing',
    "create it again; for Keelson's add-on, delete the ConfigMap keelson-addon-coredns in kube-system",
  ],
  'dns-server': [
    'a Pod of CoreDNS does not answer',
    'read its log, and allow port 53 in firewalls and network policies',
  ],
  'dns-records': [
    "CoreDNS answers, but not with the Service's address",
    "compare the kubelet's clusterDomain with the Corefile, and look for errors of the API in CoreDNS' log",
  ],
  'dns-address': [
    "CoreDNS works, but the Pod's name server does not",
    "compare the kubelet's clusterDNS with the address and the ports of the Service kube-dns",
  ],
  'api-blocked': [
    'Pods cannot reach an API server',
    "open the API's port on the masters to the nodes and the Pod network, and check the masters' advertise-address",
  ],
  consequence: ['the calls depend on another step that has failed', 'fix that step first'],
} as const satisfies Record<string, readonly [cause: string, remedy: string]>;

export type CauseKind = keyof typeof CAUSES;

/** The first pattern that matches wins. */
type Signs = readonly (readonly [RegExp, CauseKind])[];

const OF_MACHINE: Signs = [
  [/container runtime is down|PLEG is not healthy|(?:containerd|crio)\.sock: connect/, 'runtime-down'],
  [/no space left|^Evicted|^OutOf|Too many pods|Insufficient /, 'node-full'],
];

const OF_PULL: Signs = [
  ...OF_MACHINE,
  [/proxyconnect|Proxy Authentication/, 'registry-proxy'],
  [/x509:|HTTP response to HTTPS/, 'registry-trust'],
  [/Unauthorized|Forbidden|Too Many Requests|access denied|toomanyrequests/i, 'registry-denies'],
  [/no match for platform/, 'image-unfit'],
  [/not found|manifest unknown|^ErrImageNeverPull|^InvalidImageName/, 'image-missing'],
];

const OF_KUBELET: Signs = [
  ...OF_MACHINE,
  [/sandbox image/, 'sandbox-image'],
  [/already has an IP address different/, 'stale-bridge'],
  [/no IP addresses available/, 'no-addresses'],
  [/failed to find plugin/, 'cni-program'],
  [/NetworkPluginNotReady|cni plugin not initialized/, 'cni-config'],
  [/failed to setup network|failed to create pod network/, 'cni-agent'],
  [/"sh": executable file not found|exec format error|\(exit code 127\)/, 'image-unfit'],
  [/OCI runtime|failed to (?:create|start) (?:containerd task|shim)/, 'runtime-failing'],
  [/^FailedMount/, 'volume'],
  [/^Unschedulable|^SchedulingGated/, 'unscheduled'],
];

const FORBIDDEN = [/forbidden: User .* cannot /, 'forbidden'] as const;

const OF_CREATION: Signs = [[/failed calling webhook/, 'webhook'], FORBIDDEN, [/denied|forbidden/, 'policy']];

const OF_LOGS: Signs = [
  FORBIDDEN,
  [/x509:|tls:|certificate|Unauthorized|provide credentials|Forbidden/, 'kubelet-trust'],
  [/dial tcp|timeout|no log has arrived/, 'kubelet-port'],
];

/** Returns a cause with the error that shows it. */
export function causeOf(kind: CauseKind, error: string): Cause {
  const [cause, remedy] = CAUSES[kind];
  return { kind, cause, remedy, evidence: abridge(error) };
}

const explain = (signs: Signs, error: string, otherwise: CauseKind): Cause =>
  causeOf(signs.find(([pattern]) => pattern.test(error))?.[1] ?? otherwise, error);

/** Reports whether a Pod's error is about its own image. */
export const isPullError = (error: string): boolean =>
  /^(?:ErrImage|ImagePull|InvalidImageName|RegistryUnavailable)/.test(error);

/** Explains why an image was not pulled. */
export const explainPull = (error: string): Cause => explain(OF_PULL, error, 'registry-down');

/** Explains a kubelet's message about a Pod or its node. */
export const explainKubelet = (error: string, otherwise: CauseKind): Cause =>
  isPullError(error) ? explainPull(error) : explain(OF_KUBELET, error, otherwise);

/** Explains why the API has rejected an object. */
export const explainCreation = (error: string): Cause => explain(OF_CREATION, error, 'api-failing');

/** Explains why the API has not returned a log. */
export const explainLogs = (error: string): Cause => explain(OF_LOGS, error, 'logs-failing');
