import { deployment } from '../../apiserver/api/apps/deployment.ts';
import { configMap } from '../../apiserver/api/core/config-map.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import { service } from '../../apiserver/api/core/service.ts';
import { clusterRole } from '../../apiserver/api/rbac/cluster-role.ts';
import { imageOf } from '../components.ts';
import { type Addon, accountParts, chooseImage, NAMESPACE, part, setImage } from './addon.ts';

const NAME = 'coredns';
const ROLE = 'system:coredns';
const LABELS = { 'k8s-app': 'kube-dns' };
const METADATA = { name: NAME, namespace: NAMESPACE, labels: LABELS };

/** CoreDNS, with the names and the layout that kubeadm gives it. */
export const coreDns: Addon = ({ images, dnsIp }, { tools }) => {
  const { image, input } = chooseImage(images[NAME], tools.features, ({ release }) => imageOf(NAME, release));
  return {
    inputs: { image: input },
    parts: [
      // First, so that nothing is created if another Service has the address.
      part(service, {
        metadata: {
          name: 'kube-dns',
          namespace: NAMESPACE,
          labels: { ...LABELS, 'kubernetes.io/cluster-service': 'true', 'kubernetes.io/name': 'CoreDNS' },
          annotations: { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '9153' },
        },
        spec: { clusterIP: dnsIp, selector: LABELS, ports: PORTS.map((one) => ({ ...one, targetPort: one.port })) },
      }),
      part(clusterRole, { metadata: { name: ROLE }, rules: RULES }),
      ...accountParts(NAME, { binding: ROLE, role: ROLE }),
      part(configMap, { metadata: METADATA, data: { Corefile: COREFILE } }),
      part(
        deployment,
        {
          metadata: METADATA,
          spec: {
            replicas: 2,
            strategy: { rollingUpdate: { maxUnavailable: 1 } },
            selector: { matchLabels: LABELS },
            template: { metadata: { labels: LABELS }, spec: POD },
          },
        },
        { image: ({ spec }) => setImage(spec.template.spec, NAME, image) },
      ),
    ],
  };
};

const PORTS = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
  { name: 'metrics', port: 9153, protocol: 'TCP' },
] as const;

const RULES = [
  { apiGroups: [''], resources: ['endpoints', 'services', 'pods', 'namespaces'], verbs: ['list', 'watch'] },
  { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: ['list', 'watch'] },
];

const COREFILE = `.:53 {
    errors
    health {
        lameduck 5s
    }
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
        max_concurrent 1000
    }
    cache 30 {
        disable success cluster.local
        disable denial cluster.local
    }
    loop
    reload
    loadbalance
}
`;

const POD: PodSpec = {
  serviceAccountName: NAME,
  priorityClassName: 'system-cluster-critical',
  dnsPolicy: 'Default',
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [
    { key: 'CriticalAddonsOnly', operator: 'Exists' },
    { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' },
  ],
  affinity: {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        {
          weight: 100,
          podAffinityTerm: { labelSelector: { matchLabels: LABELS }, topologyKey: 'kubernetes.io/hostname' },
        },
      ],
    },
  },
  containers: [
    {
      name: NAME,
      args: ['-conf', '/etc/coredns/Corefile'],
      ports: PORTS.map(({ port, ...rest }) => ({ ...rest, containerPort: port })),
      resources: { requests: { cpu: '100m', memory: '70Mi' }, limits: { memory: '170Mi' } },
      livenessProbe: {
        httpGet: { path: '/health', port: 8080 },
        initialDelaySeconds: 60,
        timeoutSeconds: 5,
        failureThreshold: 5,
      },
      readinessProbe: { httpGet: { path: '/ready', port: 8181 } },
      securityContext: {
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { add: ['NET_BIND_SERVICE'], drop: ['ALL'] },
      },
      volumeMounts: [{ name: 'config-volume', mountPath: '/etc/coredns', readOnly: true }],
    },
  ],
  volumes: [{ name: 'config-volume', configMap: { name: NAME, items: [{ key: 'Corefile', path: 'Corefile' }] } }],
};
