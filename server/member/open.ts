import type { Registry } from 'prom-client';
import type { PeriodAges } from '../../base/quorum-period.ts';
import type { MemberOptions } from '../../config/member/options.ts';
import type { TlsChoice } from '../../config/member/tls-options.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { localClient } from '../../member/clients/local-client.ts';
import { raiseRevision } from '../../member/clients/raise-revision.ts';
import type { MemberConfig } from '../../member/config.ts';
import { diskFull } from '../../member/failure.ts';
import type { Member } from '../../member/member.ts';
import { startMember } from '../../member/member.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { MemberEvent, MetricSample } from '../../member/observer.ts';
import { lockDirectories } from '../../member/start/data-directory.ts';
import { rebuildCommand } from '../../member/start/forgotten.ts';
import { otherClientUrls } from '../../member/start/join.ts';
import { MemberRemovedError } from '../../member/start/removed.ts';
import { countStoredRows } from '../../member/start/stored-rows.ts';
import { WalError } from '../../storage/wal/wal-error.ts';
import { closeEtcd, connectEtcd } from '../../takeover/etcd.ts';
import { seedFounder } from '../../takeover/seed.ts';
import { type ArchiverHost, MemberBackup } from '../archiver/archiver.ts';
import { checkOwnPeerUrls } from '../membership/own-peer-urls.ts';
import type { Logger } from '../process/log.ts';
import type { Ending } from '../process/shutdown.ts';
import { eventLog } from './log.ts';
import { exportMemberMetrics } from './metrics.ts';
import { runTakeover } from './takeover.ts';

/** A running member, apart from the servers of its clients. */
export interface OpenMember {
  readonly id: bigint;
  readonly kv: KvClient;
  readonly backup: MemberBackup;
  hasLeader(): boolean;
  /** Returns for how long the cluster has had a leader, apart from elections; undefined after an interruption. */
  quorum(): PeriodAges | undefined;
  /** Returns the client URLs of the members that have forced a new cluster. */
  splitOffUrls(): readonly string[];
  raiseRevision(request: Parameters<typeof raiseRevision>[1]): Promise<void>;
  /** Resolves when the member has joined its cluster and serves clients. */
  readonly ready: Promise<void>;
  /** Settles when the member stopped by itself. */
  readonly ended: Promise<Ending>;
  /** Adds samples to the member's /metrics. */
  addMetrics(collect: () => readonly MetricSample[] | Promise<readonly MetricSample[]>): void;
  /** Sets the function that gets the `silentPeers` of the member's observer, now and after each change. */
  followSilence(listener: (peers: readonly string[]) => void): void;
  /** Stops the member. Further calls wait for the first. */
  close(): Promise<void>;
}

interface Dependencies {
  readonly io: MemberIo;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly host: ArchiverHost;
}

/** Starts a member with its archiver. Errors: ExitError; DiskError; StoreError. */
export async function openMember(
  options: MemberOptions,
  { io, logger, registry, host }: Dependencies,
): Promise<OpenMember & { readonly member: Member }> {
  let onPublished = (): void => undefined;
  const ready = new Promise<void>((resolve) => {
    onPublished = resolve;
  });
  let silent: readonly string[] = [];
  let onSilence: ((peers: readonly string[]) => void) | undefined;
  const logEvent = eventLog(logger);
  const observe = (event: MemberEvent): void => {
    logEvent(event);
    if (event.type === 'published') onPublished();
    if (event.type !== 'silentPeers') return;
    silent = event.peers;
    onSilence?.(silent);
  };
  const member = await startIt(options, logger, { observer: { report: observe }, ...io });
  // Nothing is awaited before this, so the archiver sees the first entry that the member applies.
  const backup = new MemberBackup(member, options.backup, { logger, host });
  const takeover = runTakeover(member, options.takeover && connectEtcd(options.takeover), logger);
  if (options.checksPeerUrls && options.takeover === undefined)
    checkOwnPeerUrls(member, ready, logger).catch((err: unknown) => logger.error({ err }, 'cannot check the peer URL'));
  exportMemberMetrics(registry, backup);
  const kv = localClient(member);
  exportMemberMetrics(registry, member);
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> =>
    kv
      .close()
      .then(() => member.stop())
      .finally(() => Promise.all([backup.close(), takeover.close()]));
  return {
    member,
    id: member.id,
    kv,
    backup,
    ready,
    hasLeader: () => member.leader !== 0n,
    quorum: () => member.keeper.quorum,
    splitOffUrls: () =>
      member.splitOffPeers.flatMap((peer) => member.machine.members().find(({ ID }) => ID === peer)?.clientURLs ?? []),
    raiseRevision: (request) => raiseRevision(member, request),
    ended: Promise.race([member.ended.then(endingOf), takeover.ended]),
    addMetrics: (collect) => exportMemberMetrics(registry, { metrics: async () => collect() }),
    followSilence: (listener) => {
      onSilence = listener;
      listener(silent);
    },
    close: () => (closed ??= close()),
  };
}

