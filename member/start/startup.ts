import type { Index, MemberId, Term } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { ConfState, RaftState } from '../../raft/types.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import { KEYSPACES } from '../../storage/backend/keyspaces.ts';
import { isAccused } from '../../storage/machine/alarms.ts';
import { createMachine, newerFormat } from '../../storage/machine/create.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { META, readApplied } from '../../storage/machine/rows.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import { readBackend } from '../../storage/snapshots/conversion.ts';
import { WAL_LIMITS } from '../../storage/wal/limits.ts';
import { createWal, openWal, walExists } from '../../storage/wal/open.ts';
import type { WalObserver, WalOptions } from '../../storage/wal/segmented-wal.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import { WalError } from '../../storage/wal/wal-error.ts';
import { DamageReports } from '../background/damage-reports.ts';
import type { MemberConfig } from '../config.ts';
import { forkLineage } from '../lineage/lineage.ts';
import type { MemberIo } from '../member-io.ts';
import { loadingMeter } from '../progress.ts';
import { type FoundCheckpoint, readCheckpoint, removeCheckpoint } from './checkpoint.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import {
  type FoundingRecord,
  keepFounding,
  NO_RECORD,
  NOT_FOUNDED,
  newFounding,
  readFounding,
} from './founding-record.ts';
import { foundingCluster } from './identity.ts';
import { initialCheck } from './initial-check.ts';
import { assertNotRestoredAlone, discoverCluster } from './join.ts';
import { damageMarkPath, recordedDamage } from './marks.ts';
import {
  DIRECTORY_FORMAT,
  decodeMetadata,
  encodeMetadata,
  type MemberMetadata,
  noteDefaults,
  noteFormat,
  readFormat,
} from './metadata.ts';
import { backendPlace, openBackends } from './open-backends.ts';
import { isDamage, type Rebuilt, rebuildBackend } from './rebuild-backend.ts';
import { rejoinId } from './rejoin.ts';
import { assertNotRemoved, MemberRemovedError } from './removed.ts';
import { clearReplacedFounder } from './replaced-founder.ts';
import { forEachRow, type Loaded, type RestoredMachine, restoreMachine } from './restore-machine.ts';
import { settleWalPlace, walPath } from './wal-place.ts';

/** A member's on-disk state, opened. */
export interface OpenedMember {
  readonly identity: MemberMetadata;
  readonly wal: Wal;
  readonly backends: BackendDirectory;
  readonly damage: DamageReports;
  readonly machine: Machine;
  readonly raftState: RaftState;
  /** The members that a joining member learned from its peers, before its machine knows any. */
  readonly knownMembers: readonly Member[];
  readonly repairedBytes: number;
  readonly loaded: Loaded;
  /** Whether this start founds the cluster. */
  readonly isFounding: boolean;
  readonly founding: FoundingRecord;
  /** Set if the backend was damaged and was replaced with another member's state. */
  readonly rebuilt?: Rebuilt;
}

/**
 * Opens the data directory, which the caller has locked. If it is empty, founds or joins a cluster.
 * Errors: CORRUPT and WalError with a message for the operator; DiskError.
 */
export async function openMember(config: MemberConfig, io: MemberIo, observer: WalObserver): Promise<OpenedMember> {
  const { disk } = io;
  const format = await readFormat(disk, config.dataDir);
  await clearReplacedFounder(config, io);
  await assertNotRemoved(disk, config.dataDir);
  await settleWalPlace(disk, config);
  if (await walExists(disk, walPath(config))) return reopen(config, io, { format, observer });
  await assertNoLostLog(config, io);
  const rejoining = await rejoinId(disk, config.dataDir);
  if (config.initialClusterState === 'new' && rejoining === undefined) {
    const { clusterId, self: memberId, members } = foundingCluster(config);
    return begin(config, io, {
      identity: { clusterId, memberId },
      machine: foundingMachine(members),
      observer,
      knownMembers: [],
      isFounding: true,
      founding: await foundersRecord(config, io),
    });
  }
  const id = config.isDeclared === true ? rejoining : undefined;
  const { clusterId, memberId, members, founding } = await discoverCluster(config, io, { isNew: true, id });
  if (rejoining !== undefined && rejoining !== memberId) throw new MemberRemovedError(config.dataDir);
  return begin(config, io, {
    identity: { clusterId, memberId },
    machine: createMachine(),
    observer,
    knownMembers: members,
    isFounding: false,
    founding,
  });
}

/**
 * Returns a founder's record. A start that was interrupted before it created the log made no promises and can resume.
 */
