import type { JsonObject } from '../../../../apiserver/scheme/json.ts';

/** Objects that give their controllers work. The recorded cases are valid too, but mostly refer to nothing. */

const MAX_INT32 = 2 ** 31 - 1;
const NEIGHBOUR = { app: 'neighbour' };
const ZONE = 'topology.kubernetes.io/zone';
const resources = { requests: { cpu: '1m' }, limits: { cpu: '1m' } };
const containers = [{ name: 'main', image: 'x', resources, ports: [{ name: 'http', containerPort: 80 }] }];
const annotations = { 'simulation.keelson/start-seconds': '0', 'simulation.keelson/stop-seconds': '0' };

/** Returns the selector and the template of a workload. */
export const workload = (app: string, spec: JsonObject = {}) => ({
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app }, annotations }, spec: { containers, ...spec } },
});

/** Runs beside the generated objects, which select and scale its Pods. */
export const NEIGHBOURS = { metadata: { name: 'neighbour' }, spec: { replicas: 6, ...workload('neighbour') } };

function termsAbout(matchLabels: JsonObject): JsonObject {
  const podAffinityTerm = { topologyKey: ZONE, labelSelector: { matchLabels } };
  return {
    requiredDuringSchedulingIgnoredDuringExecution: [podAffinityTerm],
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm }],
  };
}

const pod = {
  containers,
  initContainers: [{ name: 'sidecar', image: 'x', restartPolicy: 'Always', resources }],
  affinity: { podAffinity: termsAbout(NEIGHBOUR), podAntiAffinity: termsAbout({ app: 'none' }) },
  topologySpreadConstraints: [
    { topologyKey: ZONE, maxSkew: 9, whenUnsatisfiable: 'DoNotSchedule', labelSelector: { matchLabels: NEIGHBOUR } },
  ],
};

const exec = { command: ['true'] };
/** Has the fields that are valid only together with others. */
const equipped = {
  image: 'x',
  restartPolicy: 'Always',
  livenessProbe: { exec },
  readinessProbe: { exec },
  startupProbe: { httpGet: { port: 80 } },
  lifecycle: { preStop: { exec }, postStart: { sleep: { seconds: 1 } } },
  restartPolicyRules: [{ action: 'Restart', exitCodes: { operator: 'In', values: [1] } }],
  volumeMounts: [{ name: 'data', mountPath: '/data', subPathExpr: 'a' }],
  securityContext: { capabilities: { add: ['A'], drop: ['B'] } },
};
const equippedPod = {
  volumes: [
    { name: 'data', emptyDir: {} },
    { name: 'secret', secret: { secretName: 'a', items: [{ key: 'a', path: 'a' }] } },
    { name: 'map', configMap: { name: 'a', items: [{ key: 'a', path: 'a' }] } },
  ],
  initContainers: [{ ...equipped, name: 'init' }],
  containers: [{ ...equipped, name: 'main' }],
};
const job = { template: workload('job', { restartPolicy: 'Never' }).template };
const indexed = { ...job, completionMode: 'Indexed' };
const successPolicy = { rules: [{ succeededIndexes: `0-${MAX_INT32 - 1}` }] };
const metrics = [
  { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 100 } } },
];

const request = { deviceClassName: 'any', selectors: [{ cel: { expression: 'true' } }] };
const requests = [
  { name: 'gpu', exactly: request },
  { name: 'other', firstAvailable: [{ name: 'a', ...request }] },
];

/** The devices for the generated claims. */
export const DEVICES = {
  driver: 'any.io',
  allNodes: true,
  pool: { name: 'any', generation: 1, resourceSliceCount: 1 },
  devices: Array.from({ length: 128 }, (_, i) => ({ name: `d${i}` })),
};

const podWith = (spec: JsonObject) => ['pods', { containers, ...spec }] as const;

/** By kind, the core resource and the spec of an object without which no controller would use the named one. */
export const CONSUMERS: Readonly<Record<string, (name: string) => readonly [plural: string, spec: JsonObject]>> = {
  Endpoints: () => ['services', { clusterIP: 'None' }],
  PersistentVolumeClaim: (claimName) => podWith({ volumes: [{ name: 'a', persistentVolumeClaim: { claimName } }] }),
  ResourceClaim: (name) => podWith({ resourceClaims: [{ name: 'a', resourceClaimName: name }] }),
  ResourceClaimTemplate: (name) => podWith({ resourceClaims: [{ name: 'a', resourceClaimTemplateName: name }] }),
};

/** An entry of `managedFields`. Those of appliers are never merged. */
export const APPLIER = {
  manager: 'a',
  operation: 'Apply',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:spec': { 'f:hostname': {} } },
};

/** The specs by kind. A number is varied in each of them, and a list in the one that comes closest to having it. */
export const BUSY_SPECS: Readonly<Record<string, readonly JsonObject[]>> = {
  Pod: [pod, equippedPod],
  ReplicaSet: [workload('set')],
  ReplicationController: [{ template: workload('set').template }],
  Deployment: [{ ...workload('set'), strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } } }],
  DaemonSet: [workload('set')],
  StatefulSet: [workload('set'), { ...workload('set'), podManagementPolicy: 'Parallel' }],
  Job: [
    job,
    { ...indexed, completions: MAX_INT32, successPolicy },
    { ...indexed, completions: 2, backoffLimitPerIndex: 1 },
  ],
  CronJob: ['@every 1s', '* * 29 2 *'].map((schedule) => ({
    schedule,
    timeZone: 'Asia/Kathmandu',
    jobTemplate: { spec: job },
  })),
  Service: [
    {
      type: 'LoadBalancer',
      allocateLoadBalancerNodePorts: false,
      selector: NEIGHBOUR,
      ports: [{ name: 'http', port: 80, targetPort: 'http' }],
    },
  ],
  ResourceClaim: [{ devices: { requests } }],
  ResourceClaimTemplate: [{ spec: { devices: { requests } } }],
  PodDisruptionBudget: [{ selector: { matchLabels: NEIGHBOUR } }],
  HorizontalPodAutoscaler: [
    {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'neighbour' },
      maxReplicas: MAX_INT32,
      metrics,
    },
  ],
};
