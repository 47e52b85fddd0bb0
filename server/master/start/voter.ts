import { assert } from '../../../base/assert.ts';
import { shell } from '../../../base/shell-word.ts';
import { withCertificates } from '../../../config/backup-options.ts';
import type { MemberOptions } from '../../../config/member/options.ts';
import type { Settings, SettingValues } from '../../../config/settings.ts';
import { createFailure, EXIT, ExitError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { removeDirectory } from '../../../member/start/own-files.ts';
import { WalError } from '../../../storage/wal/wal-error.ts';
import type { Components } from '../../components.ts';
import { using } from '../../host/wait.ts';
import type { OpenMember } from '../../member/open.ts';
import { type Logger, logNotices } from '../../process/log.ts';
import { joinStore } from '../membership/join-store.ts';
import { removePredecessor } from '../membership/predecessor.ts';
import { findConflict } from '../rollout/kinds.ts';
import { initialSettings } from '../settings/convert.ts';
import { assertCanFollow } from '../settings/start-check.ts';
import { readCluster } from '../state/cluster.ts';
import { deriveMemberSettings } from '../state/derived-settings.ts';
import type { MasterMachine } from '../state/directory.ts';
import { FIRST } from '../state/generation/generation.ts';
import { readGeneration } from '../state/generation/records.ts';
import { readAuthorities, readKeys } from '../state/keys/authorities.ts';
import { findForeignKeys, readEvidence } from '../state/keys/fingerprints.ts';
import { type Master, updateRecord } from '../state/master.ts';
import { masterReserve } from '../state/reserve.ts';
import { readCopy } from '../state/settings/copy.ts';
import { connectTo } from '../state/store-client.ts';
import { adviseSoleMaster, rebuildCommand } from './lost-store.ts';
import { namesOf } from './plan.ts';

/** Runs a master's member. */
export interface MemberRuntime {
  /** Reads and checks its settings and their files. Errors: UsageError. */
  memberOptions(settings: Settings): MemberOptions;
  /** Starts it, and serves its clients. Errors: ExitError. */
  runMember(options: MemberOptions, logger: Logger): Promise<OpenMember>;
}

/** Starts the master's member as one of `components`, and resolves once it is a voter. Errors: ExitError. */
export async function startVoter(
  master: Master,
  { runtime, components }: { readonly runtime: MemberRuntime; readonly components: Components },
): Promise<OpenMember> {
  const { machine, record, logger } = master;
  const start = (more?: Partial<SettingValues>): Promise<OpenMember> =>
    components.start(
      () => startMember(master, runtime, more),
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
    return start({ 'initial-cluster-token': machine.random.hex(16) });
  }
  const cluster = connectTo(machine, record.others);
  components.defer(() => cluster.close());
  const joiner = {
    cluster,
    clock: machine.clock,
    connect: (url: string) => connectTo(machine, [url]),
    peerUrl: record.peerUrl,
    print: (line: string) => logger.info({}, line),
  };
  try {
    if (record.predecessor !== undefined) await removePredecessor(joiner, record.predecessor);
    await updateRecord(master, { predecessor: undefined });
    return await joinStore({
      ...joiner,
      names: namesOf(master.settings, record),
      check: (kv) => assertCanJoin(master, kv),
      mayVote: record.state === 'promoting',
      record: (change) => updateRecord(master, change),
      start: async (initialCluster) => {
        if (initialCluster === undefined) return start();
        assert(master.record.state === 'joining', 'only a member that has promised nothing is discarded');
        await removeDirectory(machine.disk, machine.store);
        return start({ 'initial-cluster': initialCluster });
      },
    });
  } finally {
    await cluster.close();
  }
}

async function assertCanJoin({ machine, record }: Master, kv: KvClient): Promise<void> {
  if (record.kubeadm === undefined) findConflict(await readCluster(kv), 'join');
  // As a voter, it would count toward the quorum and could not start.
  if (findForeignKeys(readKeys(machine), await readEvidence(kv, { serializable: false }), { isFresh: true }).length > 0)
    throw createFailure(`cannot join: the cluster's CAs were rotated without this master; ${adviseJoining(machine)}`, {
      action: 'rejoin',
    });
  const copy = readCopy(machine)?.settings ?? initialSettings(record.shared);
  await assertCanFollow({ kv, sealKey: readAuthorities(machine)['seal.key'], copy });
}

/** Starts the master's member with some additional flags. */
async function startMember(
  master: Master,
  runtime: MemberRuntime,
  more: Partial<SettingValues> = {},
): Promise<OpenMember> {
  const options = runtime.memberOptions(deriveMemberSettings(master.settings, master).with(more));
  logNotices(master.logger, options.notices);
  // No older cluster has a founder's random token, so there is none to listen for.
  const limits = { ...options.config.limits, ...(more['initial-cluster-token'] && { foundingListenMs: 0 }) };
  const config = {
    ...options.config,
    limits,
    reserve: masterReserve(master.settings),
    rebuildCommand: rebuildCommand(master.machine),
    movedPeerHosts: master.record.move?.hosts ?? [],
    isOtherCluster: (urls: readonly string[]) => isOtherGeneration(master, urls),
  };
  const { lineage } = master.record;
  // A resumed cluster must not continue its old timeline. `startSettings` turns the backup on.
  const backup = lineage?.resumed === undefined ? options.backup : undefined;
  return runtime.runMember(
    withCertificates({ ...options, config, backup }, { layout: 'master', path: master.machine.pki }),
    master.logger,
  );
}

/**
 * Reports whether the member at these URLs belongs to another generation. `GenerationGuard` then decides which one
 * continues. Errors: StoreError.
 */
async function isOtherGeneration(master: Master, clientUrls: readonly string[]): Promise<boolean> {
  const { generation } = await using(connectTo(master.machine, clientUrls), (kv) => readGeneration(kv));
  return generation.id !== (master.record.lineage?.generation ?? FIRST).id;
}

const adviseJoining = ({ root }: MasterMachine): string =>
  `move ${root} away and start this machine with --join and a new token from keelson token create`;

/** Replaces an error's advice for a standalone member with advice for a master. */
function explain({ machine, record }: Master, error: unknown): never {
  if (error instanceof ExitError && error.code === EXIT.removed)
    throw new ExitError(
      EXIT.removed,
      `this master was removed from its cluster; to add it again, ${adviseJoining(machine)}. If another master was recovered by mistake, instead keep this data, stop that master and run: ${shell`keelson cluster resume --data-dir ${machine.root}`}`,
      { action: 'rejoin' },
    );
  if (error instanceof ExitError && error.cause instanceof WalError) {
    const { finding = error.cause.message } = error.cause;
    const sole = adviseSoleMaster(machine, record);
    if (sole !== undefined) throw new ExitError(EXIT.corrupt, `${finding}. ${sole.text}`, { action: sole.action });
    throw new ExitError(EXIT.corrupt, `${error.cause.message} On this machine: ${rebuildCommand(machine)}`, {
      action: 'rebuild',
    });
  }
  throw error;
}
