import { Registry } from 'prom-client';
import type { MemberOptions } from '../../config/member/options.ts';
import { restoreIo } from '../../history/archive/member-io.ts';
import { openArchive } from '../../history/archive/open.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { nodeFiles } from '../../io/node/files.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import { memoryLimitBytes, processMemory } from '../../io/node/memory.ts';
import { createNodeNetwork } from '../../io/node/network.ts';
import { createNodePasswords } from '../../io/node/passwords.ts';
import { pollingOfThisThread } from '../../io/node/polling.ts';
import { nodeRandom } from '../../io/node/random.ts';
import type { TlsSource } from '../../io/node/tls/source.ts';
import { withoutSync } from '../../io/node/unsynced-disk.ts';
import { localAuth } from '../../member/auth/local-auth.ts';
import { healthClient, publicClient } from '../../member/clients/local-client.ts';
import type { Member } from '../../member/member.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { prepareDirectory } from '../../member/start/data-directory.ts';
import { TakeoverService } from '../../proto/gen/command.ts';
import { type EtcdServerOptions, serveEtcd } from '../../rpc/server.ts';
import { unary } from '../../rpc/service.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { serveRequest } from '../../takeover/requests.ts';
import { takeEtcdData } from '../archive/etcd-data.ts';
import type { Logger } from '../process/log.ts';
import { collectProcessMetrics } from '../process/process-metrics.ts';
import { eventLog, logReady, logStart } from './log.ts';
import { exportOpenMetric, exportPollingMetric } from './metrics.ts';
import { type OpenMember, openMember } from './open.ts';
import { openTls } from './tls.ts';

/** A running member with its servers. */
export interface RunningMember extends OpenMember {
  readonly clientUrls: readonly string[];
  /** Serves the etcd API at one more URL, with every method wrapped, until the member stops. Returns the bound URL. */
  serveAlso(url: string, intercept: NonNullable<EtcdServerOptions['intercept']>): Promise<string>;
  /** Stops as much like a crash as a live process can. The member does nothing more from the moment of the call. */
  abandon(): Promise<void>;
}

/** Starts a member on its data directory and serves the etcd API. The caller can replace some of its I/O interfaces. */
export async function runMember(
  options: MemberOptions,
  logger: Logger,
  io: Partial<MemberIo> = {},
): Promise<RunningMember> {
  const environment = await prepareMember(options, logger, io);
  return serveMember(options, environment, await openWithMetrics(options, environment));
}

/** What a member needs of its machine. It outlasts one run of the member. */
export interface MemberEnvironment {
  readonly io: MemberIo;
  readonly logger: Logger;
  readonly clientTls: TlsSource | undefined;
  readonly polling: ReturnType<typeof pollingOfThisThread>;
}

type MeasuredMember = OpenMember & { readonly member: Member; readonly registry: Registry };

/** Prepares the data directory, the certificates and the I/O interfaces. */
export async function prepareMember(
  options: MemberOptions,
  logger: Logger,
  io: Partial<MemberIo>,
): Promise<MemberEnvironment> {
  logStart(logger, options);
  const { dataDir } = options.config;
  const observer = { report: eventLog(logger) };
  if (options.takeover === undefined) await takeEtcdData(options.config, { ...restoreIo(), observer, ...io }, logger);
  await prepareDirectory(io.disk ?? nodeDisk, options.config);
  const peerTls = await openTls(options.peerTls, 'peer', { dataDir, logger });
  const clientTls = await openTls(options.clientTls, 'client', { dataDir, logger });
  const disk = options.withoutFsync ? withoutSync(nodeDisk) : nodeDisk;
  const polling = pollingOfThisThread(options.busyPollMs);
  const limitBytes = memoryLimitBytes();
  const allIo: MemberIo = {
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
    backends: rocksStore(disk, {
      maxCacheBytes: planMemory(limitBytes).bufferBytes,
      onUnthreaded: (error) =>
        logger.warn({ error }, 'snapshots, backups and hashes are read on the serving thread, which slows requests'),
    }),
    passwords: createNodePasswords(),
    freeDiskBytes,
    processMemory,
    memoryLimitBytes: limitBytes,
    ...(io.memoryLimitBytes === undefined && { readMemoryLimit: memoryLimitBytes }),
    soon: (run) => void setImmediate(run),
    expectMessage: () => polling.expect(),
    ...io,
  };
  return { io: allIo, logger, clientTls, polling };
}

/** Starts the member, without serving clients. */
export async function openWithMetrics(
  options: MemberOptions,
  { io, logger, polling }: MemberEnvironment,
): Promise<MeasuredMember> {
  const registry = new Registry();
  collectProcessMetrics(registry);
  const host = { openArchive, disk: nodeDisk, files: nodeFiles };
  const opened = await openMember(options, { io, logger, registry, host });
  exportPollingMetric(registry, polling);
  exportOpenMetric(registry, () => options.isOpenByDefault === true && !opened.member.machine.auth.enabled);
  return { ...opened, registry };
}

/** Serves the etcd API. If that fails, it stops the member. */
export async function serveMember(
  options: MemberOptions,
  { logger, clientTls }: MemberEnvironment,
  { member, registry, ...opened }: MeasuredMember,
): Promise<RunningMember> {
  const { dataDir } = options.config;
  try {
    const edge = edgeOf(options, { member, registry, logger, clientTls });
    const server = await serveEtcd(edge);
    const servers = [server];
    let closed: Promise<void> | undefined;
    const close = (): Promise<void> => (closed ??= Promise.all(servers.map((each) => each.close())).then(opened.close));
    logger.info({ clientUrls: server.urls, dataDir }, 'serving the etcd API');
    void opened.ready.then(() => logReady(logger, options, server));
    return {
      ...opened,
      clientUrls: server.urls,
      serveAlso: async (url, intercept) => {
        const urls = { listenUrls: [url], listenHttpUrls: [], listenMetricsUrls: [] };
        const added = await serveEtcd({ ...edge, ...urls, registry: new Registry(), intercept });
        servers.push(added);
        return added.urls[0] ?? url;
      },
      close,
      abandon: () => member.abandon().then(close),
    };
  } catch (error) {
    await opened.close();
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
    budget: member.budget,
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
