import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { RevisionRaise } from '../../../proto/gen/command.ts';
import { encodeRevisionKey } from '../../mvcc/revision-key.ts';
import { compactRow } from '../rows.ts';
import type { Effect, State } from '../state.ts';

/**
 * Skips to a revision and compacts there, with the rows that a restore with a bump writes. The placeholder row of an
 * earlier raise stays: the archive and the copying of a live backend rely on entries only appending revisions.
 */
export function applyRevisionRaise({ store, rows }: State, { revision, ifBelow }: RevisionRaise): Effect {
  if (store.revision >= Math.min(revision, ifBelow)) return { outcome: { type: 'none' } };
  store.revision = revision;
  store.compactRevision = revision;
  rows.push({ op: 'put', space: 'revision', key: encodeRevisionKey(revision, 0, false), value: EMPTY_BYTES });
  rows.push(compactRow(revision));
  return { outcome: { type: 'raised' } };
}
