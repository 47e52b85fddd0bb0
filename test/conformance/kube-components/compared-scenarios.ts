/** A user workflow that is defined once and run on two clusters. */
export interface Scenario {
  readonly name: string;
  /** A manifest to apply, the arguments of a kubectl, or something to wait for. */
  readonly steps: readonly (string | readonly string[] | Wait)[];
  /** The objects to compare in the end. */
  readonly kinds: readonly string[];
}

interface Wait {
  readonly of: string;
  readonly path: string;
  readonly is: string;
}

const template = (app: string, { annotations = '', pod = '' } = {}): string =>
  `{metadata: {labels: {app: ${app}}, annotations: {${annotations}}}, spec: {${pod} containers: [{name: main, image: x}]}}`;

const job = (name: string, spec: string, annotations = ''): string => `
apiVersion: batch/v1
kind: Job
metadata: {name: ${name}}
spec: {${spec}, template: ${template(name, { annotations, pod: 'restartPolicy: Never,' })}}
`;
const FAILS = 'simulation.keelson/exit-code: "3"';
const condition = (type: string): string => `.status.conditions[?(@.type=="${type}")].status`;
const isOver = (of: string, type: string): Wait => ({ of: `job/${of}`, path: condition(type), is: 'True' });

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'A Deployment is rolled out, undone and scaled',
    steps: [
      ['create', 'deployment', 'web', '--image=web:1', '--replicas=3'],
      ['rollout', 'status', 'deployment/web'],
      ['set', 'image', 'deployment/web', 'web=web:2'],
      ['rollout', 'status', 'deployment/web'],
      ['rollout', 'undo', 'deployment/web'],
      ['rollout', 'status', 'deployment/web'],
      ['scale', 'deployment/web', '--replicas=2'],
      { of: 'deployment/web', path: '.status.replicas', is: '2' },
      { of: 'deployment/web', path: '.status.terminatingReplicas', is: '0' },
    ],
    kinds: ['deployments', 'replicasets'],
  },
  {
    name: 'A StatefulSet gets claims, a part of an update, and becomes smaller',
    steps: [
      `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 3
  selector: {matchLabels: {app: db}}
  updateStrategy: {rollingUpdate: {partition: 2}}
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Retain}
  template: ${template('db')}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
`,
      { of: 'statefulset/db', path: '.status.availableReplicas', is: '3' },
      ['set', 'image', 'statefulset/db', 'main=x:2'],
      { of: 'pod/db-2', path: '.spec.containers[0].image', is: 'x:2' },
      { of: 'statefulset/db', path: '.status.availableReplicas', is: '3' },
      ['scale', 'statefulset/db', '--replicas=1'],
      { of: 'pvc', path: '.items[*].metadata.name', is: 'data-db-0' },
      { of: 'statefulset/db', path: '.status.replicas', is: '1' },
    ],
    kinds: ['statefulsets', 'pods', 'pvc'],
  },
  {
    name: 'Jobs succeed, fail by index, policy, limit and deadline',
    steps: [
      job('count', 'completions: 3, parallelism: 2', 'simulation.keelson/run-seconds: "1"'),
      job('each', 'completionMode: Indexed, completions: 2, parallelism: 2, backoffLimitPerIndex: 0', FAILS),
      job('often', 'backoffLimit: 0', FAILS),
      job('policy', 'podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [3]}}]}', FAILS),
      job('late', 'activeDeadlineSeconds: 3', 'simulation.keelson/run-seconds: "600"'),
      isOver('count', 'Complete'),
      ...['each', 'often', 'policy', 'late'].map((name) => isOver(name, 'Failed')),
    ],
    kinds: ['jobs'],
  },
  {
    name: 'A DaemonSet, a Service and a budget follow their Pods',
    steps: [
      `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec: {selector: {matchLabels: {app: agent}}, template: ${template('agent')}}
---
apiVersion: v1
kind: Service
metadata: {name: agent}
spec: {clusterIP: None, selector: {app: agent}, ports: [{port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: few}
spec: {minAvailable: 1, selector: {matchLabels: {app: few}}}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: few}
spec: {replicas: 2, selector: {app: few}, template: ${template('few')}}
`,
      { of: 'daemonset/agent', path: '.status.numberAvailable', is: '3' },
      { of: 'pdb/few', path: '.status.currentHealthy', is: '2' },
      { of: 'rc/few', path: '.status.availableReplicas', is: '2' },
      { of: 'endpoints/agent', path: '.subsets[0].ports[0].port', is: '80' },
    ],
    kinds: ['daemonsets', 'rc', 'pdb', 'services'],
  },
  {
    name: 'A quota holds back what is too much',
    steps: [
      ['create', 'quota', 'small', '--hard=pods=2,count/deployments.apps=3'],
      { of: 'quota/small', path: '.status.used.pods', is: '0' },
      ['create', 'deployment', 'many', '--image=x', '--replicas=3'],
      { of: 'deployment/many', path: '.status.availableReplicas', is: '2' },
      { of: 'quota/small', path: '.status.used.pods', is: '2' },
    ],
    kinds: ['quota', 'deployments'],
  },
];

/** Gives work to the controllers that the scenarios leave idle. */
export const OTHER_WORK: Scenario = {
  name: 'Other work',
  steps: [
    ['create', 'deployment', 'scaled', '--image=x'],
    ['autoscale', 'deployment', 'scaled', '--min=2', '--max=2'],
    ['create', 'clusterrole', 'berths', '--verb=get', '--resource=nodes'],
    ['label', 'clusterrole', 'berths', 'rbac.authorization.k8s.io/aggregate-to-view=true'],
    job('brief', 'completions: 0, ttlSecondsAfterFinished: 0'),
    `
---
{apiVersion: v1, kind: Service, metadata: {name: outside}, spec: {ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Endpoints, metadata: {name: outside}, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}
---
apiVersion: v1
kind: Pod
metadata: {name: scratch}
spec:
  containers: [{name: main, image: x}]
  volumes:
    - name: data
      ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
`,
    ['taint', 'node', 'node-1', 'closed:NoExecute'],
  ],
  kinds: [],
};
