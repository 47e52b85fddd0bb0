/** Opens a stopped master's store without a socket, an archiver or a certificate. */

import { join } from 'node:path';
import { clusterOf, originOf } from '../../../backup/write/member-state.ts';
import { StoreError } from '../../../base/store-error.ts';
import { Settings } from '../../../config/settings.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import { ETCD_SERVER_VERSION } from '../../../etcd-client/etcd-version.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Network } from '../../../io/interfaces.ts';
import { localClient } from '../../../member/clients/local-client.ts';
import { raiseRevision } from '../../../member/clients/raise-revision.ts';
import type { MemberConfig } from '../../../member/config.ts';
import { type Member, startMember } from '../../../member/member.ts';
import { MemberRemovedError } from '../../../member/start/removed.ts';
import { AlarmAction, AlarmType } from '../../../proto/gen/etcd.ts';
import { isFenced } from '../../../storage/machine/alarms.ts';
import { WalError } from '../../../storage/wal/wal-error.ts';
import { pending, waitFor } from '../../host/wait.ts';
import type { MasterMachine, MasterRecord } from '../state/directory.ts';
import { masterReserve } from '../state/reserve.ts';
import type { WritableStore } from './commit.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { type StoreView, viewOf } from './point.ts';

export interface IsolatedMember extends WritableStore {
  view(): Promise<StoreView>;
  /** Returns the name of its cluster in the archive. */
  cluster(): Promise<string>;
}

/** A master that serves nothing yet. */
export interface StoppedMaster {
  readonly machine: MasterMachine;
  readonly record: MasterRecord;
}

interface Directory extends StoppedMaster {
  /** Removes all other members. */
  readonly forceNewCluster?: boolean;
}

const refuse = (): Promise<never> => Promise.reject(new Error('this member is isolated'));
const NO_NETWORK: Network = { listen: refuse, connect: refuse };

/** Runs `work` on the member, and stops it. Errors: ExitError; StoreError; DiskError; those of `work`. */
export async function withIsolatedMember<T>(
  { machine, record, forceNewCluster = false }: Directory,
  work: (member: IsolatedMember) => Promise<T>,
): Promise<T> {
  const config: MemberConfig = {
    name: record.name,
    dataDir: machine.store,
    serverVersion: ETCD_SERVER_VERSION,
    listenPeerAddresses: [],
    advertisePeerUrls: [record.peerUrl],
    advertiseClientUrls: [record.clientUrl],
    initialCluster: [],
    initialClusterState: 'existing',
    initialClusterToken: '',
    forceNewCluster,
    quotaBytes: 0,
    reserve: masterReserve(Settings.of('master')),
    keepsExpiredLeases: true,
  };
  const io = { ...(await machine.openStorage()), network: NO_NETWORK };
  const member = await startMember(config, io).catch((error: unknown) => {
    if (error instanceof MemberRemovedError) throw new ExitError(EXIT.removed, error.message);
    if (error instanceof WalError && error.code === 'CORRUPT') throw new ExitError(EXIT.corrupt, error.message);
    throw error;
  });
  const kv = localClient(member);
  try {
    await replayLog(member);
    if (forceNewCluster) await endDisagreement(member, kv);
    return await work({
      kv,
      raiseRevision: (request) => raiseRevision(member, request),
      view: () => view(member, kv),
      cluster: () => clusterOf(member),
    });
  } finally {
    await kv.close();
    await member.stop();
  }
}

/**
 * Waits until the member has applied its committed log. After a crash, the database is behind the log, even in its list
 * of members. Errors: StoreError.
 */
async function replayLog(member: Member): Promise<void> {
  const { commit } = member.raftStatus();
  const wait = { clock: member.io.clock, timeoutMs: RECOVERY_LIMITS.replayMs, pauseMs: member.times.tickMs };
  await waitFor(wait, (isLast) => {
    if (member.machine.applied >= commit) return undefined;
    member.assertServing();
    if (isLast) throw new StoreError('TIMEOUT', 'the member has not replayed its log in time');
    return pending();
  });
  // The only member commits the rest of its log by itself.
  if (member.machine.members().length === 1) await member.readBarrier(member.deadline());
}

/**
 * Clears the CORRUPT alarm of members that disagree, which rejects all writes. The operator has now chosen one of them.
 */
async function endDisagreement(member: Member, kv: KvClient): Promise<void> {
  for (const { memberID, alarm } of member.machine.alarms(AlarmType.CORRUPT).filter((each) => !isFenced(each)))
    await kv.alarm({ action: AlarmAction.DEACTIVATE, memberID, alarm });
}

async function view(member: Member, kv: KvClient): Promise<StoreView> {
  const cluster = await clusterOf(member);
  const origin = await originOf(member);
  return { ...(await viewOf(kv)), belongsTo: (timeline) => timeline.cluster === cluster || timeline.id === origin };
}

/** Copies a stopped store into `scratch`, for a dry run. */
export async function copyStore(machine: MasterMachine, scratch: string): Promise<MasterMachine> {
  const store = join(scratch, 'store');
  await machine.copyStore(machine.store, store);
  return { ...machine, store };
}
