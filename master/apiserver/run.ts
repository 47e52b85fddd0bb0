import { createPublicKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { formatIp } from '../../apiserver/api/meta/ip.ts';
import type { AuditSettings } from '../../apiserver/audit/audit-log.ts';
import { signingKey, type VerifyingKey, verifyingKey } from '../../apiserver/authn/token-keys.ts';
import type { ServingTls } from '../../apiserver/http/serving-tls.ts';
import { type KeyPair, LEAF_VALIDITY_MS } from '../../apiserver/pki/certificate.ts';
import { ensureFrontProxy, FRONT_PROXY_CLIENT, type FrontProxy } from '../../apiserver/pki/front-proxy.ts';
import { writeKubeconfig } from '../../apiserver/pki/kubeconfig.ts';
import { rootCaOf } from '../../apiserver/pki/root-ca.ts';
import { ensurePki, type Pki, servingCertificate } from '../../apiserver/pki/store.ts';
import { type ApiServer, type ApiServerOptions, startApiServer } from '../../apiserver/server.ts';
import { type TransformerOf, unencrypted } from '../../apiserver/store/encryption/encryption.ts';
import type { Random } from '../../base/random.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ApiServerSettings } from '../../config/apiserver/options.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { workloads } from '../../workloads/workloads.ts';
import { openPastArchive } from '../archive/past.ts';
import { hasWorkloads, workloadsThread } from '../controllers/workloads-thread.ts';
import { warnOfDates } from '../process/certificate-dates.ts';
import type { Logger } from '../process/log.ts';
import { machineClock } from '../process/machine.ts';
import { collectProcessMetrics } from '../process/process-metrics.ts';
import { reread } from '../process/reread.ts';
import { openAudit } from './audit.ts';
import { compareCredentials, credentialsOf } from './compare-credentials.ts';
import { connectOtherStores } from './other-stores.ts';
import { presenceOf } from './presence.ts';
import { servingMemory } from './serving-memory.ts';

export interface RunOptions {
  /** A client for each server of the store, for /healthz and ComponentStatus. */
  readonly storeServers?: readonly (() => KvClient)[];
  /** Defaults to the system clock. */
  readonly clock?: Clock;
  /** The clock by which the store expires leases. Defaults to the system clock. */
  readonly storeClock?: Clock;
  readonly random?: Random;
  /** Defaults to the keys in --cert-dir. */
  readonly keys?: ClusterKeys;
  readonly ownRoutes?: ApiServerOptions['ownRoutes'];
  /** Changes what the audit log records. */
  readonly wrapAudit?: (audit: AuditSettings) => AuditSettings;
  readonly interceptor?: ApiServerOptions['interceptor'];
  /** The archive that history, diff and undelete read. */
  readonly archive?: ArchiveSettings | undefined;
  /** The server shares its process with the caller, so it starts no thread and does not manage the memory. */
  readonly isEmbedded?: boolean;
}

/** The certificates and keys that no flag specifies. */
export interface ClusterKeys {
  readonly pki: Pki;
  /** Called if no flag specifies the proxy's identity. */
  readonly frontProxy: () => FrontProxy | Promise<FrontProxy>;
}

/**
 * Generates the certificates and keys that no flag specifies, and starts an API server once `kv` is available. The
 * caller keeps ownership of `kv`.
 */
export async function runApiServer(
  settings: ApiServerSettings,
  kv: KvClient | Promise<KvClient>,
  logger: Logger,
  {
    storeServers,
    clock = machineClock,
    storeClock = machineClock,
    random = nodeRandom,
    keys: given,
    ownRoutes,
    wrapAudit = (audit) => audit,
    interceptor,
    archive: archived,
    isEmbedded = false,
  }: RunOptions = {},
): Promise<ApiServer> {
  const keys = given ?? (await keysIn(settings.certDir));
  const { pki } = keys;
  if (settings.idle.length > 0)
    logger.warn({ flags: settings.idle }, 'ignoring flags for features that are not implemented');
  const tls = servingTls(settings, pki);
  const first = tls();
  warnOfDates(first.cert, logger, { flag: '--tls-cert-file' });
  const rootCa =
    settings.rootCaPem === undefined
      ? rootCaOf(first.cert, [pki.ca.certificatePem, settings.clientCaPem])
      : { pem: settings.rootCaPem, isFallback: false };
  if (rootCa.isFallback)
    logger.warn(
      {},
      'the CA of the serving certificate is unknown: give --root-ca-file, or Pods trust only this server',
    );
  const encryption = encryptionOf(settings, logger);
  const signing = settings.serviceAccountSigningKey ?? pki.serviceAccountKeyPem;
  const verifying = verifyingKeys(settings, signing);
  const audit = settings.audit === undefined ? {} : { audit: wrapAudit(await openAudit(settings.audit, logger)) };
  const archive = archived && openPastArchive(archived);
  // Tests that advance the clock rely on a Job's documented second.
  const simulated = isEmbedded ? { ...settings, entryPointMs: 1_000 } : settings;
  const extension = hasWorkloads(settings) ? workloads(simulated) : undefined;
  const memory = isEmbedded ? undefined : servingMemory(logger);
  const others =
    isEmbedded && settings.overrides.stores.length === 0 ? undefined : connectOtherStores(settings, await kv, logger);
  const server = await startApiServer({
    archive,
    // A cluster inside a test stays idle between the test's requests.
    revisionSampleMs: isEmbedded ? undefined : 1_000,
    ...audit,
    ...(ownRoutes === undefined ? {} : { ownRoutes }),
    interceptor,
    clock,
    storeClock,
    random,
    identity: `${hostname()}-${process.pid}`,
    kv: await kv,
    otherStores: others?.stores ?? [],
    ...(storeServers === undefined ? {} : { storeServers }),
    storePrefix: settings.storePrefix,
    transformerOf: encryption.transformerOf,
    bindAddress: settings.bindAddress,
    port: settings.port,
    tls: first,
    presence: (port) => presenceOf(settings, port),
    collectProcess: (metrics) => {
      collectProcessMetrics(metrics);
      memory?.exportTo(metrics);
    },
    compactionIntervalMs: settings.compactionIntervalMs,
    ...(trustsOwnCa(settings, pki) ? { signingCa: pki.ca } : {}),
    rootCaPem: rootCa.pem,
    isRootCaFallback: rootCa.isFallback,
    anonymous: settings.authentication.anonymous,
    bootstrapTokens: settings.authentication.bootstrapTokens,
    remoteIdentity: settings.authentication.remoteIdentity,
    ...(settings.tokenFile === undefined ? {} : { tokenFile: settings.tokenFile }),
    serviceAccounts: {
      signing: keyOf(signing, signingKey, '--service-account-signing-key-file'),
      verifying,
      issuers: settings.issuers,
      apiAudiences: settings.apiAudiences,
      maxTokenSeconds: settings.maxTokenSeconds,
      extendsTokens: settings.extendsTokens,
      ...(settings.jwksUri === undefined ? {} : { jwksUri: settings.jwksUri }),
    },
    authorizationModes: settings.authorizationModes,
    admission: settings.admission,
    serviceNetwork: settings.serviceNetwork,
    endpoint: settings.endpoint,
    runtimeConfig: settings.runtimeConfig,
    allowPrivileged: settings.allowPrivileged,
    identityHeaders: settings.frontProxy.identityHeaders,
    maxReads: settings.maxReads,
    maxWrites: settings.maxWrites,
    priorityAndFairness: settings.priorityAndFairness,
    controllers: settings.controllers,
    ...(extension && { extension }),
    ...(memory && { thread: workloadsThread(settings, memory.usage), memoryPressure: memory.pressure }),
    kubelets: settings.kubelets,
    tuning: settings.tuning,
    ...(await frontProxyOf(settings, keys)),
    logger,
  }).catch(async (error: unknown) => {
    await others?.close();
    throw error;
  });
  await announce(settings, pki, server, logger);
  const stop = reread(tls, (changed) => server.useTls(changed), { logger, what: 'serving certificate and client CA' });
  // Servers that are given their keys share them by construction.
  const stopComparing =
    given === undefined
      ? compareCredentials(await kv, {
          storePrefix: settings.storePrefix,
          own: () => credentialsOf(`${hostname()} (${server.url})`, { clientCaPem: tls().clientCa, verifying }),
          logger,
        })
      : undefined;
  const stopAuthorizers =
    settings.rereadAuthorization === undefined
      ? undefined
      : reread(settings.rereadAuthorization, server.useAuthorizers, { logger, what: 'the authorizers' });
  const { rereadIssuers } = settings.authentication;
  const useIssuers = (jwt: Parameters<typeof server.useIssuers>[0]): void => void server.useIssuers(jwt);
  const stopIssuers =
    rereadIssuers === undefined
      ? undefined
      : reread(rereadIssuers, useIssuers, { logger, what: 'the issuers of --authentication-config' });
  return {
    ...server,
    close: () => {
      stop();
      stopComparing?.();
      stopIssuers?.();
      stopAuthorizers?.();
      encryption.stop();
      archive?.close();
      return server.close().finally(() => others?.close());
    },
  };
}

/** Reports whether client certificates that this server's own CA signs are accepted. */
const trustsOwnCa = ({ clientCaPem }: ApiServerSettings, { ca }: Pki): boolean =>
  clientCaPem === undefined || clientCaPem.includes(ca.certificatePem.trim());

/** Loads the keys in a directory, generating those that are missing. */
export async function keysIn(certDir: string): Promise<ClusterKeys> {
  await mkdir(certDir, { recursive: true, mode: 0o700 });
  return {
    pki: await ensurePki(join(certDir, 'pki')),
    frontProxy: () => ensureFrontProxy(join(certDir, 'front-proxy')),
  };
}

/**
 * Returns the front proxy settings. By default no proxy in front of this server is trusted, and aggregated API servers
 * trust this server through a generated CA.
 */
async function frontProxyOf(
  { frontProxy: { requestHeaders, proxyClient } }: ApiServerSettings,
  keys: ClusterKeys,
): Promise<Pick<Parameters<typeof startApiServer>[0], 'proxyClient' | 'requestHeaders' | 'trustsFrontProxies'>> {
  const identityOf = ({ certificatePem: cert, keyPem: key }: KeyPair) => ({ cert, key });
  const given = proxyClient && { proxyClient: () => identityOf(proxyClient) };
  if (requestHeaders !== undefined) return { ...given, requestHeaders, trustsFrontProxies: true };
  if (given !== undefined) return given;
  const { caPem, client } = await keys.frontProxy();
  return {
    proxyClient: () => identityOf(client()),
    requestHeaders: {
      clientCaPem: caPem,
      allowedNames: [FRONT_PROXY_CLIENT],
      usernameHeaders: ['X-Remote-User'],
      uidHeaders: ['X-Remote-Uid'],
      groupHeaders: ['X-Remote-Group'],
      extraHeaderPrefixes: ['X-Remote-Extra-'],
    },
  };
}

/** Returns the encryption settings, which follow the file if automatic reloading is enabled. */
function encryptionOf(
  { encryption }: ApiServerSettings,
  logger: Logger,
): { readonly transformerOf: TransformerOf; readonly stop: () => void } {
  if (encryption === undefined) return { transformerOf: unencrypted, stop: () => undefined };
  let { transformerOf } = encryption.read();
  const use = (changed: { readonly transformerOf: TransformerOf }): void => {
    transformerOf = changed.transformerOf;
  };
  const stop = encryption.isReloaded
    ? reread(encryption.read, use, { logger, what: 'keys of the encryption in the store' })
    : () => undefined;
  return { transformerOf: (resource) => transformerOf(resource), stop };
}

/**
 * Returns a reader of the current serving certificate: the flags' files, the files in --cert-dir, or a generated
 * certificate that is renewed before it expires.
 */
function servingTls(settings: ApiServerSettings, pki: Pki): () => ServingTls & { readonly clientCa: string } {
  let made: { readonly pair: KeyPair; readonly renewAtMs: number } | undefined;
  const own = (): KeyPair => {
    if (made === undefined || Date.now() > made.renewAtMs) {
      const pair = servingCertificate(pki, servingHosts(settings));
      made = { pair, renewAtMs: Date.now() + 0.9 * LEAF_VALIDITY_MS };
    }
    return made.pair;
  };
  return () => {
    const { serving, clientCaPem, named } = settings.rereadCertificates();
    const { certificatePem: cert, keyPem: key } = serving ?? servingFromCertDir(settings) ?? own();
    const { tlsVersion: minVersion, ciphers } = settings;
    const clientCa = clientCaPem ?? pki.ca.certificatePem;
    return { cert, key, named, clientCa, minVersion, ...(ciphers === undefined ? {} : { ciphers }) };
  };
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

/** Test environments of kube-apiserver put apiserver.crt and apiserver.key into --cert-dir. */
function servingFromCertDir({ certDir }: ApiServerSettings): KeyPair | undefined {
  const files = ['apiserver.crt', 'apiserver.key'].map((name) => join(certDir, name));
  if (!files.every((file) => existsSync(file))) return undefined;
  const [certificatePem = '', keyPem = ''] = files.map((file) => readFileSync(file, 'utf8'));
  return Date.parse(new X509Certificate(certificatePem).validTo) > Date.now() ? { certificatePem, keyPem } : undefined;
}

/** Returns the names and addresses of this server, including those of the Service `kubernetes`, which Pods use. */
export function servingHosts({ hosts, bindAddress, serviceNetwork }: ApiServerSettings): readonly string[] {
  const bound = bindAddress === '0.0.0.0' || bindAddress === '::' ? [] : [bindAddress];
  return [...hosts, ...bound, ...serviceNetwork.ranges.map(({ family, first }) => formatIp(family, first + 1n))];
}

/** Returns the keys that verify tokens: those of the flag, and always the signing key's public key. */
function verifyingKeys(settings: ApiServerSettings, signing: string): readonly VerifyingKey[] {
  const flag = '--service-account-key-file';
  const own = keyOf(createPublicKey(signing).export({ type: 'spki', format: 'pem' }).toString(), verifyingKey, flag);
  const given = (settings.serviceAccountKeys ?? []).map((pem) => keyOf(pem, verifyingKey, flag));
  return [own, ...given.filter(({ keyId }) => keyId !== own.keyId)];
}

function keyOf(pem: string, read: (pem: string) => VerifyingKey | undefined, flag: string): VerifyingKey {
  const key = read(pem);
  if (key === undefined)
    throw new UsageError(`${flag}: only RSA keys and EC keys on P-256, P-384 and P-521 sign tokens`);
  return key;
}
