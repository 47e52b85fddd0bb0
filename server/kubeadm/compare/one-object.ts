import { changesBetween } from '../../../kube-client/objects/changes.ts';
import type { StoredObject } from '../../../kube-client/objects/stored-object.ts';
import { ADOPT_LIMITS } from '../limits.ts';
import {
  type Answer,
  describeAnswer,
  isDefinite,
  isSuccess,
  listSome,
  onBoth,
  type Pair,
  type Server,
  without,
} from './servers.ts';

/** Why an object is not known to be the same on both servers. The text has codes and fields, but no values. */
export interface Verdict {
  /** `added`: Keelson has further fields. `failed`: a server gave no answer. `changing`: it was never read at rest. */
  readonly type: 'read' | 'update' | 'added' | 'failed' | 'changing';
  readonly text: string;
  /** One of the servers gave no answer, which may have taken long. */
  readonly isUnanswered?: boolean;
}

type ObjectAnswer = Answer<StoredObject>;

const CHANGING: Verdict = { type: 'changing', text: 'it kept changing' };

/** Reads and updates an object on both servers. Returns undefined if they agree, or the object no longer exists. */
export async function compareObject(servers: Pair, path: string): Promise<Verdict | undefined> {
  const differences: Verdict[] = [];
  for (let attempt = 0; attempt < ADOPT_LIMITS.compareAttempts; attempt++) {
    const verdict = await compareOnce(servers, path);
    if (verdict === undefined || verdict.isUnanswered || verdict.type === 'added') return verdict;
    if (verdict !== CHANGING) differences.push(verdict);
  }
  // A single difference may come from a concurrent change, also of another object that admission reads.
  return differences[1] ?? CHANGING;
}

/** Updates an object only on Keelson. A rejection says nothing then, unless it comes from the store's limit. */
export async function tryObject(own: Server, path: string): Promise<Verdict | undefined> {
  const answer = await update(own, path, undefined);
  return answer.status === 413 ? { type: 'update', text: TOO_LARGE } : undefined;
}

const TOO_LARGE = "it is too large for the store's --max-request-bytes";

async function compareOnce(servers: Pair, path: string): Promise<Verdict | undefined> {
  const read = await onBoth(servers, (server) => server.ask<StoredObject>({ path }));
  if (read.real.status === 404 && read.own.status === 404) return undefined;
  const version = read.real.body.metadata?.resourceVersion;
  if (isSuccess(read.real) && isSuccess(read.own) && version !== read.own.body.metadata?.resourceVersion)
    return CHANGING;
  const seen = classify('read', read);
  if (!isSuccess(read.real) || (seen !== undefined && seen.type !== 'added')) return seen;
  // Only Keelson's update reaches a store, which discards it.
  const dryRun = (): Promise<ObjectAnswer> => update(servers.real, `${path}?dryRun=All`, version);
  const [real, own] = await Promise.all([dryRun(), update(servers.own, path, version)]);
  if ([real, own].some(({ status }) => status === 409 || status === 404)) return CHANGING;
  if (isSuccess(real) && own.status === 413) return { type: 'update', text: TOO_LARGE };
  const updated = classify('update', { real, own });
  if (updated === undefined || !isSuccess(real) || !isSuccess(own)) return updated ?? seen;
  // A webhook may write a time or a random value.
  const again = await dryRun();
  const unstable = isSuccess(again) ? changesOf({ real, own: again }).map(({ path }) => path) : [];
  return classify('update', { real, own }, unstable) ?? seen;
}

/** Updates an object by adding an annotation. An update without a change would not reach the store. */
function update(server: Server, path: string, resourceVersion: string | undefined): Promise<ObjectAnswer> {
  return server.ask({
    method: 'PATCH',
    path: `${path}${path.includes('?') ? '&' : '?'}fieldManager=keelson-adoption-check`,
    contentType: 'application/merge-patch+json',
    body: { metadata: { resourceVersion, annotations: { 'adoption.keelson/check': '' } } },
  });
}

function classify(
  type: 'read' | 'update',
  answers: Pair<ObjectAnswer>,
  ignored: readonly string[] = [],
): Verdict | undefined {
  const { real, own } = answers;
  if (!isDefinite(real))
    return { type: 'failed', text: `the kube-apiserver's ${type} gives ${describeAnswer(real)}`, isUnanswered: true };
  // If two rules reject an update, it does not matter which one is first.
  if (type === 'update' && !isSuccess(real) && !isSuccess(own) && isDefinite(own)) return undefined;
  if (real.status !== own.status) {
    const text = `the kube-apiserver gives ${describeAnswer(real)}, and Keelson ${describeAnswer(own)}`;
    return { type, text, isUnanswered: !isDefinite(own) };
  }
  const changes = isSuccess(real) ? changesOf(answers) : [];
  const paths = (isAdded: boolean): readonly string[] =>
    without(
      changes.filter(({ before }) => (before === undefined) === isAdded).map(({ path }) => path),
      ignored,
    );
  const losesApplier = without(appliersOf(real), appliersOf(own)).length > 0;
  const lost = [...paths(false), ...(losesApplier ? ['metadata.managedFields'] : [])];
  if (lost.length > 0) return { type, text: `Keelson changes or drops ${listSome(lost)}` };
  return paths(true).length > 0 ? { type: 'added', text: `Keelson adds ${listSome(paths(true))}` } : undefined;
}

const changesOf = ({ real, own }: Pair<ObjectAnswer>): ReturnType<typeof changesBetween> =>
  changesBetween(normalize(real), normalize(own));

/**
 * Returns the managers whose next apply depends on their entry. No client can rely on the other entries: a
 * kube-apiserver merges old ones, and drops those of a version that it cannot convert.
 */
const appliersOf = ({ body }: ObjectAnswer): readonly string[] =>
  (body.metadata?.managedFields ?? []).flatMap(({ operation, manager = '' }) => (operation === 'Apply' ? manager : []));

/** Removes the values that clients decode like an absent field. Other empty objects, such as selectors, have a meaning. */
const normalize = ({ body }: ObjectAnswer): StoredObject =>
  JSON.parse(JSON.stringify(body), (name, value: unknown) => {
    const mayBeEmpty = Array.isArray(value) || (typeof value === 'object' && ['metadata', 'status'].includes(name));
    return value === null || (mayBeEmpty && Object.keys(value).length === 0) ? undefined : value;
  }) as StoredObject;
