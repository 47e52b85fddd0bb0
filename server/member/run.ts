import { Registry } from 'prom-client';
import type { MemberOptions } from '../../config/member/options.ts';
import type { TlsChoice } from '../../config/member/tls-options.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import { collectGarbage, memoryLimitBytes } from '../../io/node/memory.ts';
import { createNodeNetwork } from '../../io/node/network.ts';
import { createNodePasswords } from '../../io/node/passwords.ts';
import { pollingOfThisThread } from '../../io/node/polling.ts';
import { nodeRandom } from '../../io/node/random.ts';
import type { TlsSource } from '../../io/node/tls/source.ts';
import { withoutSync } from '../../io/node/unsynced-disk.ts';
import { localAuth } from '../../member/auth/local-auth.ts';
import { healthClient, localClient, publicClient } from '../../member/clients/local-client.ts';
import { raiseRevision } from '../../member/clients/raise-revision.ts';
import { diskFull } from '../../member/failure.ts';
import { type Member, startMember } from '../../member/member.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { MemberFact, MetricSample } from '../../member/observer.ts';
import { prepareDirectory } from '../../member/start/data-directory.ts';
import { rebuildCommand } from '../../member/start/forgotten.ts';
import { otherClientUrls } from '../../member/start/join.ts';
import { MemberRemovedError } from '../../member/start/removed.ts';
import { TakeoverService } from '../../proto/gen/command.ts';
import { type EtcdServer, type EtcdServerOptions, serveEtcd } from '../../rpc/server.ts';
import { unary } from '../../rpc/service.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { WalError } from '../../storage/wal/wal-error.ts';
import { closeEtcd, connectEtcd } from '../../takeover/etcd.ts';
import { serveRequest } from '../../takeover/requests.ts';
import { seedFounder } from '../../takeover/seed.ts';
import { MemberBackup } from '../archive/archiver.ts';
import type { Logger } from '../process/log.ts';
import { collectProcessMetrics } from '../process/process-metrics.ts';
import type { Ending } from '../process/shutdown.ts';
import { factLog, logReady, logStart } from './log.ts';
import { exportMemberMetrics, exportPollingMetric } from './metrics.ts';
import { runTakeover } from './takeover.ts';
import { openTls } from './tls.ts';

/** A running member with its servers. */
export interface RunningMember {
  readonly id: bigint;
  readonly kv: KvClient;
  readonly backup: MemberBackup;
  readonly clientUrls: readonly string[];
  hasLeader(): boolean;
  raiseRevision(request: Parameters<typeof raiseRevision>[1]): Promise<void>;
  /** Resolves when the member has joined its cluster and serves clients. */
  readonly ready: Promise<void>;
  /** Settles when the member stopped by itself. */
  readonly ended: Promise<Ending>;
  /** Serves the etcd API at one more URL, with every method wrapped, until the member stops. Returns the bound URL. */
  serveAlso(url: string, intercept: NonNullable<EtcdServerOptions['intercept']>): Promise<string>;
  /** Adds samples to the member's /metrics. */
  addMetrics(collect: () => readonly MetricSample[] | Promise<readonly MetricSample[]>): void;
  /** Sets the function that gets the `silentPeers` of the member's observer, now and after each change. */
  followSilence(listener: (peers: readonly string[]) => void): void;
  /** Stops the member. Further calls wait for the first. */
  close(): Promise<void>;
  /** Stops as much like a crash as a live process can. The member does nothing more from the moment of the call. */
  abandon(): Promise<void>;
}

