import { join } from 'node:path';
import { parseRuntimeConfig, type RuntimeConfig } from '../../apiserver/api/runtime-config.ts';
import type { Deference } from '../../apiserver/controllers/kube-apiservers.ts';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import { certificatesOf, privateKeyOf } from '../../pki/pem.ts';
import { readSimulationFile } from '../../workloads/nodes/simulation-file.ts';
import { asUsageErrors, readBytes, readText } from '../files.ts';
import { logLevelOf } from '../log-level.ts';
import { rowOf } from '../setting.ts';
import type { Settings } from '../settings.ts';
import { APISERVER_SETTINGS } from '../table/apiserver.ts';
import { takesBothHalves } from '../table/modes.ts';
import { UsageError } from '../usage-error.ts';
import { addonSettings } from './addon-options.ts';
import { bindAddress, endpoint, serviceNetwork } from './address-options.ts';
import { admission } from './admission-options.ts';
import { auditOptions } from './audit-options.ts';
import { authenticationSettings } from './authentication-options.ts';
import { authorizationModes } from './authorization-options.ts';
import { controllerSettings } from './controller-options.ts';
import { controllers } from './controller-selection.ts';
import { encryptionSettings } from './encryption-options.ts';
import { frontProxySettings, proxyClientOf, trustedProxies } from './front-proxy-options.ts';
import { nodeSettings } from './node-options.ts';
import type { ApiServerSettings } from './settings.ts';
import { storePrefix, storeTls } from './store-options.ts';
import { storeOverrides } from './store-overrides.ts';
import { certificateHosts, kubelets, pemFile, serving, tlsVersions } from './tls-options.ts';
import { issuer, serviceAccountKeys, tokenFile } from './token-options.ts';
import { namedCertificates, tuningOf } from './tuning-options.ts';

/** Reads and checks the settings of an API server. Errors: UsageError, one line that names the flag. */
export function apiServerSettings(settings: Settings): ApiServerSettings {
  return settings.check(() => readSettings(settings));
}

/**
 * Reads the API server's settings before the store's release is known, which decides on the valid gates.
 * Errors: UsageError if they are valid in no release.
 */
export function readInAnyRelease(settings: Settings): ApiServerSettings {
  for (const release of [settings.get('emulated-version'), ...RELEASES]) {
    try {
      return apiServerSettings(settings.with({ 'emulated-version': release }));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    }
  }
  return apiServerSettings(settings);
}

function readSettings(settings: Settings): ApiServerSettings {
  const certificates = (): Pick<ApiServerSettings, 'serving' | 'clientCaPem' | 'proxyCaPem' | 'named'> =>
    asUsageErrors(() => ({
      ...serving(settings),
      named: namedCertificates(settings),
      ...pemFile(settings, 'client-ca-file', 'clientCaPem', certificatesOf),
      proxyCaPem: trustedProxies(settings)?.clientCaPem,
    }));
  return asUsageErrors(() => ({
    bindAddress: bindAddress(settings),
    port: settings.get('secure-port'),
    certDir: settings.get('cert-dir'),
    adminKubeconfig: adminKubeconfig(settings),
    hosts: certificateHosts(settings),
    ...certificates(),
    rereadCertificates: certificates,
    ...pemFile(settings, 'root-ca-file', 'rootCaPem', certificatesOf),
    ...tlsVersions(settings),
    compactionIntervalMs: settings.get('etcd-compaction-interval'),
    ...tokenFile(settings),
    authentication: authenticationSettings(settings, issuer(settings).issuers),
    ...serviceAccountKeys(settings),
    ...pemFile(settings, 'service-account-signing-key-file', 'serviceAccountSigningKey', privateKeyOf),
    ...issuer(settings),
    authorizationModes: authorizationModes(settings),
    ...(settings.has('authorization-config') ? { rereadAuthorization: () => authorizationModes(settings) } : {}),
    admission: admission(settings),
    serviceNetwork: serviceNetwork(settings),
    endpoint: endpoint(settings),
    deference: deference(settings),
    runtimeConfig: runtimeConfig(settings),
    allowPrivileged: settings.get('allow-privileged'),
    maxReads: settings.get('max-requests-inflight'),
    maxWrites: settings.get('max-mutating-requests-inflight'),
    priorityAndFairness: settings.get('enable-priority-and-fairness'),
    controllers: controllers(settings),
    controllerSettings: controllerSettings(settings),
    nodes: nodeSettings(settings, serviceNetwork(settings).ranges),
    addons: addonSettings(settings, serviceNetwork(settings)),
    simulatedNodes: settings.get('simulated-nodes'),
    simulationFile: simulationFile(settings),
    kubelets: kubelets(settings),
    rereadKubelets: () => asUsageErrors(() => kubelets(settings)),
    frontProxy: frontProxySettings(settings),
    rereadProxyClient: () => asUsageErrors(() => proxyClientOf(settings)),
    storePrefix: storePrefix(settings.get('etcd-prefix')),
    hasOwnMember: takesBothHalves(settings.mode),
    overrides: storeOverrides(settings),
    configText: (flag) => readText(settings.get(flag), flag),
    rereadStoreTls: () => storeTls(settings),
    ...encryptionSettings(settings),
    ...auditOptions(settings),
    logLevel: logLevelOf(settings.get('log-level')),
    tuning: tuningOf(settings),
    idle: settings.names().filter((name) => rowOf(APISERVER_SETTINGS, name)?.ignored),
  }));
}

/** Checks the file of --simulation-file and returns its absolute path. Errors: UsageError. */
function simulationFile(settings: Settings): string | undefined {
  if (!settings.has('simulation-file')) return undefined;
  const path = settings.get('simulation-file');
  const rules = readSimulationFile(readBytes(path, '--simulation-file'));
  if (typeof rules === 'string') throw new UsageError(`--simulation-file: ${path}: ${rules}`, 'simulation-file');
  return path;
}

function deference(settings: Settings): Deference | undefined {
  if (settings.mode !== 'apiserver') return undefined;
  if (settings.has('beside-kube-apiserver')) return settings.get('beside-kube-apiserver') ? 'always' : undefined;
  return settings.has('tls-cert-file') && settings.has('client-ca-file') ? 'while-running' : 'if-found';
}

function runtimeConfig(settings: Settings): RuntimeConfig {
  const config = parseRuntimeConfig(settings.textOf('runtime-config'));
  if (typeof config === 'string') throw new UsageError(`--runtime-config: ${config}`, 'runtime-config');
  return config;
}

function adminKubeconfig(settings: Settings): string | undefined {
  const path = settings.get('admin-kubeconfig');
  if (path === 'none') return undefined;
  return path || join(settings.get('cert-dir'), 'admin.kubeconfig');
}
