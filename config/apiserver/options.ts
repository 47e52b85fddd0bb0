import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { type PluginFlags, pluginFlagsError } from '../../apiserver/admission/build.ts';
import { ConfigurationError } from '../../apiserver/admission/configuration/error.ts';
import { readAdmissionConfiguration } from '../../apiserver/admission/configuration/read.ts';
import { ADMISSION } from '../../apiserver/admission/plugins.ts';
import type { AdmissionSettings } from '../../apiserver/admission/services.ts';
import { parsePortRange } from '../../apiserver/allocation/port-range.ts';
import { parseServiceRanges, type ServiceNetwork } from '../../apiserver/allocation/service-network.ts';
import { parseIp } from '../../apiserver/api/meta/ip.ts';
import { endpointIp } from '../../apiserver/api/meta/ip-rules.ts';
import { parseRuntimeConfig, type RuntimeConfig } from '../../apiserver/api/runtime-config.ts';
import { TokenFileError, tokenFileAuthenticator } from '../../apiserver/authn/token-file.ts';
import type { Tuning } from '../../apiserver/composition/options.ts';
import { API_CONTROLLERS } from '../../apiserver/controller-runner/names.ts';
import type { Deference } from '../../apiserver/controllers/kube-apiservers.ts';
import type { KubeletAccess } from '../../apiserver/handlers/resource-call.ts';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import type { ClientTls } from '../../etcd-client/channel.ts';
import { cipherOf, TLS13_CIPHERS } from '../../io/node/tls/cipher-suites.ts';
import type { KeyPair } from '../../pki/certificate.ts';
import { certificatesOf, checkKeyPair, privateKeyOf, publicKeysOf } from '../../pki/pem.ts';
import type { AddonSettings } from '../../workloads/addons/settings.ts';
import type { ControllerSettings } from '../../workloads/controller-settings.ts';
import { WORKLOAD_CONTROLLERS, WORKLOADS } from '../../workloads/names.ts';
import type { NodeSettings } from '../../workloads/node-settings.ts';
import { readSimulationFile } from '../../workloads/nodes/simulation-file.ts';
import { asUsageErrors, readBytes, readClientTls, readPem, readText } from '../files.ts';
import { type LogLevel, logLevelOf } from '../log-level.ts';
import { rowOf } from '../setting.ts';
import type { SettingName, Settings } from '../settings.ts';
import { suggestion } from '../suggest.ts';
import { APISERVER_SETTINGS, type STORE_CONNECTION } from '../table/apiserver.ts';
import { takesBothHalves } from '../table/modes.ts';
import { invalidValue, UsageError } from '../usage-error.ts';
import type { Flags } from '../values.ts';
import { addonSettings } from './addon-options.ts';
import { type AuditOptions, auditOptions } from './audit-options.ts';
import { type AuthenticationSettings, authenticationSettings } from './authentication-options.ts';
import { authorizationModes } from './authorization-options.ts';
import { controllerSettings } from './controller-options.ts';
import { type EncryptionSettings, encryptionSettings } from './encryption-options.ts';
import { type FrontProxySettings, frontProxySettings, proxyClientOf, trustedProxies } from './front-proxy-options.ts';
import { readFeatures } from './kube-gates.ts';
import { nodeSettings } from './node-options.ts';
import { readStaticManifests } from './static-manifests.ts';
import { type StoreOverrides, storeOverrides } from './store-overrides.ts';
import { namedCertificates, tuningOf } from './tuning-options.ts';

