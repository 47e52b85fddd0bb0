import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { SELECTED_NODE } from '../../../workloads/controllers/storage/annotations.ts';
import { eventually } from '../../kit/wait.ts';
import type { Body } from '../generated/kinds.ts';
import type { Api, Item } from './api.ts';
import type { Court } from './court.ts';
import type { Case } from './generate.ts';
import { volume } from './nodes.ts';
import type { Profile, Verdict } from './real-scheduler.ts';

/** One decision of Keelson's scheduler, as the real one judges it. */
export interface Ruling {
  readonly pod: Body;
  readonly claims: readonly Item[];
  /** What kube-scheduler did: it chose among several nodes, found only one, preempted, or found none. */
  readonly kind: 'scored' | 'single' | 'preempted' | 'unschedulable';
  /** Undefined if both agree. */
  readonly difference: string | undefined;
}

interface Decision {
  readonly node: string | undefined;
  readonly victims: readonly string[];
  readonly message?: string;
}

const WAIT = { timeoutMs: 120_000, everyMs: 5 };
const keyOf = ({ metadata }: Body): string => `${metadata.namespace}/${metadata.name}`;

/** Builds a cluster, has each arriving Pod decided by both schedulers, and removes the nodes and Pods again. */
export async function tryCase(court: Court, one: Case, profile: Profile = 'judge'): Promise<readonly Ruling[]> {
  const { api } = court;
  /** The node of each running Pod. */
  const places = new Map<string, string>();
  let started = 0;
  // No two Pods start in the same second, so the best victims are unique.
  const run = (pod: Body, node: string): Promise<void> => {
    places.set(keyOf(pod), node);
    const startTime = new Date(Date.UTC(2025, 0) + ((++started * 7919) % 1_000_003) * 1000).toISOString();
    return api.setStatus(['pods', pod], { phase: 'Running', startTime });
  };
  for (const item of one.namespaces) await api.create(item);
  await createAll(court, one.objects);
  await forEachBounded(one.running, 32, (pod) => api.create(['pods', pod]).then(() => undefined));
  await forEachBounded(one.running, 32, (pod) => run(pod, pod.spec.nodeName));
  const rulings: Ruling[] = [];
  for (const { pod, claims } of one.arrivals) {
    if (claims.length > 0) await createAll(court, claims);
    const verdict = await ask(court, pod, profile);
    const decision = await decide(api, pod, places);
    rulings.push({ pod, claims, kind: kindOf(verdict), difference: compare(verdict, decision) });
    for (const victim of decision.victims) places.delete(victim);
    await (decision.node === undefined ? api.remove(['pods', pod]) : run(pod, decision.node));
  }
  for (const [, { metadata }] of one.namespaces) await api.removeAll('pods', metadata.name);
  for (const resource of ['nodes', 'resourceslices']) await api.removeAll(resource);
  return rulings;
}

/** Creates objects, and waits until volumes have settled and the real scheduler has caught up with its watches. */
async function createAll(court: Court, items: readonly Item[]): Promise<void> {
  await forEachBounded(items, 32, (item) => court.api.create(item).then(() => undefined));
  const awaited = items.filter(([resource, { spec }]) => resource === 'persistentvolumes' || spec?.volumeName);
  const phases = items.some(([, { spec }]) => spec?.volumeName) ? ['Bound'] : ['Available'];
  for (const item of awaited) {
    const isSettled = async (): Promise<boolean> => phases.includes((await court.api.get(item)).status.phase);
    await eventually(`${item[1].metadata.name} is ${phases}`, isSettled, WAIT);
  }
  const spec = { containers: [{ name: 'main', image: 'probe' }], nodeSelector: { probe: 'nowhere' } };
  await ask(court, { metadata: { namespace: 'default', name: 'probe' }, spec }, 'judge');
}

let twins = 0;

/** Returns the real scheduler's verdict on a twin of the Pod. It has seen all earlier changes of Pods by then. */
async function ask({ api, real }: Court, { metadata, spec }: Body, schedulerName: Profile): Promise<Verdict> {
  const twin = { metadata: { ...metadata, name: `twin${twins++}` }, spec: { ...spec, schedulerName } };
  const verdict = await real.verdictOn(keyOf(twin), () => api.create(['pods', twin]));
  await api.remove(['pods', twin]);
  return verdict;
}

/** Creates the Pod, and waits until Keelson's scheduler has bound it or has given up. */
async function decide(api: Api, pod: Body, places: ReadonlyMap<string, string>): Promise<Decision> {
  await api.create(['pods', pod]);
  const probe = async (): Promise<Omit<Decision, 'victims'> | undefined> => {
    const { spec, status } = await api.get(['pods', pod]);
    if (spec.nodeName) return { node: spec.nodeName };
    const { reason, message } = status.conditions?.[0] ?? {};
    // The condition of a Pod that has preempted others stays, but has no explanation why preemption fails.
    // From 1.37, it names the node instead.
    if (reason === 'Unschedulable' && /preemption: (?!found a potential placement)/.test(message))
      return { node: undefined, message };
    if (spec.volumes !== undefined) await provision(api, pod);
    return undefined;
  };
  const outcome = await eventually(`a decision for ${keyOf(pod)}`, probe, WAIT);
  const left = new Set(outcome.node === undefined ? [] : (await api.podsOn(outcome.node)).map(keyOf));
  const victims = [...places].filter(([key, node]) => node === outcome.node && !left.has(key)).map(([key]) => key);
  return { ...outcome, victims };
}

/** Creates the volume for a Pod's claim once it has a node. */
async function provision(api: Api, pod: Body): Promise<void> {
  const { metadata, spec } = await api.get(['persistentvolumeclaims', pod]);
  if (metadata.annotations?.[SELECTED_NODE] === undefined || spec.volumeName) return;
  const { namespace, name, uid } = metadata;
  // A later call fails while the claim is not bound yet, and `eventually` goes on.
  await api.create(
    volume(`pvc-${uid}`, { storageClassName: spec.storageClassName, claimRef: { namespace, name, uid } }),
  );
}

function kindOf({ node, totals, target }: Verdict): Ruling['kind'] {
  if (target !== undefined) return 'preempted';
  return totals.size > 0 ? 'scored' : node === undefined ? 'unschedulable' : 'single';
}

function compare(verdict: Verdict, { node, victims, message }: Decision): string | undefined {
  const { totals, points, target, error } = verdict;
  const top = Math.max(...totals.values());
  const best =
    totals.size > 0 ? [...totals.keys()].filter((name) => totals.get(name) === top) : [target ?? verdict.node];
  const expected = verdict.victims.get(target ?? '') ?? [];
  // An attempt that has ended with an error before it chose a node judges nothing.
  const isJudged = best[0] !== undefined || error?.includes('nodes are available');
  if (isJudged && best.includes(node) && String(victims.toSorted()) === String(expected.toSorted())) return undefined;
  const describe = (name: string | undefined, evicted: readonly string[], why = ''): string =>
    name === undefined ? why : `${name}${points.get(name) ?? ''}${evicted.length > 0 ? ` preempts ${evicted}` : ''}`;
  return `real: ${describe(best[0], expected, error)}\nown:  ${describe(node, victims, message)}`;
}
