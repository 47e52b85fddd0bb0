import type { Violations } from './operation.ts';

/** The fields of Pods, Nodes and workload objects that these checks read. */
export interface WorkloadObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly ownerReferences?: readonly { readonly uid: string }[];
  };
  readonly spec?: PodSpec & {
    readonly replicas?: number;
    readonly completions?: number;
    readonly template?: { readonly spec: PodSpec };
  };
  readonly status?: {
    readonly phase?: string;
    readonly observedGeneration?: number;
    readonly readyReplicas?: number;
    readonly numberReady?: number;
    readonly succeeded?: number;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

interface PodSpec {
  readonly nodeName?: string;
  readonly containers?: readonly {
    readonly image: string;
    readonly ports?: readonly { readonly hostPort?: number }[];
  }[];
}

/** Checks every stored version of every Pod, in order: a Pod keeps its first node, and a finished Pod stays finished. */
export function checkPodHistory(versions: readonly WorkloadObject[]): Violations {
  const violations: string[] = [];
  const last = new Map<string, WorkloadObject>();
  for (const pod of versions.filter(({ kind }) => kind === 'Pod')) {
    const before = last.get(pod.metadata.uid);
    last.set(pod.metadata.uid, pod);
    if (before?.spec?.nodeName !== undefined && before.spec.nodeName !== pod.spec?.nodeName)
      violations.push(`${named(pod)} was bound to ${before.spec.nodeName}, then to ${pod.spec?.nodeName ?? 'none'}`);
    if (before !== undefined && isFinished(before) && before.status?.phase !== pod.status?.phase)
      violations.push(`${named(pod)} went from ${before.status?.phase} to ${pod.status?.phase}`);
  }
  return violations;
}

/** Checks the objects of a cluster at rest: every workload has exactly its Pods, and nothing is left over. */
export function checkConverged(objects: readonly WorkloadObject[]): Violations {
  const uids = new Set(objects.map(({ metadata }) => metadata.uid));
  const owned = new Map<string | undefined, WorkloadObject[]>();
  for (const object of objects) {
    const owner = object.metadata.ownerReferences?.[0]?.uid;
    owned.set(owner, [...(owned.get(owner) ?? []), object]);
  }
  const cluster: Cluster = {
    nodes: objects.filter(({ kind }) => kind === 'Node').length,
    ownedBy: ({ metadata }, kind) => (owned.get(metadata.uid) ?? []).filter((object) => object.kind === kind),
  };
  const problems = objects.flatMap((object) =>
    [...leftovers(object, uids), ...(RULES[object.kind]?.(object, cluster) ?? [])].map(
      (text) => `${named(object)} ${text}`,
    ),
  );
  return [...problems, ...sharedPorts(objects)];
}

interface Cluster {
  readonly nodes: number;
  ownedBy(owner: WorkloadObject, kind: string): readonly WorkloadObject[];
}

function leftovers({ kind, metadata }: WorkloadObject, uids: ReadonlySet<string>): Violations {
  const owner = metadata.ownerReferences?.[0];
  return [
    ...(metadata.deletionTimestamp === undefined ? [] : ['is never removed']),
    ...(DEPENDENTS.includes(kind) && !uids.has(owner?.uid ?? '') ? ['is leaked: it has no owner'] : []),
    ...(kind === 'Pod' && metadata.finalizers?.length ? [`keeps ${metadata.finalizers.join(', ')}`] : []),
  ];
}

const DEPENDENTS: readonly string[] = ['Pod', 'ReplicaSet', 'ControllerRevision'];

const RULES: Readonly<Record<string, (object: WorkloadObject, cluster: Cluster) => Violations>> = {
  Deployment: (deployment, cluster) => {
    const sets = cluster.ownedBy(deployment, 'ReplicaSet');
    const images = sets.map(({ spec }) => imageOf(spec?.template?.spec));
    const pods = sets.flatMap((set) => cluster.ownedBy(set, 'Pod'));
    return [
      ...(new Set(images).size < images.length ? ['has two ReplicaSets of one template'] : []),
      ...running(deployment, pods, deployment.spec?.replicas ?? 1),
    ];
  },
  StatefulSet: (set, cluster) => running(set, cluster.ownedBy(set, 'Pod'), set.spec?.replicas ?? 1),
  DaemonSet: (set, cluster) => {
    const pods = cluster.ownedBy(set, 'Pod');
    const nodes = new Set(pods.map(({ spec }) => spec?.nodeName));
    return [...(nodes.size < pods.length ? ['has two Pods on one node'] : []), ...running(set, pods, cluster.nodes)];
  },
  Job: (job, cluster) => [
    ...(isTrue(job, 'Complete') ? [] : ['is not complete']),
    ...differs('successes in its status', job.status?.succeeded ?? 0, job.spec?.completions ?? 1),
    ...differs('unfinished Pods', cluster.ownedBy(job, 'Pod').filter((pod) => !isFinished(pod)).length, 0),
  ],
};

/** Checks that a workload has `wanted` Pods, all ready and of its current template, and that its status says so. */
function running(
  { metadata, spec, status }: WorkloadObject,
  all: readonly WorkloadObject[],
  wanted: number,
): Violations {
  const pods = all.filter((pod) => !isFinished(pod));
  const isCurrent = (pod: WorkloadObject): boolean => imageOf(pod.spec) === imageOf(spec?.template?.spec);
  return [
    ...differs('Pods', pods.length, wanted),
    ...differs(
      'ready Pods of its template',
      pods.filter((pod) => isTrue(pod, 'Ready') && isCurrent(pod)).length,
      wanted,
    ),
    ...differs('ready Pods in its status', status?.readyReplicas ?? status?.numberReady ?? 0, wanted),
    ...differs('as its observed generation', status?.observedGeneration ?? 0, metadata.generation ?? 0),
  ];
}

function sharedPorts(objects: readonly WorkloadObject[]): Violations {
  const places = objects
    .filter((object) => object.kind === 'Pod' && object.spec?.nodeName !== undefined && !isFinished(object))
    .flatMap(({ spec }) => (spec?.containers?.[0]?.ports ?? []).map(({ hostPort }) => `${spec?.nodeName}:${hostPort}`));
  return places.filter((place, i) => places.indexOf(place) < i).map((place) => `two Pods use the host port ${place}`);
}

const differs = (what: string, found: number, wanted: number): Violations =>
  found === wanted ? [] : [`has ${found} ${what}, not ${wanted}`];
const named = ({ kind, metadata }: WorkloadObject): string => `${kind} ${metadata.name}`;
const imageOf = (spec: PodSpec | undefined): string | undefined => spec?.containers?.[0]?.image;
const isFinished = ({ status }: WorkloadObject): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';
const isTrue = ({ status }: WorkloadObject, type: string): boolean =>
  status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') ?? false;
