import { daemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import { clusterRole } from '../../apiserver/api/rbac/cluster-role.ts';
import { imageOf } from '../components.ts';
import { type Addon, accountParts, NAMESPACE, part, setImage } from './addon.ts';

const NAME = 'kube-router';
const labels = { 'k8s-app': NAME };

/**
 * Enforces NetworkPolicies with kube-router's firewall, and runs none of its other parts. The objects have the names of
 * kube-router's manifests, so that an installation of those is recognized.
 */
export const kubeRouter: Addon = ({ images, serviceCidr, nodePorts }, { tools: { features } }) => ({
  inputs: { image: images[NAME], serviceCidr, nodePorts },
  parts: [
    part(clusterRole, { metadata: { name: NAME }, rules: RULES }),
    ...accountParts(NAME, { binding: NAME, role: NAME }),
    part(
      daemonSet,
      {
        metadata: { name: NAME, namespace: NAMESPACE, labels },
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: POD } },
      },
      {
        image: ({ spec }) => setImage(spec.template.spec, NAME, images[NAME] || imageOf(NAME, features.release)),
        serviceCidr: ({ spec }) =>
          setFlags(spec.template.spec, {
            'service-cluster-ip-range': serviceCidr,
            'enable-ipv4': serviceCidr.includes('.'),
            'enable-ipv6': serviceCidr.includes(':'),
          }),
        nodePorts: ({ spec }) => setFlags(spec.template.spec, { 'service-node-port-range': nodePorts }),
      },
    ),
  ],
});

function setFlags({ containers }: PodSpec, flags: Readonly<Record<string, string | boolean>>): void {
  const container = containers?.find(({ name }) => name === NAME);
  if (container === undefined) return;
  const others = (container.args ?? []).filter((arg) => !(arg.replace(/^--|=.*/g, '') in flags));
  container.args = [...others, ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)];
}

const verbs = ['get', 'list', 'watch'];
const RULES = [
  { apiGroups: [''], resources: ['namespaces', 'nodes', 'pods', 'services'], verbs },
  { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs },
  { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs },
];

const HEALTH = { host: '127.0.0.1', port: 20_244, path: '/healthz' };

const POD: PodSpec = {
  serviceAccountName: NAME,
  priorityClassName: 'system-node-critical',
  hostNetwork: true,
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [{ operator: 'Exists' }],
  containers: [
    {
      name: NAME,
      args: [
        '--run-firewall=true',
        '--run-router=false',
        '--run-service-proxy=false',
        '--enable-cni=false',
        `--health-addr=${HEALTH.host}`,
      ],
      env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
      resources: { requests: { cpu: '25m', memory: '50Mi' } },
      securityContext: { privileged: true },
      startupProbe: { httpGet: HEALTH, periodSeconds: 2, failureThreshold: 150 },
      livenessProbe: { httpGet: HEALTH, periodSeconds: 10, failureThreshold: 6 },
      volumeMounts: [
        { name: 'xtables-lock', mountPath: '/run/xtables.lock' },
        { name: 'lib-modules', mountPath: '/lib/modules', readOnly: true },
      ],
    },
  ],
  volumes: [
    { name: 'xtables-lock', hostPath: { path: '/run/xtables.lock', type: 'FileOrCreate' } },
    { name: 'lib-modules', hostPath: { path: '/lib/modules' } },
  ],
};
