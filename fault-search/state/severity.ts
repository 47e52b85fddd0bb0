import { type Entry, type JsonObject, objectsAt, type Path, valueAt } from './entry.ts';
import { lostProgress } from './progress.ts';

/** The metadata that selectors and the garbage collector act on. It counts as part of the spec. */
const EFFECTIVE_METADATA = ['labels', 'ownerReferences', 'deletionTimestamp'];
/** The usual names of a phase. `status` is also the field of a condition. */
const PHASE = /(?:^ready|phase|state|status)$/i;

/** Reports whether a path is part of an object's spec or data, as opposed to a record about the object. */
export const isContent = ([part, field = '']: Path): boolean =>
  part === 'metadata' ? EFFECTIVE_METADATA.includes(field) : part !== 'status';

/** Returns the test of whether a difference at a path is a failure. Any other one is a warning. */
export function harmTestOf(expected: JsonObject, actual: JsonObject): (path: Path) => boolean {
  // The template is compared itself, so this only shows whether the Pod was replaced.
  if (isFromTemplate(actual)) return () => false;
  const lost = lostProgress(expected, actual);
  return (path) =>
    path[0] === 'status'
      ? lost.some((one) => path.every((field, i) => field === one[i])) || contradictsPhase(path, expected, actual)
      : isContent(path);
}

function contradictsPhase(path: Path, expected: JsonObject, actual: JsonObject): boolean {
  const isPhase = (body: JsonObject, at: Path): boolean =>
    PHASE.test(at.at(-1) ?? '') && !['object', 'undefined'].includes(typeof valueAt(body, ...at));
  if (path.length === 1)
    return Object.keys(expected['status'] ?? {}).some((field) => isPhase(expected, ['status', field]));
  if (path.length === 2) return isPhase(expected, path);
  // The same position of a list may describe something else in another run.
  const isInList = path.at(-3) !== 'conditions' && path.some((field) => /^\d+$/.test(field));
  return !isInList && isPhase(expected, path) && isPhase(actual, path);
}

const REPLACEABLE = ['Pod', 'ReplicaSet', 'Job', 'Endpoints', 'EndpointSlice'];

/** Reports whether nothing is lost if an object is deleted and created again, as in a rollout. */
export const isReplaceable = ({ kind, body }: Pick<Entry, 'kind' | 'body'>): boolean =>
  REPLACEABLE.includes(kind) || ownersOf(body).includes('v1 Pod');

const isFromTemplate = (body: JsonObject): boolean =>
  body['kind'] === 'Pod' && ownersOf(body).some((owner) => /^(?:apps|batch)\//.test(owner));

/** Returns the `apiVersion` and kind of each owner, such as `apps/v1 ReplicaSet`. */
export const ownersOf = (body: JsonObject): readonly string[] =>
  objectsAt(body, 'metadata', 'ownerReferences').map(({ apiVersion, kind }) => `${apiVersion} ${kind}`);
