import { daemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import { type ConfigMap, configMap } from '../../apiserver/api/core/config-map.ts';
import { namespace } from '../../apiserver/api/core/namespace.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import { clusterRole } from '../../apiserver/api/rbac/cluster-role.ts';
import { imageOf } from '../components.ts';
import { type Addon, accountParts, part, setImage } from './addon.ts';

const NAME = 'flannel';
const NAMESPACE = 'kube-flannel';
const CONFIG = 'kube-flannel-cfg';
const PROGRAM = '/opt/bin/flanneld';
const labels = { app: NAME, 'k8s-app': NAME };

/** Flannel over VXLAN. The objects have the names of Flannel's manifest, so that an installation of that is recognized. */
export const flannel: Addon = ({ images, clusterCidr }, { tools: { features } }) => ({
  inputs: {
    image: images[NAME],
    pluginImage: images['flannel-cni-plugin'],
    clusterCidr,
    nodeAddress: stackOf(clusterCidr),
  },
  parts: [
    part(namespace, { metadata: { name: NAMESPACE, labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } } }),
    part(clusterRole, { metadata: { name: NAME }, rules: RULES }),
    ...accountParts(NAME, { binding: NAME, role: NAME, namespace: NAMESPACE }),
    part(
      configMap,
      {
        metadata: { name: CONFIG, namespace: NAMESPACE, labels },
        data: { 'cni-conf.json': toText(CNI_CONFIG), 'net-conf.json': toText({ Backend: { Type: 'vxlan' } }) },
      },
      { clusterCidr: (draft) => setNetworks(draft, clusterCidr.split(',')) },
    ),
    part(
      daemonSet,
      {
        metadata: { name: 'kube-flannel-ds', namespace: NAMESPACE, labels },
        spec: { selector: { matchLabels: { app: NAME } }, template: { metadata: { labels }, spec: POD } },
      },
      {
        image: ({ spec }) => {
          for (const name of ['install-cni', 'kube-flannel'])
            setImage(spec.template.spec, name, images[NAME] || imageOf(NAME, features.release));
        },
        pluginImage: ({ spec }) =>
          setImage(
            spec.template.spec,
            'install-cni-plugin',
            images['flannel-cni-plugin'] || imageOf('flannel-cni-plugin', features.release),
          ),
        nodeAddress: ({ spec }) => useNodeAddress(spec.template.spec, stackOf(clusterCidr)),
        // Flannel reads its configuration only at its start.
        clusterCidr: ({ spec: { template } }) => {
          const annotations = { ...template.metadata?.annotations, 'addons.keelson/cluster-cidr': clusterCidr };
          template.metadata = { ...template.metadata, annotations };
        },
      },
    ),
  ],
});

const toText = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`;

function setNetworks({ data }: ConfigMap, cidrs: readonly string[]): void {
  if (data?.['net-conf.json'] === undefined) return;
  const [v4, v6] = ['.', ':'].map((sign) => cidrs.find((cidr) => cidr.includes(sign)));
  const networks = { EnableIPv4: v4 !== undefined, Network: v4, EnableIPv6: v6 !== undefined, IPv6Network: v6 };
  data['net-conf.json'] = toText({ ...JSON.parse(data['net-conf.json']), ...networks });
}

type Stack = 'single-stack' | 'dual-stack';
const stackOf = (clusterCidr: string): Stack => (clusterCidr.includes(',') ? 'dual-stack' : 'single-stack');

/** The empty name selects the default route's interface, if the node's address is on none or has another family. */
const INTERFACES = ['--iface=$(KEELSON_NODE_IP)', '--iface='];

/** With two families, flanneld crashes on an IPv6 address in --iface unless that is also its public one. */
const DUAL_STACK_SCRIPT =
  'case $KEELSON_NODE_IP in *:*) set -- "$@" "--public-ipv6=$KEELSON_NODE_IP" ;; esac; exec "$0" "$@"';

/** Makes flanneld use the interface that has the node's address, unless the user has chosen one or changed the command. */
function useNodeAddress({ containers }: PodSpec, stack: Stack): void {
  const container = containers?.find(({ name }) => name === 'kube-flannel');
  if (container?.command?.join() !== PROGRAM) return;
  const args = (container.args ?? []).filter((arg) => !INTERFACES.includes(arg));
  const env = (container.env ?? []).filter(({ name }) => name !== 'KEELSON_NODE_IP');
  const choices = [...args, ...env.map(({ name }) => name)];
  if (choices.some((text) => /^(?:--?|FLANNELD_)(?:iface|public.ip)/i.test(text))) return;
  container.env = [...env, { name: 'KEELSON_NODE_IP', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } }];
  container.args = [...args, ...INTERFACES];
  if (stack === 'dual-stack') container.command = ['/bin/sh', '-c', DUAL_STACK_SCRIPT, PROGRAM];
}

const RULES = [
  { apiGroups: [''], resources: ['nodes'], verbs: ['get', 'list', 'watch'] },
  { apiGroups: [''], resources: ['nodes/status'], verbs: ['patch'] },
  { apiGroups: [''], resources: ['pods'], verbs: ['get'] },
];

const CNI_CONFIG = {
  cniVersion: '0.3.1',
  name: 'cbr0',
  plugins: [
    { type: NAME, delegate: { isDefaultGateway: true, hairpinMode: true } },
    { type: 'portmap', capabilities: { portMappings: true } },
  ],
};

const HOST_PATHS = {
  'cni-plugin': { path: '/opt/cni/bin' },
  cni: { path: '/etc/cni/net.d' },
  run: { path: '/run/flannel' },
  'xtables-lock': { path: '/run/xtables.lock', type: 'FileOrCreate' },
} as const;
const mountOf = (name: keyof typeof HOST_PATHS) => ({ name, mountPath: HOST_PATHS[name].path });
const CONFIG_MOUNT = { name: 'flannel-cfg', mountPath: '/etc/kube-flannel' };

/** It uses `cp` and no probes, which works with the images of older releases too, and takes no port of the node. */
const POD: PodSpec = {
  serviceAccountName: NAME,
  priorityClassName: 'system-node-critical',
  hostNetwork: true,
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [{ operator: 'Exists' }],
  initContainers: [
    {
      name: 'install-cni-plugin',
      command: ['cp', '-f', '/flannel', '/opt/cni/bin/flannel'],
      resources: {},
      volumeMounts: [mountOf('cni-plugin')],
    },
    {
      name: 'install-cni',
      command: ['cp', '-f', '/etc/kube-flannel/cni-conf.json', '/etc/cni/net.d/10-flannel.conflist'],
      resources: {},
      volumeMounts: [mountOf('cni'), CONFIG_MOUNT],
    },
  ],
  containers: [
    {
      name: 'kube-flannel',
      command: [PROGRAM],
      args: ['--kube-subnet-mgr', '--ip-masq'],
      env: [
        { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
        { name: 'POD_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
        // Without the list of nodes, it exits and is restarted.
        { name: 'CONT_WHEN_CACHE_NOT_READY', value: 'false' },
      ],
      resources: { requests: { cpu: '100m', memory: '50Mi' } },
      securityContext: { capabilities: { add: ['NET_ADMIN', 'NET_RAW'] } },
      volumeMounts: [mountOf('run'), mountOf('xtables-lock'), CONFIG_MOUNT],
    },
  ],
  volumes: [
    { name: CONFIG_MOUNT.name, configMap: { name: CONFIG } },
    ...Object.entries(HOST_PATHS).map(([name, hostPath]) => ({ name, hostPath })),
  ],
};
