/** A master's member and child processes without sockets. */

import { Registry } from 'prom-client';
import type { Archive } from '../../../backup/archive.ts';
import { newestFiles } from '../../../backup/files.ts';
import { planRestore } from '../../../backup/read/plan.ts';
import { memoryBackend } from '../../../backup/read/replay-space.ts';
import { fromAnyBase, restoreInto } from '../../../backup/read/restore.ts';
import { VERSION } from '../../../base/version.ts';
import { requiredArchive } from '../../../config/backup-command-options.ts';
import { type MemberOptions, memberOptions } from '../../../config/member/options.ts';
import { Settings, settingNames } from '../../../config/settings.ts';
import { type Network, NetworkError } from '../../../io/interfaces.ts';
import { publicClient } from '../../../member/clients/local-client.ts';
import type { Member } from '../../../member/member.ts';
import { prepareDirectory } from '../../../member/start/data-directory.ts';
import { restoreMaster } from '../../../server/backup/restore-master.ts';
import type { Host } from '../../../server/host/host.ts';
import { type DrillResult, evaluateDrill } from '../../../server/master/backup/verdict.ts';
import type { MasterRuntime } from '../../../server/master/run/runtime.ts';
import { openMember } from '../../../server/member/open.ts';
import type { Logger } from '../../../server/process/log.ts';
import { type ApiObserver, superviseApiServer } from './api-server.ts';
import { superviseDispatcher } from './dispatcher.ts';
import { followPki, type Placed } from './host.ts';
import { connectLocally } from './store-client.ts';
import type { TlsSide } from './tls.ts';

const TLS_FILES = settingNames(({ managed, type }) => type === 'file' && managed?.includes('master') === true);
/** Small segments, because the disk is in memory. */
export const SIM_MEMBER_LIMITS = { walSegmentBytes: 2 * 1024 * 1024, walAllocateStepBytes: 256 * 1024 };

/** Returns the runtime of one process of `keelson server`. */
export function createRuntime(
  placed: Placed,
  { host, observer }: { readonly host: Host; readonly observer: ApiObserver },
): MasterRuntime {
  let member: Member | undefined;
  const logger = createSimLogger(placed);
  return {
    restoreMaster,
    createLogger: () => logger,
    // `Verifier` takes the place of OpenSSL, which cannot read these files.
    memberOptions: (settings) =>
      memberOptions(
        settings
          .without([...TLS_FILES, 'client-cert-auth', 'peer-client-cert-auth', 'peer-cert-allowed-cn'])
          .with({ 'auto-tls': true, 'peer-auto-tls': true }),
      ),
    runMember: async (options) => {
      const running = await runSimMember(placed, options, { host, logger });
      ({ member } = running);
      return running;
    },
    preloadApiServer: (workers) => ({
      workers: Number(workers),
      discard: () => undefined,
      supervise: (parent) => {
        const supervised = { parent, logger, observer, member: member as Member };
        return workers === '1'
          ? superviseApiServer(placed, supervised)
          : superviseDispatcher(placed, supervised, Number(workers));
      },
    }),
    runDrill: async ({ settings, goal }) => {
      const archive = host.openArchive(requiredArchive(Settings.fromJSON(settings).on(host.files))).withFirstKey();
      return evaluateDrill(restoreInMemory(archive, goal.timeline), goal);
    },
  };
}

async function runSimMember(
  placed: Placed,
  options: MemberOptions,
  { host, logger }: { readonly host: Host; readonly logger: Logger },
) {
  const { site, process, address } = placed;
  const pki = followPki(placed);
  const sideOf = (name: string) => (): TlsSide => ({ cert: pki(`store-${name}.crt`), ca: pki('store-ca.crt') });
  const respond = async () => ({ status: 200, text: await registry.metrics() });
  const network: Network = {
    listen: (...args) => host.network.listen(...args),
    connect: async (to, how) => {
      const connection = await host.network.connect(to, how);
      const server = site.listeners.get(to)?.tls?.();
      const fault = server && site.verifier.shakeHands(sideOf('peer')(), server);
      if (fault === undefined) return connection;
      connection.close();
      throw new NetworkError('TLS', to, fault);
    },
  };
  site.listen(`${address}:2380`, { process, tls: sideOf('server'), respond });
  const [io, registry] = [{ ...(await host.openStorage()), network }, new Registry()];
  const config = { ...options.config, limits: { ...options.config.limits, ...SIM_MEMBER_LIMITS } };
  await prepareDirectory(io.disk, config);
  const opened = await openMember({ ...options, config }, { io, logger, registry, host });
  const { member } = opened;
  opened.addMetrics(() => [
    { name: 'keelson_build_info', help: '', type: 'gauge', labels: { version: VERSION }, value: 1 },
  ]);
  const store = {
    kv: publicClient(member),
    isServing: () => member.isRunning && member.leader !== 0n && !member.isLearner,
  };
  const unlisten = site.listen(`${address}:2379`, { process, tls: sideOf('server'), store, respond });
  const close = (): Promise<void> => {
    unlisten();
    return opened.close();
  };
  return { ...opened, kv: connectLocally(site, placed, opened.kv), close };
}

/** The part of a drill that needs no RocksDB. */
async function restoreInMemory(archive: Archive, timeline: number): Promise<DrillResult> {
  const plan = await planRestore(archive, { type: 'latest' }, timeline);
  const files = await newestFiles(archive, plan.listing.timeline);
  const how = { archive, raiseTo: undefined, dropAuth: true };
  const { point } = await fromAnyBase(plan, async (base) =>
    restoreInto(plan, base, { ...how, backend: await memoryBackend() }),
  );
  return { point, objects: 0, problems: files.size > 0 ? [] : ['the archive lacks the keys'] };
}

/** Returns a logger that writes to the trace, and reports logged errors of programmers. */
export function createSimLogger({ site, process, label }: Placed): Logger {
  const plain = (_: string, value: unknown): unknown =>
    value instanceof Error || typeof value === 'bigint' ? String(value) : value;
  const log = (fields: unknown, message?: string): void => {
    const { err } = fields as { readonly err?: unknown };
    if (process.isOver) return;
    if (isBug(err)) site.world.violations.push(`${label}: ${message}: ${err.stack}`);
    site.note(() => `${label}: ${message} ${JSON.stringify(fields, plain)}`);
  };
  return { debug: () => undefined, info: log, warn: log, error: log, fatal: log };
}

/** Reports whether an error is a programmer's. */
export const isBug = (error: unknown): error is Error =>
  error instanceof Error && /^(?:Type|Reference|Range|Syntax|Assertion)Error$/.test(error.name);
