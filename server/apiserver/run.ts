import { hostname } from 'node:os';
import type { AuditSettings } from '../../apiserver/audit/audit-log.ts';
import { type ApiServer, type ApiServerOptions, startApiServer } from '../../apiserver/server.ts';
import { nodeKms } from '../../apiserver/store/encryption/kms.ts';
import type { Random } from '../../base/random.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { openPastArchive } from '../../history/archive/spans.ts';
import { historyOf } from '../../history/in-store/serve.ts';
import type { Clock } from '../../io/interfaces.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { writeKubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import type { Pki } from '../../pki/store.ts';
import type { ForkSettings } from '../../workloads/nodes/fork.ts';
import { Components } from '../components.ts';
import type { Logger } from '../process/log.ts';
import { machineClock } from '../process/machine.ts';
import { type AuditWriter, openAudit } from './audit.ts';
import { compareCredentials, credentialsOf } from './compare-credentials.ts';
import { type ClusterKeys, keysIn, loadCredentials } from './credentials.ts';
import { followEncryption, type KmsSupervisor, type SeedSharing } from './encryption.ts';
import { followFiles } from './follow-files.ts';
import { hostEmbedded, hostInOwnProcess, type Supervision } from './hosting.ts';
import { connectOtherStores } from './other-stores.ts';
import { presenceOf } from './presence.ts';

export interface RunOptions extends Supervision {
  /** A client for each server of the store, for /healthz and ComponentStatus. */
  readonly storeServers?: readonly (() => KvClient)[];
  /** Defaults to the system clock. */
  readonly clock?: Clock;
  /** The clock by which the store expires leases. Defaults to the system clock. */
  readonly storeClock?: Clock;
  readonly random?: Random;
  /** Defaults to the keys in --cert-dir. */
  readonly keys?: ClusterKeys;
  readonly kms?: KmsSupervisor;
  readonly ownRoutes?: ApiServerOptions['ownRoutes'];
  readonly listMasters?: ApiServerOptions['listMasters'];
  readonly silentServers?: ApiServerOptions['silentServers'];
  readonly readinessHeaders?: ApiServerOptions['readinessHeaders'];
  readonly guarded?: ApiServerOptions['guarded'];
  readonly worker?: (ApiServerOptions['worker'] & AuditWriter & SeedSharing) | undefined;
  readonly takePort?: ApiServerOptions['takePort'];
  /** Changes what the audit log records. */
  readonly wrapAudit?: (audit: AuditSettings) => AuditSettings;
  readonly interceptor?: ApiServerOptions['interceptor'];
  readonly staysPaused?: ApiServerOptions['staysPaused'];
  readonly isTrial?: ApiServerOptions['isTrial'];
  /** The archive that history, diff and undelete read. */
  readonly archive?: ArchiveSettings | undefined;
  /** The server shares its process with the caller, so it starts no process and does not manage the memory. */
  readonly isEmbedded?: boolean;
  /** Makes an embedded server a fork. */
  readonly fork?: ForkSettings | undefined;
}

/**
 * Generates the certificates and keys that no flag specifies, and starts an API server once `kv` is available. The
 * caller keeps ownership of `kv`.
 */