/** Starts a member on its data directory and serves the etcd API. The caller can replace some of its I/O interfaces. */
export async function runMember(
  options: MemberOptions,
  logger: Logger,
  io: Partial<MemberIo> = {},
): Promise<RunningMember> {
  logStart(logger, options);
  const registry = new Registry();
  collectProcessMetrics(registry);
  const { dataDir } = options.config;
  await prepareDirectory(io.disk ?? nodeDisk, options.config);
  const peerTls = await openTls(options.peerTls, 'peer', { dataDir, logger });
  const clientTls = await openTls(options.clientTls, 'client', { dataDir, logger });
  const disk = options.withoutFsync ? withoutSync(nodeDisk) : nodeDisk;
  let onPublished = (): void => undefined;
  const published = new Promise<void>((resolve) => {
    onPublished = resolve;
  });
  let silent: readonly string[] = [];
  let onSilence: ((peers: readonly string[]) => void) | undefined;
  const logFact = factLog(logger);
  const polling = pollingOfThisThread(options.busyPollMs);
  const member = await startIt(options, logger, {
    clock: nodeClock,
    random: nodeRandom,
    disk,
    network: createNodeNetwork({
      ...(peerTls === undefined ? {} : { tls: peerTls }),
      onRejected: ({ remote, serverName, reason }) =>
        logger.warn(
          { 'remote-addr': remote, 'server-name': serverName, error: reason },
          'rejected connection on peer endpoint',
        ),
    }),
    backends: rocksStore(disk),
    passwords: createNodePasswords(),
    freeDiskBytes,
    collectGarbage,
    memoryLimitBytes: memoryLimitBytes(),
    observer: {
      fact: (fact) => {
        logFact(fact);
        if (fact.type === 'published') onPublished();
        if (fact.type !== 'silentPeers') return;
        silent = fact.peers;
        onSilence?.(silent);
      },
    },
    soon: (run) => void setImmediate(run),
    expectMessage: () => polling.expect(),
    ...io,
  });
  // Nothing is awaited before this, so the archiver sees the first entry that the member applies.
  const backup = new MemberBackup(member, options.backup, logger);
  const takeover = runTakeover(member, options.takeover && connectEtcd(options.takeover), logger);
  exportMemberMetrics(registry, backup);
  const kv = localClient(member);
  exportMemberMetrics(registry, member);
  exportPollingMetric(registry, polling);
  try {
    const edge = edgeOf(options, { member, registry, logger, clientTls });
    const server = await serveEtcd(edge);
    const servers = [server];
    let closed: Promise<void> | undefined;
    const close = (): Promise<void> =>
      (closed ??= closeAll(servers, kv, member).finally(() => Promise.all([backup.close(), takeover.close()])));
    logger.info({ clientUrls: server.urls, dataDir }, 'serving the etcd API');
    void published.then(() => logReady(logger, options, server));
    return {
      id: member.id,
      kv,
      backup,
      clientUrls: server.urls,
      hasLeader: () => member.leader !== 0n,
      raiseRevision: (request) => raiseRevision(member, request),
      ready: published,
      ended: Promise.race([member.ended.then(endingOf), takeover.ended]),
      serveAlso: async (url, intercept) => {
        const urls = { listenUrls: [url], listenHttpUrls: [], listenMetricsUrls: [] };
        const added = await serveEtcd({ ...edge, ...urls, registry: new Registry(), intercept });
        servers.push(added);
        return added.urls[0] ?? url;
      },
      addMetrics: (collect) => exportMemberMetrics(registry, { metrics: async () => collect() }),
      followSilence: (listener) => {
        onSilence = listener;
        listener(silent);
      },
      close,
      abandon: () => member.abandon().then(close),
    };
  } catch (error) {
    await member.stop();
    await Promise.all([backup.close(), takeover.close()]);
    throw error;
  }
}

/** Returns the settings of the client-facing servers. */
function edgeOf(
  options: MemberOptions,
  parts: {
    readonly member: Member;
    readonly registry: Registry;
    readonly logger: Logger;
    readonly clientTls: TlsSource | undefined;
  },
): EtcdServerOptions {
  const { member, registry, logger, clientTls } = parts;
  const { listenClientUrls, listenHttpUrls, listenMetricsUrls, cors, hostWhitelist, connections } = options;
  const maxRequestBytes = options.config.limits?.maxRequestBytes;
  return {
    kv: publicClient(member),
    auth: localAuth(member),
    extraMethods: [unary(TakeoverService.Request, (request, context) => serveRequest(member, request, context))],
    ownKv: healthClient(member),
    member: { hasLeader: () => member.leader !== 0n, isLearner: () => member.isLearner },
    listenUrls: listenClientUrls,
    listenHttpUrls,
    listenMetricsUrls,
    cors,
    hostWhitelist,
    servesGateway: options.servesGateway,
    connections,
    transport: options.transport,
    ...(maxRequestBytes === undefined ? {} : { maxRequestBytes }),
    ...(clientTls === undefined ? {} : { tls: clientTls }),
    trustsCertificates: options.trustsCertificates,
    logger,
    registry,
  };
}

async function closeAll(servers: readonly EtcdServer[], kv: KvClient, member: Member): Promise<void> {
  await Promise.all(servers.map((server) => server.close()));
  await kv.close();
  await member.stop();
}

function endingOf(fact: MemberFact): Ending {
  if (fact.type === 'removed') return { code: EXIT.removed, reason: 'this member was removed from its cluster' };
  if (fact.type === 'forgotten') return { code: fact.isRolledBack ? EXIT.corrupt : EXIT.failure, reason: fact.reason };
  if (fact.type === 'diskFull') return { code: EXIT.diskFull, reason: `the disk is full: ${fact.reason}` };
  return { code: EXIT.failure, reason: 'reason' in fact ? `${fact.type}: ${fact.reason}` : fact.type };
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
  return `${error.message} On this machine: ${rebuildCommand(config, clientUrls, tlsFlags(clientTls))}`;
}

/** Returns client flags with those TLS files of this member that also work for connecting to the others. */
function tlsFlags(choice: TlsChoice | undefined): string {
  if (choice?.type !== 'files') return '--insecure-skip-tls-verify';
  const { certFile, keyFile, trustedCaFile } = choice.settings;
  const ca = trustedCaFile === undefined ? '' : `--cacert ${trustedCaFile} `;
  return `${ca}--cert ${certFile} --key ${keyFile}`;
}
