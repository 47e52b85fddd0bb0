import { isDeepStrictEqual } from 'node:util';
import { KNOWN_DIFFERENCES } from './differences.ts';
import type { Outcome } from './outcome.ts';
import { compareOutcomes, RECORDED_RELEASES, type RecordedRelease, recordedOutcomes } from './recorded.ts';

/**
 * Returns the cases whose outcomes differ from the recording, apart from the known differences. Keelson's messages may
 * keep the wording of the oldest recording, if the release has changed nothing but the wording and the order of causes.
 */
export function unexpectedOutcomes(
  name: string,
  release: RecordedRelease,
  found: ReadonlyMap<string, Outcome>,
): readonly string[] {
  const oldest = recordedOutcomes(name, RECORDED_RELEASES[0]);
  const expected = new Map(recordedOutcomes(name, release));
  for (const title of KNOWN_DIFFERENCES[release][name] ?? []) expected.delete(title);
  for (const [title, outcome] of expected) {
    const [earlier, own] = [oldest.get(title), found.get(title)];
    if (earlier === undefined || own === undefined || isDeepStrictEqual(earlier, outcome)) continue;
    const hasOldWording = isDeepStrictEqual(withDistinctCauses(earlier), JSON.parse(JSON.stringify(own)));
    if (hasOldWording && isDeepStrictEqual(withoutWording(own), withoutWording(outcome))) expected.delete(title);
  }
  return compareOutcomes(expected, found);
}

const withDistinctCauses = (outcome: Outcome): Outcome =>
  outcome.causes === undefined ? outcome : { ...outcome, causes: [...new Set(outcome.causes)] };

/** Keeps the field and the type of each cause, also in the steps of a sequence. */
function withoutWording(outcome: Outcome): unknown {
  return JSON.parse(JSON.stringify(outcome), (key, inner) =>
    key === 'causes' ? inner.map((cause: string) => /^\S*: FieldValue\w+/.exec(cause)?.[0] ?? '').sort() : inner,
  );
}
