import type { Index, Term } from '../../base/brand.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { newerFormat } from '../../storage/machine/create.ts';
import { openWal } from '../../storage/wal/open.ts';
import type { WalObserver } from '../../storage/wal/segmented-wal.ts';
import type { MemberConfig } from '../config.ts';
import { forkGeneration } from '../generation/generation.ts';
import type { MemberIo } from '../member-io.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import { type FoundingRecord, keepFounding, NO_RECORD, NOT_FOUNDED, readFounding } from './founding-record.ts';
import { assertNotRestoredAlone, discoverCluster } from './join.ts';
import { DIRECTORY_FORMAT, decodeMetadata, type MemberMetadata } from './metadata.ts';
import { beginOpening, openState } from './open-state.ts';
import { type OpenedMember, stateOf, walOptions } from './opened-member.ts';
import { isDamage } from './rebuild-backend.ts';
import { MemberRemovedError } from './removed.ts';
import { walPath } from './wal-place.ts';

/** Reopens an existing member. The log, backend and checkpoint are read concurrently, since that is mostly I/O. */
export async function reopen(
  config: MemberConfig,
  io: MemberIo,
  { format, observer }: { readonly format: number; readonly observer: WalObserver },
): Promise<OpenedMember> {
  const opening = beginOpening(config, io);
  const openLog = async (): ReturnType<typeof openWal> => {
    // Opening the log writes to it, and a conversion that lacks space must leave the directory unchanged.
    if (format < DIRECTORY_FORMAT) await opening.backends.catch((error) => isDamage(error) || Promise.reject(error));
    return openWal(io.disk, walPath(config), walOptions(config, io, observer));
  };
  const { wal, content } = await openLog().catch(async (error: unknown) => {
    await opening.checkpoint.catch(() => undefined);
    await opening.backends.then(
      (backends) => backends.close(),
      () => undefined,
    );
    throw error;
  });
  const identity = decodeMetadata(content.metadata);
  const { snapshot, entries, hardState, repairedBytes } = content;
  const state = await openState(config, io, { identity, logStart: snapshot.index, opening });
  const { machine } = state;
  const closeAndThrow = async (error: unknown): Promise<never> => {
    await Promise.allSettled([state.backends.close(), wal.close()]);
    throw error;
  };
  // Check this only now that the state is verified, because a damaged row could have any value.
  if (machine.clusterFormat > COMMAND_FORMAT) throw newerFormat(machine.clusterFormat);
  const { applied, appliedTerm } = machine;
  if (machine.isMemberRemoved(identity.memberId)) await closeAndThrow(new MemberRemovedError(config.dataDir));
  const knownMembers = machine.members().length > 0 ? [] : await rediscover(config, io, identity).catch(closeAndThrow);
  const isUntouched = hardState.term <= 1 && entries.length === 0 && snapshot.index <= 1;
  const founding = await reopenedFounding(config, io, { isUntouched });
  const isFounding = founding.incarnation === NOT_FOUNDED;
  const opened = { identity, wal, ...state, knownMembers, repairedBytes, isFounding, founding };
  // Only a restored member has keys and an empty log.
  if (isUntouched && machine.applied === 1 && machine.revision > 1)
    await checkRestored(config, io, opened).catch(closeAndThrow);
  const termThere = applied === snapshot.index ? snapshot.term : entries[applied - snapshot.index - 1]?.term;
  if (termThere === appliedTerm) {
    const commit = Math.max(hardState.commit, applied) as Index;
    const raftState = { hardState: { ...hardState, commit }, snapshot, entries, applied, conf: machine.conf() };
    return aloneIfForced(config, io, { ...opened, raftState });
  }
  // The member stopped between installing a snapshot and writing its marker, so write the marker now.
  const fresh = stateOf(machine);
  const term = Math.max(hardState.term, appliedTerm) as Term;
  const vote = term === hardState.term ? hardState.vote : fresh.hardState.vote;
  const raftState = { ...fresh, hardState: { term, vote, commit: applied } };
  await wal.append({ hardState: raftState.hardState, snapshot: raftState.snapshot }, { sync: true });
  return aloneIfForced(config, io, { ...opened, raftState });
}

/**
 * Returns the founding record for a restart. A founder with an untouched log has made no promises, whatever its record
 * says, so it asks the others again: they may have founded the cluster again. So does a founder that is not founded
 * yet, whatever its log contains, since that may be another member's state that replaced a damaged one.
 */
async function reopenedFounding(
  config: MemberConfig,
  { disk }: MemberIo,
  { isUntouched }: { readonly isUntouched: boolean },
): Promise<FoundingRecord> {
  const found = await readFounding(disk, config.dataDir);
  if (found === undefined) return NO_RECORD;
  const isOpen = found.incarnation === NOT_FOUNDED || isUntouched;
  return isOpen && found.directory !== 0n ? { ...found, incarnation: NOT_FOUNDED, founders: new Map() } : found;
}

/** Returns the members for one that restarts before its first snapshot. Errors: see discoverCluster. */
async function rediscover(config: MemberConfig, io: MemberIo, identity: MemberMetadata): Promise<readonly Member[]> {
  const id = config.isDeclared === true ? identity.memberId : undefined;
  return (await discoverCluster(config, io, { isNew: false, id })).members;
}

/** Errors: see assertNotRestoredAlone. */
async function checkRestored(
  config: MemberConfig,
  io: MemberIo,
  opened: Omit<OpenedMember, 'raftState'>,
): Promise<void> {
  if (config.forceNewCluster === true) return;
  await assertNotRestoredAlone(config, io, { ...opened.identity, members: opened.machine.members() });
}

async function aloneIfForced(config: MemberConfig, io: MemberIo, opened: OpenedMember): Promise<OpenedMember> {
  if (config.forceNewCluster !== true) return opened;
  const self = opened.identity.memberId;
  let { founding } = opened;
  const recordFork = async (revision: number): Promise<void> => {
    if (opened.isFounding) return;
    const generation = forkGeneration(founding.generation, { member: self, revision, wallMs: io.clock.wallMs() });
    founding = { ...founding, generation };
    await keepFounding(io.disk, config.dataDir, founding);
  };
  const raftState = await forceNewCluster({ ...opened, self, backend: opened.backends.backend, recordFork });
  return { ...opened, founding, raftState };
}