/** The validated settings of an API server. All files have been read; nothing has been written yet. */
export interface ApiServerSettings {
  readonly bindAddress: string;
  readonly port: number;
  /** The absolute directory in which certificates and keys that no flag names are created. */
  readonly certDir: string;
  /** Path of the administrator's kubeconfig; undefined if none is written. */
  readonly adminKubeconfig: string | undefined;
  /** Additional names and addresses for the generated serving certificate. */
  readonly hosts: readonly string[];
  readonly serving?: KeyPair;
  readonly clientCaPem?: string;
  /** Read together with `clientCaPem`, so that no reload lets the two overlap. */
  readonly proxyCaPem?: string | undefined;
  readonly rootCaPem?: string;
  readonly named: ReturnType<typeof namedCertificates>;
  /** Reads the files of these again. Errors: UsageError. */
  readonly rereadCertificates: () => Pick<ApiServerSettings, 'serving' | 'clientCaPem' | 'proxyCaPem' | 'named'>;
  readonly tlsVersion: 'TLSv1.2' | 'TLSv1.3';
  /** Cipher suites, by their OpenSSL names. */
  readonly ciphers?: string;
  /** The interval between compactions. 0 disables them. */
  readonly compactionIntervalMs: number;
  readonly tokenFile?: { readonly path: string; readonly csv: string };
  readonly authentication: AuthenticationSettings;
  readonly serviceAccountKeys?: readonly string[];
  readonly serviceAccountSigningKey?: string;
  readonly issuers: readonly string[];
  readonly jwksUri?: string;
  readonly maxTokenSeconds: number;
  readonly extendsTokens: boolean;
  readonly apiAudiences: readonly string[];
  readonly authorizationModes: ReturnType<typeof authorizationModes>;
  /** Reads --authorization-config again; absent without that flag. Errors: UsageError. */
  readonly rereadAuthorization?: () => ReturnType<typeof authorizationModes>;
  /** Returns the present text of the file that a flag names. Errors: UsageError. */
  readonly configText: (flag: 'authentication-config' | 'authorization-config') => string;
  readonly runtimeConfig: RuntimeConfig;
  readonly allowPrivileged: boolean;
  readonly admission: PluginFlags & { readonly settings: AdmissionSettings };
  readonly serviceNetwork: ServiceNetwork;
  readonly endpoint: { readonly address: string | undefined; readonly isKept: boolean };
  readonly deference: Deference | undefined;
  readonly maxReads: number;
  readonly maxWrites: number;
  readonly priorityAndFairness: boolean;
  readonly controllers: readonly string[];
  readonly controllerSettings: ControllerSettings;
  readonly nodes: NodeSettings;
  readonly addons: AddonSettings | undefined;
  readonly simulatedNodes: number;
  readonly simulationFile: string | undefined;
  readonly frontProxy: FrontProxySettings;
  /** Reads the files of `frontProxy.proxyClient` again. Errors: UsageError. */
  readonly rereadProxyClient: () => KeyPair | undefined;
  readonly storePrefix: string;
  /** Whether the store is the member that the same command runs. */
  readonly hasOwnMember: boolean;
  readonly overrides: StoreOverrides;
  /** Reads the certificates for connections to stores. Errors: UsageError. */
  readonly rereadStoreTls: () => ClientTls;
  /** Absent if the store is not encrypted. */
  readonly encryption?: EncryptionSettings;
  /** Absent if auditing is disabled. */
  readonly audit?: AuditOptions;
  readonly logLevel: LogLevel;
  /** The credentials for kubelets, as PEM text. */
  readonly kubelets: KubeletAccess;
  /** Reads their files again. Errors: UsageError. */
  readonly rereadKubelets: () => KubeletAccess;
  readonly tuning: Tuning;
  /** Flags that were given and have no effect, for a line in the log. */
  readonly idle: readonly string[];
}

/** How to reach the store. */
export interface StoreSettings {
  readonly endpoints: readonly string[];
  readonly tls?: ClientTls;
  readonly prefersFirst?: boolean;
}

/** The controllers that --controllers can switch on and off. */
export const SWITCHABLE_CONTROLLERS: readonly string[] = [...API_CONTROLLERS, ...WORKLOAD_CONTROLLERS];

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

/** Reads the settings of the store connection. Errors: UsageError. */
export function storeSettings(settings: Flags<typeof STORE_CONNECTION>): StoreSettings {
  if (!settings.has('etcd-servers')) throw new UsageError('--etcd-servers must be specified', 'etcd-servers');
  const endpoints = settings.get('etcd-servers');
  const tls = storeTls(settings);
  return {
    endpoints,
    ...(settings.get('etcd-prefer-first') && { prefersFirst: true }),
    ...(Object.keys(tls).length === 0 ? {} : { tls }),
  };
}

