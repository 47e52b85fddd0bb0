import type { Index, MemberId } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { encodeLogCommand } from '../../proto/command.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import { decodeConfChange, encodeConfChange } from '../../raft/conf-change.ts';
import type { ConfChange, Entry, RaftState } from '../../raft/types.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import type { Machine, RevisionPair } from '../../storage/machine/machine.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import { applyAlone } from '../apply/entry-values.ts';

/** The stored state from which a member forces a new cluster. */
interface Stored {
  readonly self: MemberId;
  readonly wal: Wal;
  readonly backend: Backend;
  /** Initially at `raftState.applied`; afterwards at the end of the log. */
  readonly machine: Machine;
  readonly raftState: RaftState;
  /** Called before the first other member is removed, so that no crash leaves a forced cluster without its record. */
  readonly recordFork: (revision: number) => Promise<void>;
}

/**
 * Turns a member of a lost cluster into a single-member cluster. It commits its whole log, as a new leader would, and
 * appends committed entries that remove all other members. etcd drops the entries that it does not know to be committed,
 * although those can be acknowledged: the commit index reaches the disk later. This is unsafe while a majority of the
 * others is running, because they would continue without it.
 * Errors: DiskError; INTERNAL if the others cannot be removed.
 * Source: etcd server/etcdserver/raft.go, restartAsStandaloneNode.
 */
export async function forceNewCluster(stored: Stored): Promise<RaftState> {
  const { self, wal, backend, machine, raftState } = stored;
  const { hardState, snapshot, entries } = raftState;
  const leaving = entries.find((entry) => entry.index > hardState.commit && removes(entry, self));
  const committed = entries.filter(({ index }) => leaving === undefined || index < leaving.index);
  const commit = Math.max(hardState.commit, committed.at(-1)?.index ?? 0) as Index;
  // Write the log first, because the backend must never be ahead of it.
  await wal.append({ hardState: { ...hardState, commit } }, { sync: true });
  for (const entry of committed.filter(({ index }) => index > machine.applied)) {
    await applyAlone(machine, entry, (revisions) => readRows(backend, revisions));
    await backend.write(machine.takeWrites());
  }
  if (nextStep(machine, self) !== undefined) await stored.recordFork(machine.revision);
  const forced: Entry[] = [];
  for (;;) {
    const next = nextStep(machine, self);
    if (next === undefined) break;
    const index = (machine.applied + 1) as Index;
    const entry: Entry = { index, term: hardState.term, type: 'conf', data: encodeConfChange(next) };
    machine.apply(entry);
    if (forced.push(entry) > MAX_STEPS) throw new StoreError('INTERNAL', 'the other members cannot be removed');
  }
  const state = { ...hardState, commit: machine.applied };
  await wal.append({ hardState: state, entries: forced }, { sync: true });
  await backend.write(machine.takeWrites(), { sync: true });
  return {
    hardState: state,
    snapshot,
    entries: [...committed, ...forced],
    applied: machine.applied,
    conf: machine.conf(),
  };
}

const removes = ({ type, data }: Entry, self: MemberId): boolean =>
  type === 'conf' &&
  decodeConfChange(data)?.changes.some((step) => step.type === 'remove' && step.member === self) === true;

/** An upper bound on the number of members and unfinished changes. */
const MAX_STEPS = 1000;

/** Returns the next change towards a configuration with only `self`, or undefined if it is reached. */
function nextStep(machine: Machine, self: MemberId): ConfChange | undefined {
  const { voters, votersOutgoing, learners } = machine.conf();
  if (votersOutgoing.length > 0) return { transition: 'auto', changes: [], context: EMPTY_BYTES };
  if (learners.includes(self))
    return change({ type: 'add-voter', member: self }, { case: 'memberPromote', memberPromote: { ID: self } });
  const other = [...learners, ...voters].find((id) => id !== self);
  if (other === undefined) return undefined;
  return change({ type: 'remove', member: other }, { case: 'memberRemove', memberRemove: { ID: other } });
}

function change(step: ConfChange['changes'][number], body: CommandBody): ConfChange {
  return { transition: 'auto', changes: [step], context: encodeLogCommand(0n, body) };
}

/** Reads values that an entry needs. They are in the backend, since all earlier entries are written. */
async function readRows(backend: Backend, revisions: readonly RevisionPair[]): Promise<readonly Uint8Array[]> {
  const keys = revisions.map(({ main, sub }) => encodeRevisionKey(main, sub, false));
  return (await backend.getMany('revision', keys)).map((row, i) => {
    if (row === undefined) throw new StoreError('CORRUPT', `revision ${revisions[i]?.main} is missing`);
    return row;
  });
}
