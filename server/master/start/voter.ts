import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { withCertificates } from '../../../config/backup-options.ts';
import { memberOptions } from '../../../config/member/options.ts';
import type { Settings, SettingValues } from '../../../config/settings.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { WalError } from '../../../storage/wal/wal-error.ts';
import { type RunningMember, runMember } from '../../member/run.ts';
import type { Parts } from '../../parts.ts';
import { type Logger, logNotices } from '../../process/log.ts';
import { etcdAccess } from '../adopt/kubeadm.ts';
import { assertFinished } from '../adopt/local.ts';
import { joinStore } from '../membership/join-store.ts';
import { removePredecessor } from '../membership/predecessor.ts';
import type { PresharedToken } from '../membership/preshared-token.ts';
import { initialSettings } from '../settings/convert.ts';
import { assertCanFollow } from '../settings/start-check.ts';
import { isOnEtcd, readProgress } from '../state/adoption.ts';
import { deriveMemberSettings } from '../state/derived-settings.ts';
import { type MasterPaths, type MasterRecord, storeAccess, writeRecord } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { masterReserve } from '../state/reserve.ts';
import { readCopy } from '../state/settings/copy.ts';

/** A master whose directory is locked. */
export interface Master {
  readonly paths: MasterPaths;
  /** The contents of the record file. Change it with `updateRecord`. */
  record: MasterRecord;
  /** The user's settings with the cluster's, which may change while the master runs. */
  settings: Settings;
  readonly logger: Logger;
  readonly preshared?: PresharedToken | undefined;
}

type Recorded = Pick<Master, 'paths' | 'record'>;

/** The last write of each master's record. */
const writes = new WeakMap<Recorded, Promise<unknown>>();

/** Changes the master's record durably. Concurrent changes are applied in order. */
export const updateRecord = (master: Recorded, change: Partial<MasterRecord>): Promise<void> =>
  inRecordOrder(master, async () => {
    const record = { ...master.record, ...change };
    if (JSON.stringify(record) !== JSON.stringify(master.record))
      master.record = await writeRecord(master.paths, record);
  });

/** Runs `write` after the earlier writes of the master's record. */
export function inRecordOrder<T>(master: Recorded, write: () => Promise<T>): Promise<T> {
  const written = writes.get(master)?.then(write, write) ?? write();
  writes.set(master, written);
  return written;
}

/** Starts the master's member as one of `parts`, and resolves once it is a voter. Errors: ExitError. */
export async function startVoter(
  master: Master,
  { names, parts }: { readonly names: readonly string[]; readonly parts: Parts },
): Promise<RunningMember> {
  const { paths, record, logger } = master;
  const start = (more?: Partial<SettingValues>): Promise<RunningMember> =>
    parts.start(
      () => startMember(master, more),
      (member) => member.close(),
    );
  if (record.move !== undefined)
    logger.info(
      { from: record.move.fromApiUrl },
      'moving; if other masters moved too, --join must list the new addresses',
    );
  if (record.state === 'member') return start().catch((error: unknown) => explain(master, error));
  if (record.state === 'founding') {
    // The member and cluster IDs derive from this token, so a later cluster at this address gets different IDs.
    return start({ 'initial-cluster-token': randomBytes(16).toString('hex') });
  }
  const access = { ...storeAccess(paths, record), endpoints: record.others };
  const cluster = connectKvClient(access);
  parts.defer(() => cluster.close());
  const joiner = {
    cluster,
    clock: nodeClock,
    connect: (url: string) => connectKvClient({ ...access, endpoints: [url] }),
    peerUrl: record.peerUrl,
    say: (line: string) => logger.info({}, line),
  };
  try {
    if (record.predecessor !== undefined) await removePredecessor(joiner, record.predecessor);
    await updateRecord(master, { predecessor: undefined });
    return await joinStore({
      ...joiner,
      names,
      check: (kv) => assertCanJoin(master, kv),
      mayVote: record.state === 'promoting',
      record: (change) => updateRecord(master, change),
      start: async (initialCluster) => {
        if (initialCluster === undefined) return start();
        await rm(paths.store, { recursive: true, force: true });
        return start({ 'initial-cluster': initialCluster });
      },
    });
  } finally {
    await cluster.close();
  }
}

async function assertCanJoin({ paths, record }: Master, kv: KvClient): Promise<void> {
  if (record.kubeadm === undefined) assertFinished({ adoption: (await readProgress(kv)).step }, '--join');
  const copy = readCopy(paths)?.settings ?? initialSettings(record.shared);
  await assertCanFollow({ kv, sealKey: readAuthorities(paths)['seal.key'], copy });
}

/** Starts the master's member with some additional flags. */
async function startMember(master: Master, more: Partial<SettingValues> = {}): Promise<RunningMember> {
  const options = memberOptions(deriveMemberSettings(master.settings, master).with(more));
  logNotices(master.logger, options.notices);
  // No older cluster has a founder's random token, so there is none to listen for.
  const limits = { ...options.config.limits, ...(more['initial-cluster-token'] && { foundingListenMs: 0 }) };
  const config = {
    ...options.config,
    limits,
    reserve: masterReserve(master.settings),
    rebuildCommand: rebuildCommand(master.paths),
    movedPeerHosts: master.record.move?.hosts ?? [],
  };
  const { kubeadm, adoption, lineage } = master.record;
  const takeover = kubeadm && isOnEtcd(adoption) && { takeover: etcdAccess(kubeadm) };
  // A resumed cluster must not continue its old timeline. `startSettings` turns the backup on.
  const backup = lineage?.resumed === undefined ? options.backup : undefined;
  return runMember(
    withCertificates({ ...options, ...takeover, config, backup }, { layout: 'master', path: master.paths.pki }),
    master.logger,
  );
}

const rebuildCommand = ({ root }: MasterPaths): string => `keelson cluster rebuild --data-dir ${root}`;

/** Replaces an error's advice for a standalone member with advice for a master. */
function explain({ paths }: Master, error: unknown): never {
  const again = `move ${paths.root} away and start this machine with --join and a valid token`;
  if (error instanceof ExitError && error.code === EXIT.removed)
    throw new ExitError(EXIT.removed, `this master was removed from its cluster; to add it again, ${again}`);
  if (error instanceof ExitError && error.cause instanceof WalError) {
    throw new ExitError(EXIT.corrupt, `${error.cause.message} On this machine: ${rebuildCommand(paths)}`);
  }
  throw error;
}
