import { podTemplate } from '../envelope/deployments.ts';

/** Returns a Pod of this name. No scheduler takes it, so each creation is one event. */
export type PodOf = (name: string) => object;

const range = (length: number): readonly number[] => Array.from({ length }, (_, i) => i);

/** Returns a Pod with one container, which is stored in 3 KB. */
export const smallPod: PodOf = (name) => {
  const { metadata, spec } = podTemplate('shop');
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name, annotations: { owner: 'store' } },
    spec: { ...spec, schedulerName: 'absent' },
  };
};

/** Returns a Pod with an init container, a sidecar and volumes, which is stored in 10 KB. */
export const largePod: PodOf = (name) => {
  const labels = { app: 'shop', tier: 'backend', team: 'store', version: '2.4.1', 'pod-template-hash': '7d9c5b6f48' };
  const annotations = Object.fromEntries(range(4).map((i) => [`example.com/setting-${i}`, `${name}-${i}`]));
  const volumes = [
    { name: 'settings', configMap: { name: 'shop' } },
    { name: 'certificates', secret: { secretName: 'shop-tls' } },
    { name: 'scratch', emptyDir: {} },
  ];
  const container = (role: string, variables: number, port?: number): object => ({
    name: role,
    image: `registry.example/store/${role}:2.4.1`,
    args: range(3).map((i) => `--option-${i}=${role}`),
    env: [
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      ...range(variables).map((i) => ({ name: `OPTION_${i}`, value: `choice-${i}` })),
    ],
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '256Mi' } },
    volumeMounts: volumes.map((volume) => ({ name: volume.name, mountPath: `/mnt/${volume.name}` })),
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    ...(port !== undefined && {
      ports: [{ name: role, containerPort: port }],
      readinessProbe: { httpGet: { path: '/ready', port } },
      livenessProbe: { httpGet: { path: '/live', port } },
    }),
  });
  const spec = {
    schedulerName: 'absent',
    initContainers: [container('migrate', 2)],
    containers: [container('service', 10, 8080), container('proxy', 5, 15_001)],
    volumes,
  };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels, annotations }, spec };
};
