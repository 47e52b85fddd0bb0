/** The files that a test machine has besides Debian's. They use only what any user of containers could configure. */

/** The machines of the manual, and their addresses. */
export const ADDRESSES = { m1: '10.0.0.1', m2: '10.0.0.2', m3: '10.0.0.3', n1: '10.0.0.11', n2: '10.0.0.12' } as const;
export type MachineName = keyof typeof ADDRESSES;

/** The address of the bridge, from which nothing is routed further. */
export const OUTSIDE = '10.0.0.254';
/** It serves the images of all registries. */
export const REGISTRY = `${OUTSIDE}:5000`;
export const CONTAINERD_DROP_IN = '/etc/containerd/conf.d/container.toml';
const CNI_CONFIG = '/etc/cni/net.d/50-routed.conflist';

/**
 * The variables of all services, commands and images. Go programs save CPU time with a higher GOGC, and without a second
 * thread that looks for work.
 */
export const VARIABLES = ['AWS_EC2_METADATA_DISABLED=true', 'GOGC=400', 'GOMAXPROCS=1'] as const;

/** The kubelet's unit, as kubeadm expects it from Kubernetes' packages. No test reads the containers' statistics. */
export const KUBELET_UNIT = `[Unit]
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/bin/kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf \\
  --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --housekeeping-interval=1m $KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=10
[Install]
WantedBy=multi-user.target
`;

/** The machines have no cgroup controllers, and may not change the kernel's global settings. */
const KUBELET_DROP_IN = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: [none]
failSwapOn: false
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%"}
`;

/** Returns containerd's settings for a machine in a container. Only those of version 2 turn on `certs.d` themselves. */
export function containerdDropIn(version: 2 | 3): string {
  const plugin = `plugins."io.containerd.${version === 2 ? 'grpc.v1.cri' : 'cri.v1.runtime'}"`;
  return `version = ${version}
[${plugin}]
  disable_apparmor = true
  restrict_oom_score_adj = true
  ${version === 2 ? 'registry = { config_path = "/etc/containerd/certs.d" }' : ''}
[${plugin}.containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
  options = { SystemdCgroup = false, NoNewKeyring = true, BinaryName = "/usr/libexec/runc-without-limits" }
${version === 2 ? '' : CONTAINERD_WITHOUT_SYNC}`;
}

/** Otherwise the end of each container waits until the whole file system of the test's machine is on its disk. */
const CONTAINERD_WITHOUT_SYNC = `[plugins."io.containerd.snapshotter.v1.overlayfs"]
  mount_options = ["volatile"]
[plugins."io.containerd.metadata.v1.bolt"]
  no_sync = true
`;

/** Without cgroup controllers, runc cannot apply a container's limits. It ignores unknown fields. */
const RUNC_WITHOUT_LIMITS = `#!/bin/sh
for word; do
  [ "$last" != --bundle ] || sed -i 's/"resources":/"ignored":/' "$word/config.json"
  last=$word
done
exec runc "$@"
`;

/** Returns the contents of a machine's files by path. */
export function filesOf(name: MachineName): Readonly<Record<string, string>> {
  const address = ADDRESSES[name];
  const bridge = { type: 'bridge', bridge: 'cni0', isDefaultGateway: true, hairpinMode: true };
  const plugins = [{ ...bridge, ipam: { type: 'host-local', subnet: podRangeOf(address) } }];
  return {
    '/etc/hostname': `${name}\n`,
    '/etc/hosts': `127.0.0.1 localhost\n${address} ${name}\n`,
    '/etc/environment': `${VARIABLES.join('\n')}\n`,
    '/etc/sudoers.d/admin': 'Defaults env_file=/etc/environment\nadmin ALL=(ALL) NOPASSWD: ALL\n',
    '/etc/systemd/system.conf.d/test.conf': `[Manager]\nDefaultEnvironment=${VARIABLES.join(' ')}\n`,
    '/etc/systemd/system/link.service': linkUnit(address),
    '/etc/systemd/system/multi-user.target.d/link.conf': '[Unit]\nWants=link.service\n',
    '/etc/containerd/certs.d/_default/hosts.toml': `server = "http://${REGISTRY}"\n[host]\n`,
    '/usr/libexec/runc-without-limits': RUNC_WITHOUT_LIMITS,
    '/usr/lib/systemd/system/kubelet.service': KUBELET_UNIT,
    '/etc/kubernetes/manifests/.kubelet-keep': '',
    '/etc/kubernetes/kubelet.conf.d/50-container.conf': KUBELET_DROP_IN,
    [CONTAINERD_DROP_IN]: containerdDropIn(3),
    [CNI_CONFIG]: JSON.stringify({ cniVersion: '1.0.0', name: 'routed', plugins }),
  };
}

/** The ranges are fixed, and apart from those that the cluster assigns, so that the routes need no program. */
const podRangeOf = (address: string): string => `10.244.${100 + Number(address.split('.')[3])}.0/24`;

function linkUnit(address: string): string {
  const others = Object.values(ADDRESSES).filter((other) => other !== address);
  return `[Unit]
Before=network-online.target multi-user.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'until ip link set eth0 up 2>/dev/null; do sleep 0.1; done'
ExecStart=ip address add ${address}/24 dev eth0
ExecStart=ip route add default via ${OUTSIDE}
${others.map((other) => `ExecStart=ip route add ${podRangeOf(other)} via ${other}`).join('\n')}
`;
}
