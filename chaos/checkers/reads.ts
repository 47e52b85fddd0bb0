import type { Violations } from './operation.ts';
import { type KeyState, type RevisionLog, sameKeyState, textOfKey } from './revision-log.ts';

/** A read whose request or response names the revision that it shows: historical, current or stale. */
export interface ReadRecord {
  readonly client: number;
  /** The range is [key, rangeEnd), or the single key if `rangeEnd` is empty. */
  readonly key: string;
  readonly rangeEnd: string;
  /** The limit, or 0 if there is none. */
  readonly limit: number;
  readonly revision: number;
  readonly rows: readonly (readonly [string, KeyState])[];
  readonly count: number;
  readonly more: boolean;
}

/**
 * Checks that every read shows exactly the state at its revision: the keys in order with their revisions and versions,
 * their count, and the `more` flag.
 */
export function checkReads(log: RevisionLog, reads: readonly ReadRecord[]): Violations {
  return reads.flatMap((read) => checkRead(log, read));
}

function checkRead(log: RevisionLog, read: ReadRecord): Violations {
  const { client, key, rangeEnd, limit, revision, rows, count, more } = read;
  const name = `client ${client} read ${rangeEnd === '' ? key : `[${key}, ${rangeEnd})`} at revision ${revision}`;
  const there = [...log.stateAt(revision)]
    .filter(([known]) => (rangeEnd === '' ? known === key : known >= key && known < rangeEnd))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const expected = limit > 0 ? there.slice(0, limit) : there;
  const wrong = Array.from({ length: Math.max(expected.length, rows.length) }, (_, i) => i).find(
    (i) => expected[i]?.[0] !== rows[i]?.[0] || !sameKeyState(expected[i]?.[1], rows[i]?.[1]),
  );
  if (wrong !== undefined) return [`${name}: ${textOfRow(rows[wrong])}, where it is ${textOfRow(expected[wrong])}`];
  if (count !== there.length)
    return [`${name}: got the response that there are ${count} keys, there are ${there.length}`];
  return more === expected.length < there.length
    ? []
    : [`${name}: got the response that there are ${more ? '' : 'no '}more`];
}

function textOfRow(row: readonly [string, KeyState] | undefined): string {
  return row === undefined ? '(none)' : `${row[0]}=${textOfKey(row[1])}`;
}