function endingOf(event: MemberEvent): Ending {
  if (event.type === 'removed')
    return {
      code: EXIT.removed,
      reason:
        'this member was removed from its cluster; if nobody removed it, keep its data and see docs/backup/generations.md#a-recovery-was-a-mistake',
    };
  if (event.type === 'forgotten')
    return { code: event.isRolledBack ? EXIT.corrupt : EXIT.failure, reason: event.reason, action: 'rebuild' };
  if (event.type === 'diskFull') return { code: EXIT.diskFull, reason: `the disk is full: ${event.reason}` };
  return { code: EXIT.failure, reason: 'reason' in event ? `${event.type}: ${event.reason}` : event.type };
}

async function startIt(options: MemberOptions, logger: Logger, io: MemberIo): Promise<Member> {
  try {
    const etcd = options.takeover && connectEtcd(options.takeover);
    if (etcd !== undefined) await seedFounder(options.config, io, { etcd, logger }).finally(() => closeEtcd(etcd));
    return await startMember(options.config, io);
  } catch (error) {
    if (error instanceof MemberRemovedError) throw new ExitError(EXIT.removed, error.message);
    if (error instanceof WalError && error.code === 'CORRUPT') {
      // A whole --wal-dir that is empty may just not be mounted yet.
      if (error.file !== undefined && error.file === options.config.walDir)
        throw new ExitError(EXIT.failure, error.message);
      throw new ExitError(EXIT.corrupt, await rebuildText(error, options, io), { cause: error });
    }
    const full = diskFull(error);
    if (full !== undefined) throw new ExitError(EXIT.diskFull, `the disk is full: ${full.message}`);
    throw error;
  }
}

/**
 * Returns the message about a damaged log, and the command that repairs the member, with the settings that the other
 * members report.
 */
async function rebuildText(error: WalError, { config, clientTls }: MemberOptions, io: MemberIo): Promise<string> {
  const clientUrls = await otherClientUrls(config, io);
  if (clientUrls.length > 0 || !(await isSoleMember(config, io)))
    return `${error.message} On this machine: ${rebuildCommand(config, clientUrls, tlsFlags(clientTls))}`;
  if (error.finding === undefined) return error.message;
  return `${error.finding}. This is the only member of its cluster, so no other has its data. Keep ${config.dataDir}, and restore a backup into an empty directory (keelson snapshot restore, keelson backup restore, or --restore-to). If you have just added members, instead start them, name them in --initial-cluster, and try again`;
}

/**
 * Reports whether the data directory belongs to a cluster of one member. The stored members decide, because
 * --initial-cluster may be outdated. They may lack the latest additions.
 */
async function isSoleMember(config: MemberConfig, io: MemberIo): Promise<boolean> {
  const lock = await lockDirectories(io.disk, config);
  const count = countStoredRows(io, config.dataDir, { space: 'member', limit: 2 });
  return ((await count.finally(() => lock.release())) ?? config.initialCluster.length) === 1;
}

/** Returns client flags with those TLS files of this member that also work for connecting to the others. */
function tlsFlags(choice: TlsChoice | undefined): readonly string[] {
  if (choice?.type !== 'files') return ['--insecure-skip-tls-verify'];
  const { certFile, keyFile, trustedCaFile } = choice.settings;
  return [...(trustedCaFile === undefined ? [] : ['--cacert', trustedCaFile]), '--cert', certFile, '--key', keyFile];
}
