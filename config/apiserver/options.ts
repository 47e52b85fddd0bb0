import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { type PluginFlags, pluginFlagsError } from '../../apiserver/admission/build.ts';
import { ConfigurationError } from '../../apiserver/admission/configuration/error.ts';
import { readAdmissionConfiguration } from '../../apiserver/admission/configuration/read.ts';
import type { PluginConfigurations } from '../../apiserver/admission/configuration/settings.ts';
import { ADMISSION } from '../../apiserver/admission/plugins.ts';
import type { AdmissionSettings } from '../../apiserver/admission/services.ts';
import { parsePortRange } from '../../apiserver/allocation/port-range.ts';
import { parseServiceRanges, type ServiceNetwork } from '../../apiserver/allocation/service-network.ts';
import { parseIp } from '../../apiserver/api/meta/ip.ts';
import { endpointIp } from '../../apiserver/api/meta/ip-rules.ts';
import { parseRuntimeConfig, type RuntimeConfig } from '../../apiserver/api/runtime-config.ts';
import { TokenFileError, tokenFileAuthenticator } from '../../apiserver/authn/token-file.ts';
import type { Tuning } from '../../apiserver/composition/options.ts';
import { API_CONTROLLERS, FORMER_NAMES } from '../../apiserver/controllers/names.ts';
import type { KubeletAccess } from '../../apiserver/handlers/resource-call.ts';
import type { KeyPair } from '../../apiserver/pki/certificate.ts';
import { certificatesOf, checkKeyPair, privateKeyOf, publicKeysOf } from '../../apiserver/pki/pem.ts';
import type { ClientTls } from '../../client/channel.ts';
import { cipherOf, TLS13_CIPHERS } from '../../io/node/tls/cipher-suites.ts';
import { WORKLOAD_CONTROLLERS, WORKLOADS } from '../../workloads/names.ts';
import { MAX_NODES } from '../../workloads/nodes/limits.ts';
import { readSimulationFile } from '../../workloads/nodes/simulation-file.ts';
import { asUsageErrors, readBytes, readClientTls, readPem, readText } from '../files.ts';
import { type Flag, FlagReader, type Given } from '../flag.ts';
import { type LogLevel, logLevelOf } from '../log-level.ts';
import { suggestion } from '../suggest.ts';
import { UsageError } from '../usage-error.ts';
import { type AuditOptions, auditOptions } from './audit-options.ts';
import { type AuthenticationSettings, authenticationSettings } from './authentication-options.ts';
import { authorizationModes } from './authorization-options.ts';
import { type EncryptionSettings, encryptionSettings } from './encryption-options.ts';
import { APISERVER_FLAGS, PREFIX_FLAG, STORE_FLAGS } from './flags.ts';
import { type FrontProxySettings, frontProxySettings } from './front-proxy-options.ts';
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
  readonly rootCaPem?: string;
  readonly named: ReturnType<typeof namedCertificates>;
  /** Reads the files of these again. Errors: UsageError. */
  readonly rereadCertificates: () => Pick<ApiServerSettings, 'serving' | 'clientCaPem' | 'named'>;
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
  readonly runtimeConfig: RuntimeConfig;
  readonly allowPrivileged: boolean;
  readonly admission: PluginFlags & { readonly settings: AdmissionSettings };
  readonly serviceNetwork: ServiceNetwork;
  readonly endpoint: { readonly address: string | undefined; readonly isKept: boolean };
  readonly maxReads: number;
  readonly maxWrites: number;
  readonly priorityAndFairness: boolean;
  readonly controllers: readonly string[];
  readonly simulatedNodes: number;
  readonly simulationFile: string | undefined;
  readonly frontProxy: FrontProxySettings;
  readonly storePrefix: string;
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

const ALL_FLAGS: readonly Flag[] = [...APISERVER_FLAGS, ...STORE_FLAGS, PREFIX_FLAG];

