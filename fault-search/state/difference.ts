import { stringify } from 'yaml';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { type Finding, warningIf } from '../finding.ts';
import { differingPaths, isObject, type JsonObject, titleOf, valueAt } from './entry.ts';
import type { Normal } from './normalize.ts';
import { harmTestOf } from './severity.ts';

/** Compares the entries that share one id in the baseline and in a run. Both lists are sorted by their contents. */
export function describeDifference(expected: readonly Normal[], actual: readonly Normal[]): Finding | undefined {
  const first = expected[0] ?? actual[0];
  if (first === undefined) return undefined;
  const subject = titleOf(first);
  const finding = (kind: Finding['kind'], text: string): Finding => {
    const objects = { expected: yamlOf(expected, []), actual: yamlOf(actual, expected) };
    return { kind, subject, text: `${subject} ${text}`, objects };
  };
  if (actual.length === 0) return finding('missing', 'does not exist');
  // A key with a lease disappears by itself, and its value names its current holder.
  if (first.entry.lease !== 0n) return undefined;
  if (expected.length === 0) {
    const isTerminating = valueAt(first.body, 'metadata', 'deletionTimestamp') !== undefined;
    return finding('leaked', isTerminating ? 'is stuck in deletion' : 'exists, but not in the baseline runs');
  }
  if (actual.length !== expected.length) {
    const count = actual.length === 1 ? 'once' : `${actual.length} times`;
    const kind = actual.length < expected.length ? 'missing' : 'duplicated';
    return finding(kind, `exists ${count} instead of ${expected.length === 1 ? 'once' : expected.length}`);
  }
  const all = expected.flatMap(({ body }, i) => {
    const other = actual[i]?.body ?? {};
    const paths = differingPaths(body, other);
    if (paths.length === 0) return [];
    const isHarmful = harmTestOf(body, other);
    return paths.map((path) => ({ path, harms: isHarmful(path) }));
  });
  if (all.length === 0) return undefined;
  const isWarning = !all.some(({ harms }) => harms);
  const fields = [...new Set(all.filter(({ harms }) => harms || isWarning).map(({ path }) => path.join('.')))];
  return warningIf(isWarning, { ...finding('different', describeFields(fields)), fields });
}

const SHOWN_FIELDS = 3;

function describeFields(fields: readonly string[]): string {
  const more = fields.length > SHOWN_FIELDS ? ` and ${fields.length - SHOWN_FIELDS} more` : '';
  return `differs in ${fields.slice(0, SHOWN_FIELDS).join(', ')}${more}`;
}

function yamlOf(group: readonly Normal[], bases: readonly Normal[]): string {
  return group
    .map(({ body }, i) => stringify(shown(body, bases[i]?.body), { lineWidth: 0 }))
    .join('---\n')
    .trimEnd();
}

/** Returns an object with its identity first, and without the values of a Secret. */
function shown(body: JsonObject, base: JsonObject | undefined): object {
  const stored = (object: JsonObject): StoredObject => ({ metadata: {}, ...object }) as StoredObject;
  if (!isObject(body['metadata']) && body['kind'] === undefined) return body;
  const { apiVersion, kind, metadata, ...rest } = masked(stored(body), base && stored(base));
  return { apiVersion, kind, metadata, ...rest };
}