function storeTls(settings: Flags<typeof STORE_CONNECTION>): ClientTls {
  if (settings.has('etcd-certfile') !== settings.has('etcd-keyfile'))
    throw new UsageError('--etcd-certfile and --etcd-keyfile must be specified together', 'etcd-certfile');
  return readClientTls(settings, { ca: 'etcd-cafile', cert: 'etcd-certfile', key: 'etcd-keyfile' });
}

function bindAddress(settings: Settings): string {
  const address = settings.get('bind-address');
  if (isIP(address) === 0) throw invalidValue('bind-address', address, 'must be an IP address');
  return address;
}

const HOST_NAME = /^(?=.{1,253}$)(?![\d.]+$)(?:\*\.)?(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?(?:\.(?!$)|$))+$/i;

function certificateHosts(settings: Settings): readonly string[] {
  const names = settings.get('tls-san');
  const wrong = names.find((name) => !HOST_NAME.test(name) && parseIp(name)?.hasLeadingZeros !== false);
  if (wrong !== undefined) throw invalidValue('tls-san', wrong, 'must be a host name or an IP address, without a port');
  if (names.length > 0 && settings.get('tls-cert-file') !== '')
    throw new UsageError(
      '--tls-san applies to a generated certificate, and cannot be combined with --tls-cert-file',
      'tls-san',
    );
  return [settings.get('advertise-address'), settings.get('external-hostname'), ...names].filter((host) => host !== '');
}

function serviceNetwork(settings: Settings): ServiceNetwork {
  const cidrs = settings.get('service-cluster-ip-range');
  const ports = settings.get('service-node-port-range');
  const ranges = parseServiceRanges(cidrs);
  if (typeof ranges === 'string') throw invalidValue('service-cluster-ip-range', cidrs, ranges);
  const nodePorts = parsePortRange(ports);
  if (nodePorts === undefined || nodePorts.first === 0)
    throw invalidValue('service-node-port-range', ports, 'must be like 30000-32767');
  return { ranges, nodePorts };
}

const RECONCILERS = ['lease', 'master-count', 'none'];

function deference(settings: Settings): Deference | undefined {
  if (settings.mode !== 'apiserver') return undefined;
  if (settings.has('beside-kube-apiserver')) return settings.get('beside-kube-apiserver') ? 'always' : undefined;
  return settings.has('tls-cert-file') && settings.has('client-ca-file') ? 'while-running' : 'if-found';
}

function endpoint(settings: Settings): ApiServerSettings['endpoint'] {
  const type = settings.get('endpoint-reconciler-type');
  if (!RECONCILERS.includes(type))
    throw new UsageError(
      `--endpoint-reconciler-type must be one of ${RECONCILERS.join(', ')}, not "${type}"`,
      'endpoint-reconciler-type',
    );
  const given = settings.get('advertise-address') || bindAddress(settings);
  return { address: isReachable(given) ? given : ownAddress(given), isKept: type !== 'none' };
}

/** Pods cannot reach a loopback or wildcard address. */
const isReachable = (address: string): boolean =>
  parseIp(address)?.hasLeadingZeros === false && endpointIp('', address).length === 0;

/** Returns this machine's first externally reachable address, preferring the IP family of `like`. */
function ownAddress(like: string): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const found = all.filter(({ internal, address }) => !internal && isReachable(address));
  const family = like.includes(':') ? 'IPv6' : 'IPv4';
  return (found.find((address) => address.family === family) ?? found[0])?.address;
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

function serving(settings: Settings): { readonly serving?: KeyPair } {
  const certificate = settings.get('tls-cert-file');
  const key = settings.get('tls-private-key-file');
  if (certificate === '' && key === '') return {};
  if (certificate === '' || key === '')
    throw new UsageError('--tls-cert-file and --tls-private-key-file must be specified together', 'tls-cert-file');
  const pair = {
    certificatePem: certificatesOf(readPem(certificate, '--tls-cert-file'), certificate, '--tls-cert-file'),
    keyPem: privateKeyOf(readPem(key, '--tls-private-key-file'), key, '--tls-private-key-file'),
  };
  checkKeyPair(pair, '--tls-cert-file and --tls-private-key-file');
  return { serving: pair };
}