async function foundersRecord(config: MemberConfig, { disk, random }: MemberIo): Promise<FoundingRecord> {
  const found = await readFounding(disk, config.dataDir);
  return found?.incarnation === NOT_FOUNDED ? found : newFounding(random);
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

/**
 * Fails if the backend has applied entries beyond its founding but the log is missing. Starting afresh would delete the
 * backend, and the member would forget its votes and acknowledgements. Errors: WalError CORRUPT.
 */
async function assertNoLostLog(config: MemberConfig, io: MemberIo): Promise<void> {
  const place = backendPlace(config, io);
  const row = await readBackend(place, (_, backend) => backend.get('meta', META.applied));
  const applied = row && readApplied(row);
  if (applied === undefined || applied.index <= 1) return;
  const log = walPath(config);
  const finding = `${log} has no log, and the database in ${place.dir} has applied ${applied.index} entries: the log is lost. Nothing was changed. Put it back (is its file system mounted?)`;
  const advice = 'or rebuild this member from the others, under a new id.';
  throw new WalError('CORRUPT', `${finding}, ${advice}`, { file: log, finding });
}

/**
 * Creates the machine of a new cluster. The founders count as written by entry 1, which is in no log, so a member that
 * joins later must receive a snapshot, which lists them.
 */
function foundingMachine(members: readonly Member[]): Machine {
  const voters = members.map((member) => member.ID as MemberId);
  const conf: ConfState = { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const machine = createMachine({ bootstrap: { members, conf } });
  machine.apply({ index: 1 as Index, term: 1 as Term, type: 'normal', data: EMPTY_BYTES });
  return machine;
}

/** Initializes a new member's directory. The log is created last, because it marks the directory as valid. */
async function begin(
  config: MemberConfig,
  io: MemberIo,
  start: {
    readonly identity: MemberMetadata;
    readonly machine: Machine;
    readonly observer: WalObserver;
    readonly knownMembers: readonly Member[];
    readonly isFounding: boolean;
    readonly founding: FoundingRecord;
  },
): Promise<OpenedMember> {
  const { identity, machine, observer, knownMembers, isFounding, founding } = start;
  const damage = new DamageReports();
  await noteFormat(io.disk, config.dataDir);
  await noteDefaults(io.disk, config.dataDir);
  await keepFounding(io.disk, config.dataDir, founding);
  const backends = await openBackends(config, io, damage);
  await removeCheckpoint(io.disk, config.dataDir);
  await removeAllRows(backends.backend); // left by an interrupted start
  await backends.backend.write(machine.takeWrites(), { sync: true });
  const options = walOptions(config, io, observer);
  const wal = await createWal(io.disk, walPath(config), encodeMetadata(identity), options);
  const raftState = stateOf(machine);
  await wal.append({ hardState: raftState.hardState, snapshot: raftState.snapshot }, { sync: true });
  const loaded = { checkpoint: undefined, rows: 0, bytes: 0 };
  const rest = { knownMembers, repairedBytes: 0, isFounding, founding, loaded };
  return { identity, wal, backends, damage, machine, raftState, ...rest };
}

/** Reopens an existing member. The log, backend and checkpoint are read concurrently, since that is mostly I/O. */
async function reopen(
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
    const lineage = forkLineage(founding.lineage, { member: self, revision, wallMs: io.clock.wallMs() });
    founding = { ...founding, lineage };
    await keepFounding(io.disk, config.dataDir, founding);
  };
  const raftState = await forceNewCluster({ ...opened, self, backend: opened.backends.backend, recordFork });
  return { ...opened, founding, raftState };
}

interface OpenedState {
  readonly backends: BackendDirectory;
  readonly damage: DamageReports;
  readonly machine: Machine;
  readonly loaded: Loaded;
  readonly rebuilt?: Rebuilt;
}

/** The resources that are opened concurrently with the log. */
interface Opening {
  readonly damage: DamageReports;
  readonly backends: Promise<BackendDirectory>;
  readonly checkpoint: Promise<FoundCheckpoint | undefined>;
}

function beginOpening(config: MemberConfig, io: MemberIo): Opening {
  const damage = new DamageReports();
  const backends = openBackends(config, io, damage);
  const checkpoint = readCheckpoint(io.disk, config.dataDir, planMemory(io.memoryLimitBytes).budgetBytes);
  // Prevent an unhandled rejection. The caller gets the error when it awaits.
  for (const opened of [backends, checkpoint]) opened.catch(() => undefined);
  return { damage, backends, checkpoint };
}

/**
 * Opens the backend and builds the machine from it. If that fails for damage, it takes another member's state. With a
 * state that loads but is known to be wrong, the member starts fenced, and repairs itself while it runs.
 * Errors: CORRUPT with a message for the operator.
 */
async function openState(
  config: MemberConfig,
  io: MemberIo,
  log: { readonly identity: MemberMetadata; readonly logStart: Index; readonly opening: Opening },
): Promise<OpenedState> {
  const { identity, logStart } = log;
  const backendDir = backendPlace(config, io).dir;
  const state = await restoreState(config, io, log).catch((error: unknown) => {
    if (!isDamage(error)) throw error;
    return error;
  });
  if (state instanceof Error) {
    await removeCheckpoint(io.disk, config.dataDir);
    const rebuilt = await rebuildBackend(config, io, { identity, logStart, reason: state.message, backendDir });
    await io.disk.removeTree(damageMarkPath(config));
    return { ...(await restoreState(config, io, { identity, logStart })), rebuilt };
  }
  const reason = await whyNotToTrust(config, io, { ...state, identity });
  if (reason !== undefined) state.damage.report(new DiskError('CORRUPT', backendDir, reason));
  return state;
}

/**
 * Returns the reason to discard the restored state, if any. Errors: see initialCheck. On error, the state is closed.
 */
async function whyNotToTrust(
  config: MemberConfig,
  io: MemberIo,
  state: OpenedState & { readonly identity: MemberMetadata },
): Promise<string | undefined> {
  const { identity, machine, backends } = state;
  if (isAccused(machine, identity.memberId)) return 'this member has the alarm CORRUPT';
  try {
    // An operator who forces a new cluster has chosen this state.
    if (config.forceNewCluster === true) await io.disk.removeTree(damageMarkPath(config));
    const damage = await recordedDamage(io.disk, config);
    if (damage !== undefined) return damage;
    if (config.corruptChecks?.initial !== true || config.forceNewCluster === true) return undefined;
    return await initialCheck(config, io, { identity, machine, backend: backends.backend });
  } catch (error) {
    await backends.close();
    throw error;
  }
}

/** Opens the backend and restores the machine. */
async function restoreState(
  config: MemberConfig,
  io: MemberIo,
  log: { readonly identity: MemberMetadata; readonly logStart: Index; readonly opening?: Opening },
): Promise<OpenedState> {
  const { identity, logStart, opening = beginOpening(config, io) } = log;
  const { damage } = opening;
  let backends: BackendDirectory | undefined;
  try {
    backends = await opening.backends;
    const { machine, loaded } = await loadMachine(config, io, { identity, backends, found: await opening.checkpoint });
    if (machine.applied < logStart) {
      throw new StoreError('CORRUPT', `the backend ends at index ${machine.applied}, the log begins after ${logStart}`);
    }
    await noteFormat(io.disk, config.dataDir);
    return { backends, damage, machine, loaded };
  } catch (error) {
    await backends?.close().catch(() => undefined); // closing a damaged backend may fail too
    await opening.checkpoint.catch(() => undefined);
    throw error;
  }
}

/** Builds the machine, with the checkpoint if that is the backend's own. Any other is removed. */
async function loadMachine(
  config: MemberConfig,
  io: MemberIo,
  from: {
    readonly identity: MemberMetadata;
    readonly backends: BackendDirectory;
    readonly found: FoundCheckpoint | undefined;
  },
): Promise<RestoredMachine> {
  const { identity, backends, found } = from;
  const checkpoint = found?.isOf({ ...identity, backendNumber: backends.number }) ? found : undefined;
  const onBytes = loadingMeter(io, (await backends.backend.size()).totalBytes);
  const restored = await restoreMachine(backends.backend, config, {
    checkpoint,
    plan: planMemory(io.memoryLimitBytes),
    onBytes,
  });
  if (restored.loaded.checkpoint === undefined) await removeCheckpoint(io.disk, config.dataDir);
  return restored;
}

/** Returns the Raft state for a log that has no entries after the machine's applied index. */
function stateOf(machine: Machine): RaftState {
  const { applied: index, appliedTerm: term } = machine;
  const conf = machine.conf();
  return {
    hardState: { term, vote: 0n as MemberId, commit: index },
    snapshot: { index, term, conf },
    entries: [],
    applied: index,
    conf,
  };
}

async function removeAllRows(backend: Backend): Promise<void> {
  const deletes: BackendOp[] = [];
  for (const space of KEYSPACES) {
    await forEachRow(backend, space, (key) => deletes.push({ op: 'delete', space, key: Uint8Array.from(key) }));
  }
  if (deletes.length > 0) await backend.write(deletes);
}

function walOptions({ limits }: MemberConfig, { memoryLimitBytes }: MemberIo, observer: WalObserver): WalOptions {
  const usualBytes = Math.min(WAL_LIMITS.segmentBytes, planMemory(memoryLimitBytes).logBytes);
  const { walSegmentBytes: segmentBytes = usualBytes, walAllocateStepBytes: allocateStepBytes } = limits ?? {};
  return {
    observer,
    segmentBytes,
    ...(allocateStepBytes !== undefined && { allocateStepBytes }),
  };
}