export async function runApiServer(
  settings: ApiServerSettings,
  kv: KvClient | Promise<KvClient>,
  logger: Logger,
  options: RunOptions = {},
): Promise<ApiServer> {
  const { wrapAudit = (audit) => audit } = options;
  const keys = options.keys ?? (await keysIn(settings.certDir));
  if (settings.idle.length > 0)
    logger.warn({ flags: settings.idle }, 'ignoring flags for features that are not implemented');
  const credentials = await loadCredentials(settings, keys, logger);
  const audit = settings.audit && wrapAudit(await openAudit(settings.audit, logger, options.worker));
  const hosting = options.isEmbedded ? hostEmbedded(settings, options.fork) : hostInOwnProcess(settings, options);
  const store = await kv;
  const components = new Components();
  try {
    const others = hosting.usesOtherStores ? connectOtherStores(settings, store, logger) : undefined;
    components.defer(() => others?.close());
    const encryption =
      settings.encryption &&
      followEncryption(settings.encryption, {
        ...nodeKms,
        clock: machineClock,
        logger,
        supervisor: options.kms,
        workers: options.worker,
      });
    components.defer(() => encryption?.stop());
    const archive = options.archive && openPastArchive(options.archive);
    components.defer(() => archive?.close());
    const opened = {
      kv: store,
      otherStores: others?.stores ?? [],
      ...encryption?.options,
      history: historyOf(archive),
      logger,
      ...(audit && { audit }),
    };
    const server = await startApiServer({
      ...plainOptions(settings, options),
      ...credentials.options,
      ...hosting.options,
      ...opened,
    });
    components.defer(server.close);
    await announce(settings, keys.pki, server, logger);
    components.add(() => followFiles(server, { settings, credentials, logger }));
    // Servers that are given their keys share them by construction.
    if (options.keys === undefined) {
      const { readTls, verifying } = credentials;
      const own = () => credentialsOf(`${hostname()} (${server.url})`, { clientCaPem: readTls().clientCa, verifying });
      components.add(() => compareCredentials(store, { storePrefix: settings.storePrefix, own, logger }));
    }
    const ready = encryption?.ready.then(() => server.ready) ?? server.ready;
    ready.catch(() => undefined); // reported to callers that wait for it
    return { ...server, ready, close: () => components.stop() };
  } catch (error) {
    await components.stop();
    throw error;
  }
}

/** Returns the server's options for which nothing has to be read or opened. */
export function plainOptions(settings: ApiServerSettings, options: RunOptions) {
  const { clock = machineClock, storeClock = machineClock, random = nodeRandom, ownRoutes, storeServers } = options;
  return {
    clock,
    storeClock,
    random,
    ...(ownRoutes && { ownRoutes }),
    ...(storeServers && { storeServers }),
    interceptor: options.interceptor,
    staysPaused: options.staysPaused,
    isTrial: options.isTrial,
    listMasters: options.listMasters,
    silentServers: options.silentServers,
    readinessHeaders: options.readinessHeaders,
    identity: `${hostname()}-${process.pid}`,
    hostname: hostname(),
    storePrefix: settings.storePrefix,
    bindAddress: settings.bindAddress,
    port: settings.port,
    guarded: options.guarded,
    worker: options.worker,
    takePort: options.takePort,
    presence: (port) => presenceOf(settings, port),
    compactionIntervalMs: settings.compactionIntervalMs,
    anonymous: settings.authentication.anonymous,
    bootstrapTokens: settings.authentication.bootstrapTokens,
    remoteIdentity: settings.authentication.remoteIdentity,
    ...(settings.tokenFile === undefined ? {} : { tokenFile: settings.tokenFile }),
    authorizationModes: settings.authorizationModes,
    admission: settings.admission,
    serviceNetwork: settings.serviceNetwork,
    endpoint: settings.endpoint,
    deference: settings.deference,
    runtimeConfig: settings.runtimeConfig,
    allowPrivileged: settings.allowPrivileged,
    identityHeaders: settings.frontProxy.identityHeaders,
    maxReads: settings.maxReads,
    maxWrites: settings.maxWrites,
    priorityAndFairness: settings.priorityAndFairness,
    controllers: settings.controllers,
    kubelets: settings.kubelets,
    tuning: settings.tuning,
  } satisfies Partial<ApiServerOptions>;
}

async function announce(settings: ApiServerSettings, pki: Pki, server: ApiServer, logger: Logger): Promise<void> {
  logger.info({ url: server.url }, 'serving the Kubernetes API');
  const usable = settings.serving === undefined && settings.clientCaPem === undefined;
  if (settings.adminKubeconfig === undefined || !usable) return;
  const address = new URL(server.url);
  if (address.hostname === '0.0.0.0' || address.hostname === '[::]') address.hostname = '127.0.0.1';
  await writeKubeconfig(settings.adminKubeconfig, address.origin, pki.ca.certificatePem, pki.admin);
  logger.info({ kubeconfig: settings.adminKubeconfig }, 'wrote a kubeconfig');
}
