import type { Index, MemberId, Term } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { ConfState } from '../../raft/types.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import { KEYSPACES } from '../../storage/backend/keyspaces.ts';
import { createMachine } from '../../storage/machine/create.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { META, readApplied } from '../../storage/machine/rows.ts';
import { readBackend } from '../../storage/snapshots/conversion.ts';
import { createWal } from '../../storage/wal/open.ts';
import type { WalObserver } from '../../storage/wal/segmented-wal.ts';
import { WalError } from '../../storage/wal/wal-error.ts';
import { DamageReports } from '../background/damage-reports.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { removeCheckpoint } from './checkpoint.ts';
import { type FoundingRecord, keepFounding, NOT_FOUNDED, newFounding, readFounding } from './founding-record.ts';
import { foundingCluster } from './identity.ts';
import { discoverCluster } from './join.ts';
import { encodeMetadata, type MemberMetadata, noteDefaults, noteFormat } from './metadata.ts';
import { backendPlace, openBackends } from './open-backends.ts';
import { type OpenedMember, stateOf, walOptions } from './opened-member.ts';
import { rejoinId } from './rejoin.ts';
import { MemberRemovedError } from './removed.ts';
import { forEachRow } from './restore-machine.ts';
import { walPath } from './wal-place.ts';

/** Founds or joins a cluster in a directory without a log. Errors: as for `openMember`. */
export async function startFirst(config: MemberConfig, io: MemberIo, observer: WalObserver): Promise<OpenedMember> {
  await assertNoLostLog(config, io);
  const rejoining = await rejoinId(io.disk, config.dataDir);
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

async function removeAllRows(backend: Backend): Promise<void> {
  const deletes: BackendOp[] = [];
  for (const space of KEYSPACES) {
    await forEachRow(backend, space, (key) => deletes.push({ op: 'delete', space, key: Uint8Array.from(key) }));
  }
  if (deletes.length > 0) await backend.write(deletes);
}