/** Source: k8s.io/component-base/cli/flag/ciphersuites_flag.go. Versions before 1.2 are not supported. */
function tlsVersions(settings: Settings): Pick<ApiServerSettings, 'tlsVersion' | 'ciphers'> {
  const given = settings.get('tls-min-version');
  const version = takesBothHalves(settings.mode) ? given.replace(/^TLS1\./, 'VersionTLS1') : given;
  if (!['VersionTLS10', 'VersionTLS11', 'VersionTLS12', 'VersionTLS13'].includes(version))
    throw new UsageError(`--tls-min-version: unknown tls version "${version}"`, 'tls-min-version');
  const ciphers = settings.get('tls-cipher-suites').map((name) => {
    const found = cipherOf(name);
    if ('fault' in found) throw new UsageError(`--tls-cipher-suites: ${found.fault}`, 'tls-cipher-suites');
    return found.cipher;
  });
  return {
    tlsVersion: version === 'VersionTLS13' ? 'TLSv1.3' : 'TLSv1.2',
    ...(ciphers.length === 0 ? {} : { ciphers: [...new Set([...TLS13_CIPHERS, ...ciphers])].join(':') }),
  };
}

function pemFile<Name extends string>(
  settings: Settings,
  flag: SettingName<string>,
  name: Name,
  check: (text: string, path: string, flag: string) => string,
): { readonly [K in Name]?: string } {
  const path = settings.get(flag);
  if (path === '') return {};
  return { [name]: check(readPem(path, `--${flag}`), path, `--${flag}`) } as { readonly [K in Name]?: string };
}

function kubelets(settings: Settings): ApiServerSettings['kubelets'] {
  if (settings.has('kubelet-client-certificate') !== settings.has('kubelet-client-key'))
    throw new UsageError(
      '--kubelet-client-certificate and --kubelet-client-key must be specified together',
      'kubelet-client-certificate',
    );
  const access = {
    ...pemFile(settings, 'kubelet-client-certificate', 'cert', certificatesOf),
    ...pemFile(settings, 'kubelet-client-key', 'key', privateKeyOf),
    ...pemFile(settings, 'kubelet-certificate-authority', 'ca', certificatesOf),
    addressTypes: settings.get('kubelet-preferred-address-types'),
  };
  const { cert: certificatePem, key: keyPem } = access;
  if (certificatePem !== undefined && keyPem !== undefined)
    checkKeyPair({ certificatePem, keyPem }, '--kubelet-client-certificate and --kubelet-client-key');
  return access;
}

function tokenFile(settings: Settings): Pick<ApiServerSettings, 'tokenFile'> {
  const path = settings.get('token-auth-file');
  if (path === '') return {};
  const csv = readText(path, '--token-auth-file');
  try {
    tokenFileAuthenticator(csv, path);
  } catch (error) {
    if (error instanceof TokenFileError) throw new UsageError(`--token-auth-file: ${error.message}`, 'token-auth-file');
    throw error;
  }
  return { tokenFile: { path, csv } };
}

function serviceAccountKeys(settings: Settings): Pick<ApiServerSettings, 'serviceAccountKeys'> {
  const paths = settings.get('service-account-key-file');
  if (paths.length === 0) return {};
  const flag = '--service-account-key-file';
  return { serviceAccountKeys: paths.flatMap((path) => publicKeysOf(readPem(path, flag), path, flag)) };
}

