import type { Finding } from '../finding.ts';
import { type Entry, objectsAt, type Snapshot, titleOf } from './entry.ts';
import { generatedPrefix, sharedPrefix } from './normalize.ts';
import { ownersOf } from './severity.ts';

/** The creation of an object. A generated name ends with `*`. */
export interface Creation extends Pick<Entry, 'kind' | 'group' | 'namespace' | 'name' | 'key'> {
  readonly step: number;
}

interface UsualRun {
  readonly creations: readonly Creation[];
  readonly snapshots: readonly Snapshot[];
}

/** Returns the creation of an entry, unless it is a lock, an orphan or the consequence of a built-in object. */
export function creationOf(entry: Entry, step: number, deletedUids: ReadonlySet<string>): Creation | undefined {
  const { kind, group, namespace, key, body, lease } = entry;
  const isDerived =
    ['Endpoints', 'EndpointSlice', 'PersistentVolume'].includes(kind) ||
    ownersOf(body).some((owner) => /^(?:apps\/|batch\/|v1 (?:Pod|ReplicationController)$)/.test(owner));
  // Any controller with a lagging cache creates children for a deleted owner, and the garbage collector removes them.
  const isOrphan = objectsAt(body, 'metadata', 'ownerReferences').some(({ uid }) => deletedUids.has(String(uid)));
  if (isDerived || isOrphan || lease !== 0n) return undefined;
  const prefix = generatedPrefix(entry);
  return { step, kind, group, namespace, key, name: prefix === undefined ? entry.name : `${prefix}*` };
}

/**
 * Reports the work that a run has started more often, up to its current step, than any baseline run. Work is a Job, a
 * Pod, a custom resource, or another object that exists only during a step. The last state may not show it.
 */
export function findRepeatedWork(
  baselineRuns: readonly UsualRun[],
  { step, creations }: { readonly step: number; readonly creations: readonly Creation[] },
): readonly Finding[] {
  const runs = baselineRuns.filter(({ snapshots }) => snapshots.length > step);
  const subjectOf = namingOf(runs);
  const count = (some: readonly Creation[]): ReadonlyMap<string, number> => {
    const counts = new Map<string, number>();
    for (const subject of some.filter((one) => one.step <= step).map(subjectOf))
      counts.set(subject, (counts.get(subject) ?? 0) + 1);
    return counts;
  };
  const work = runs.flatMap(workOf);
  const subjects = new Set(work.map(subjectOf));
  // What the program does at its start, it may do at each restart.
  for (const one of work) if (one.step === 0) subjects.delete(subjectOf(one));
  const usual = runs.map((run) => count(run.creations));
  return [...count(creations)].flatMap(([subject, actual]): Finding | [] => {
    const most = Math.max(0, ...usual.map((counts) => counts.get(subject) ?? 0));
    if (!subjects.has(subject) || most === 0 || actual <= most) return [];
    const text = `${subject} was created ${actual} times instead of ${most === 1 ? 'once' : most}`;
    return { kind: 'repeated', subject, text, isWarning: true };
  });
}

function workOf({ creations, snapshots }: UsualRun): readonly Creation[] {
  const keys = snapshots.map((snapshot) => new Set(snapshot.map(({ key }) => key)));
  const isCustom = (group: string): boolean => group.includes('.') && !group.endsWith('.k8s.io');
  return creations.filter(
    ({ step, kind, group, key }) => kind === 'Job' || kind === 'Pod' || isCustom(group) || !keys[step]?.has(key),
  );
}

/** Returns the function that names a creation, without the parts that differ between the baseline runs. */
function namingOf([first, second]: readonly UsualRun[]): (creation: Creation) => string {
  const one = new Set(first?.creations.map(titleOf));
  const other = new Set(second?.creations.map(titleOf));
  const unshared = [...other].filter((title) => !one.has(title));
  const found = [...one].flatMap((title) => (other.has(title) ? [] : sharedPrefix(title, unshared) || []));
  const prefixes = [...new Set(found)].sort((a, b) => b.length - a.length);
  return (creation) => {
    const title = titleOf(creation);
    const prefix = one.has(title) && other.has(title) ? undefined : prefixes.find((start) => title.startsWith(start));
    return prefix === undefined ? title : `${prefix}*`;
  };
}
