import { daemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import { type ConfigMap, configMap } from '../../apiserver/api/core/config-map.ts';
import { namespace } from '../../apiserver/api/core/namespace.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import { clusterRole } from '../../apiserver/api/rbac/cluster-role.ts';
import { type Addon, accountParts, part, setImage } from './addon.ts';

const NAME = 'flannel';
const NAMESPACE = 'kube-flannel';
const CONFIG = 'kube-flannel-cfg';
const IMAGE = 'ghcr.io/flannel-io/flannel:v0.28.9';
const PLUGIN_IMAGE = 'ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3';
const labels = { app: NAME, 'k8s-app': NAME };

/** Flannel over VXLAN. The objects have the names of Flannel's manifest, so that an installation of that is recognized. */
export const flannel: Addon = ({ images, clusterCidr }) => ({
  inputs: { image: images[NAME], pluginImage: images['flannel-cni-plugin'], clusterCidr },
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
          for (const name of ['install-cni', 'kube-flannel']) setImage(spec.template.spec, name, images[NAME] || IMAGE);
        },
        pluginImage: ({ spec }) =>
          setImage(spec.template.spec, 'install-cni-plugin', images['flannel-cni-plugin'] || PLUGIN_IMAGE),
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
      command: ['/opt/bin/flanneld'],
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