function issuer(
  settings: Settings,
): Pick<ApiServerSettings, 'issuers' | 'jwksUri' | 'maxTokenSeconds' | 'extendsTokens' | 'apiAudiences'> {
  const issuers = settings.get('service-account-issuer');
  for (const name of issuers) {
    if (name.includes(':') && !URL.canParse(name))
      throw invalidValue('service-account-issuer', name, "contains a ':' but is not a URL");
  }
  const jwksUri = settings.get('service-account-jwks-uri');
  const maxTokenSeconds = settings.get('service-account-max-token-expiration') / 1000;
  if (maxTokenSeconds !== 0 && maxTokenSeconds < 3600) {
    throw new UsageError(
      '--service-account-max-token-expiration must be at least 1h',
      'service-account-max-token-expiration',
    );
  }
  const audiences = settings.get('api-audiences');
  return {
    issuers,
    ...(jwksUri === '' ? {} : { jwksUri }),
    maxTokenSeconds,
    extendsTokens: settings.get('service-account-extend-token-expiration'),
    apiAudiences: audiences.length === 0 ? issuers : audiences,
  };
}

function admission(settings: Settings): ApiServerSettings['admission'] {
  const disable = settings.get('disable-admission-plugins');
  const implied = settings.mode === 'master' && !disable.includes('NodeRestriction') ? ['NodeRestriction'] : [];
  const enable = [...new Set([...implied, ...settings.get('enable-admission-plugins')])];
  const { plugins, manifests } = pluginConfigurations(settings);
  const wrong = pluginFlagsError({ enable, disable }, plugins);
  if (wrong !== undefined) throw pluginError(wrong, { enable, disable });
  const shared = {
    notReadyTolerationSeconds: settings.get('default-not-ready-toleration-seconds'),
    unreachableTolerationSeconds: settings.get('default-unreachable-toleration-seconds'),
    plugins,
    ...(manifests && { manifests }),
  };
  return { enable, disable, settings: shared };
}

/** Adds a suggestion to the problem if a plugin is unknown. */
function pluginError(problem: string, { enable, disable }: PluginFlags): UsageError {
  const known = ADMISSION.map(({ name }) => name);
  const unknown = [...enable, ...disable].find((name) => !known.includes(name));
  const setting = unknown === undefined || enable.includes(unknown) ? 'enable' : 'disable';
  const message = `--${problem}${unknown === undefined ? '' : suggestion(unknown, known)}`;
  return new UsageError(message, { setting: `${setting}-admission-plugins`, item: unknown });
}

function pluginConfigurations(
  settings: Settings,
): Required<Pick<AdmissionSettings, 'plugins'>> & Pick<AdmissionSettings, 'manifests'> {
  const flag = 'admission-control-config-file';
  const path = settings.get(flag);
  if (path === '') return { plugins: {} };
  try {
    const plugins = readAdmissionConfiguration(path, (file, form) =>
      (form === 'pem' ? readPem : readText)(file, `--${flag}`),
    );
    return { plugins, manifests: readStaticManifests(plugins, readFeatures(settings)) };
  } catch (error) {
    if (error instanceof ConfigurationError)
      throw new UsageError(`--${flag}: ${error.message}`, { setting: flag, cause: error });
    throw error;
  }
}

/**
 * Returns the enabled controllers. `*` selects the defaults, as in kube-controller-manager; `workloads` selects all
 * controllers that workloads need.
 */
function controllers(settings: Settings): readonly string[] {
  const names = settings.get('controllers');
  const known = [WORKLOADS, ...SWITCHABLE_CONTROLLERS];
  for (const name of names) {
    const plain = name.replace(/^-/, '');
    if (!['*', ...known].includes(plain) || name === '-*')
      throw new UsageError(`--controllers: "${name}" is not known${suggestion(plain, known)}`, {
        setting: 'controllers',
        item: name,
      });
  }
  const all = (name: string): string => (API_CONTROLLERS.some((known) => known === name) ? '*' : WORKLOADS);
  return SWITCHABLE_CONTROLLERS.filter((name) => {
    if (names.includes(name)) return true;
    return names.includes(all(name)) && !names.includes(`-${name}`) && !names.includes(`-${all(name)}`);
  });
}

/** Returns --etcd-prefix without slashes at its end. Errors: UsageError. */
export function storePrefix(prefix: string): string {
  if (/^\/[\x21-\x7e]*$/.test(prefix) && prefix !== '/') return prefix.replace(/\/+$/, '');
  throw invalidValue('etcd-prefix', prefix, 'must begin with / and contain no whitespace');
}