/** Reads and checks the settings of an API server. Errors: UsageError, one line that names the flag. */
export function apiServerSettings(given: Given): ApiServerSettings {
  const flags = new FlagReader(ALL_FLAGS, given);
  const certificates = (): Pick<ApiServerSettings, 'serving' | 'clientCaPem' | 'named'> =>
    asUsageErrors(() => ({
      ...serving(flags),
      named: namedCertificates(flags),
      ...pemFile(flags, 'client-ca-file', 'clientCaPem', certificatesOf),
    }));
  return asUsageErrors(() => ({
    bindAddress: bindAddress(flags),
    port: flags.port('secure-port'),
    certDir: flags.directory('cert-dir'),
    adminKubeconfig: adminKubeconfig(flags),
    hosts: ['advertise-address', 'external-hostname'].map((name) => flags.text(name)).filter((host) => host !== ''),
    ...certificates(),
    rereadCertificates: certificates,
    ...pemFile(flags, 'root-ca-file', 'rootCaPem', certificatesOf),
    ...tlsVersions(flags),
    compactionIntervalMs: flags.durationMs('etcd-compaction-interval'),
    ...tokenFile(flags),
    authentication: authenticationSettings(flags, issuer(flags).issuers),
    ...serviceAccountKeys(flags),
    ...pemFile(flags, 'service-account-signing-key-file', 'serviceAccountSigningKey', privateKeyOf),
    ...issuer(flags),
    authorizationModes: authorizationModes(flags),
    ...(flags.has('authorization-config') ? { rereadAuthorization: () => authorizationModes(flags) } : {}),
    admission: admission(flags),
    serviceNetwork: serviceNetwork(flags),
    endpoint: endpoint(flags),
    runtimeConfig: runtimeConfig(flags),
    allowPrivileged: flags.bool('allow-privileged'),
    maxReads: flags.integer('max-requests-inflight', 0),
    maxWrites: flags.integer('max-mutating-requests-inflight', 0),
    priorityAndFairness: flags.bool('enable-priority-and-fairness'),
    controllers: controllers(flags),
    simulatedNodes: flags.integer('simulated-nodes', 0, MAX_NODES),
    simulationFile: simulationFile(flags),
    kubelets: kubelets(flags),
    frontProxy: frontProxySettings(flags),
    storePrefix: storePrefix(flags),
    overrides: storeOverrides(flags),
    rereadStoreTls: () => storeTls(flags),
    ...encryptionSettings(flags),
    ...auditOptions(flags),
    logLevel: logLevelOf(flags.text('log-level')),
    tuning: tuningOf(flags),
    idle: flags.idle(),
  }));
}

/** Checks the file of --simulation-file and returns its absolute path. Errors: UsageError. */
function simulationFile(flags: FlagReader): string | undefined {
  if (!flags.has('simulation-file')) return undefined;
  const path = flags.text('simulation-file');
  const rules = readSimulationFile(readBytes(path, '--simulation-file'));
  if (typeof rules === 'string') throw new UsageError(`--simulation-file: ${path}: ${rules}`);
  return resolve(path);
}

/** Reads the settings of the store connection. Errors: UsageError. */
export function storeSettings(given: Given): StoreSettings {
  const flags = new FlagReader(ALL_FLAGS, given);
  if (!flags.has('etcd-servers')) throw new UsageError('--etcd-servers must be specified');
  const endpoints = flags.urls('etcd-servers');
  const tls = storeTls(flags);
  return {
    endpoints,
    ...(flags.bool('etcd-prefer-first') && { prefersFirst: true }),
    ...(Object.keys(tls).length === 0 ? {} : { tls }),
  };
}

function storeTls(flags: FlagReader): ClientTls {
  if (flags.has('etcd-certfile') !== flags.has('etcd-keyfile'))
    throw new UsageError('--etcd-certfile and --etcd-keyfile must be specified together');
  return readClientTls(flags, { ca: 'etcd-cafile', cert: 'etcd-certfile', key: 'etcd-keyfile' });
}

function bindAddress(flags: FlagReader): string {
  const address = flags.text('bind-address');
  if (isIP(address) === 0) throw new UsageError(`invalid value "${address}" for --bind-address: must be an IP address`);
  return address;
}

function serviceNetwork(flags: FlagReader): ServiceNetwork {
  const [cidrs, ports] = [flags.text('service-cluster-ip-range'), flags.text('service-node-port-range')];
  const ranges = parseServiceRanges(cidrs);
  if (typeof ranges === 'string')
    throw new UsageError(`invalid value "${cidrs}" for --service-cluster-ip-range: ${ranges}`);
  const nodePorts = parsePortRange(ports);
  if (nodePorts === undefined || nodePorts.first === 0)
    throw new UsageError(`invalid value "${ports}" for --service-node-port-range: must be like 30000-32767`);
  return { ranges, nodePorts };
}

const RECONCILERS = ['lease', 'master-count', 'none'];

function endpoint(flags: FlagReader): ApiServerSettings['endpoint'] {
  const type = flags.text('endpoint-reconciler-type');
  if (!RECONCILERS.includes(type))
    throw new UsageError(`--endpoint-reconciler-type must be one of ${RECONCILERS.join(', ')}, not "${type}"`);
  const given = flags.text('advertise-address') || bindAddress(flags);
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

function runtimeConfig(flags: FlagReader): RuntimeConfig {
  const config = parseRuntimeConfig(flags.text('runtime-config'));
  if (typeof config === 'string') throw new UsageError(`--runtime-config: ${config}`);
  return config;
}

function adminKubeconfig(flags: FlagReader): string | undefined {
  const path = flags.text('admin-kubeconfig');
  if (path === 'none') return undefined;
  return resolve(path === '' ? join(flags.text('cert-dir'), 'admin.kubeconfig') : path);
}

function serving(flags: FlagReader): { readonly serving?: KeyPair } {
  const [certificate, key] = [flags.text('tls-cert-file'), flags.text('tls-private-key-file')];
  if (certificate === '' && key === '') return {};
  if (certificate === '' || key === '')
    throw new UsageError('--tls-cert-file and --tls-private-key-file must be specified together');
  const pair = {
    certificatePem: certificatesOf(readPem(certificate, '--tls-cert-file'), certificate, '--tls-cert-file'),
    keyPem: privateKeyOf(readPem(key, '--tls-private-key-file'), key, '--tls-private-key-file'),
  };
  checkKeyPair(pair, '--tls-cert-file and --tls-private-key-file');
  return { serving: pair };
}

/** Source: k8s.io/component-base/cli/flag/ciphersuites_flag.go. Versions before 1.2 are not supported. */
function tlsVersions(flags: FlagReader): Pick<ApiServerSettings, 'tlsVersion' | 'ciphers'> {
  const version = flags.text('tls-min-version');
  if (!['VersionTLS10', 'VersionTLS11', 'VersionTLS12', 'VersionTLS13'].includes(version))
    throw new UsageError(`--tls-min-version: unknown tls version "${version}"`);
  const ciphers = flags.list('tls-cipher-suites').map((name) => {
    const found = cipherOf(name);
    if ('fault' in found) throw new UsageError(`--tls-cipher-suites: ${found.fault}`);
    return found.cipher;
  });
  return {
    tlsVersion: version === 'VersionTLS13' ? 'TLSv1.3' : 'TLSv1.2',
    ...(ciphers.length === 0 ? {} : { ciphers: [...new Set([...TLS13_CIPHERS, ...ciphers])].join(':') }),
  };
}

function pemFile<Name extends string>(
  flags: FlagReader,
  flag: string,
  name: Name,
  check: (text: string, path: string, flag: string) => string,
): { readonly [K in Name]?: string } {
  const path = flags.text(flag);
  if (path === '') return {};
  return { [name]: check(readPem(path, `--${flag}`), path, `--${flag}`) } as { readonly [K in Name]?: string };
}

function kubelets(flags: FlagReader): ApiServerSettings['kubelets'] {
  if (flags.has('kubelet-client-certificate') !== flags.has('kubelet-client-key'))
    throw new UsageError('--kubelet-client-certificate and --kubelet-client-key must be specified together');
  return {
    ...pemFile(flags, 'kubelet-client-certificate', 'cert', certificatesOf),
    ...pemFile(flags, 'kubelet-client-key', 'key', privateKeyOf),
    ...pemFile(flags, 'kubelet-certificate-authority', 'ca', certificatesOf),
    addressTypes: flags.list('kubelet-preferred-address-types'),
  };
}

function tokenFile(flags: FlagReader): Pick<ApiServerSettings, 'tokenFile'> {
  const path = flags.text('token-auth-file');
  if (path === '') return {};
  const csv = readText(path, '--token-auth-file');
  try {
    tokenFileAuthenticator(csv, path);
  } catch (error) {
    if (error instanceof TokenFileError) throw new UsageError(`--token-auth-file: ${error.message}`);
    throw error;
  }
  return { tokenFile: { path, csv } };
}

function serviceAccountKeys(flags: FlagReader): Pick<ApiServerSettings, 'serviceAccountKeys'> {
  const paths = flags.list('service-account-key-file');
  if (paths.length === 0) return {};
  const flag = '--service-account-key-file';
  return { serviceAccountKeys: paths.flatMap((path) => publicKeysOf(readPem(path, flag), path, flag)) };
}

function issuer(
  flags: FlagReader,
): Pick<ApiServerSettings, 'issuers' | 'jwksUri' | 'maxTokenSeconds' | 'extendsTokens' | 'apiAudiences'> {
  const issuers = flags.list('service-account-issuer');
  for (const name of issuers) {
    if (name.includes(':') && !URL.canParse(name))
      throw new UsageError(`invalid value "${name}" for --service-account-issuer: contains a ':' but is not a URL`);
  }
  const jwksUri = flags.text('service-account-jwks-uri');
  const maxTokenSeconds = flags.durationMs('service-account-max-token-expiration') / 1000;
  if (maxTokenSeconds !== 0 && maxTokenSeconds < 3600) {
    throw new UsageError('--service-account-max-token-expiration must be at least 1h');
  }
  const audiences = flags.list('api-audiences');
  return {
    issuers,
    ...(jwksUri === '' ? {} : { jwksUri }),
    maxTokenSeconds,
    extendsTokens: flags.bool('service-account-extend-token-expiration'),
    apiAudiences: audiences.length === 0 ? issuers : audiences,
  };
}

function admission(flags: FlagReader): ApiServerSettings['admission'] {
  const enable = flags.list('enable-admission-plugins');
  const disable = flags.list('disable-admission-plugins');
  const plugins = pluginConfigurations(flags);
  const wrong = pluginFlagsError({ enable, disable }, plugins);
  if (wrong !== undefined) throw new UsageError(`--${wrong}${nearPlugin(wrong)}`);
  const settings = {
    notReadyTolerationSeconds: flags.integer('default-not-ready-toleration-seconds', 0),
    unreachableTolerationSeconds: flags.integer('default-unreachable-toleration-seconds', 0),
    plugins,
  };
  return { enable, disable, settings };
}

/** Suggests a plugin name for an error about an unknown plugin. */
function nearPlugin(error: string): string {
  const [, name] = /plugin "(.+)" is unknown$/.exec(error) ?? [];
  return name === undefined
    ? ''
    : suggestion(
        name,
        ADMISSION.map((plugin) => plugin.name),
      );
}

function pluginConfigurations(flags: FlagReader): PluginConfigurations {
  const flag = 'admission-control-config-file';
  const path = flags.text(flag);
  if (path === '') return {};
  try {
    return readAdmissionConfiguration(resolve(path), (file) => readText(file, `--${flag}`));
  } catch (error) {
    if (error instanceof ConfigurationError) throw new UsageError(`--${flag}: ${error.message}`);
    throw error;
  }
}

/**
 * Returns the enabled controllers. `*` selects the defaults, as in kube-controller-manager; `workloads` selects all
 * controllers that workloads need.
 */
function controllers(flags: FlagReader): readonly string[] {
  const names = flags.list('controllers').map(currentName);
  const known = [WORKLOADS, ...SWITCHABLE_CONTROLLERS];
  for (const name of names) {
    const plain = name.replace(/^-/, '');
    if (!['*', ...known].includes(plain) || name === '-*')
      throw new UsageError(`--controllers: "${name}" is not known${suggestion(plain, known)}`);
  }
  const all = (name: string): string => (API_CONTROLLERS.some((known) => known === name) ? '*' : WORKLOADS);
  return SWITCHABLE_CONTROLLERS.filter((name) => {
    if (names.includes(name)) return true;
    return names.includes(all(name)) && !names.includes(`-${name}`) && !names.includes(`-${all(name)}`);
  });
}

function currentName(name: string): string {
  const isLeftOut = name.startsWith('-');
  const plain = isLeftOut ? name.slice(1) : name;
  const current = Object.hasOwn(FORMER_NAMES, plain) ? FORMER_NAMES[plain] : plain;
  return `${isLeftOut ? '-' : ''}${current}`;
}

/** Returns --etcd-prefix without slashes at its end. Errors: UsageError. */
export function storePrefix(flags: FlagReader): string {
  const prefix = flags.text('etcd-prefix');
  if (/^\/[\x21-\x7e]*$/.test(prefix) && prefix !== '/') return prefix.replace(/\/+$/, '');
  throw new UsageError(`invalid value "${prefix}" for --etcd-prefix: must begin with / and contain no whitespace`);
}
