import { messageOf } from '../../base/error-message.ts';
import { cipherOf } from '../../io/node/tls/cipher-suites.ts';
import { loadTlsMaterial } from '../../io/node/tls/material.ts';
import { TlsFileError, type TlsFileRole, type TlsSettings, type TlsVersion } from '../../io/node/tls/settings.ts';
import type { SettingName, Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

/**
 * The TLS settings of a member's client or peer side. With `auto`, a certificate for these hosts is generated at
 * startup.
 */
export type TlsChoice =
  | { readonly type: 'files'; readonly settings: TlsSettings }
  | {
      readonly type: 'auto';
      readonly hosts: readonly string[];
      readonly validityYears: number;
      readonly versions: TlsVersions;
    };

/** The settings that are the same for clients and members. */
export type TlsVersions = Pick<TlsSettings, 'minVersion' | 'maxVersion' | 'ciphers'>;

/** The settings that ask for TLS, which only an https URL provides. */
export const CLIENT_TLS = ['cert-file', 'auto-tls', 'trusted-ca-file', 'client-cert-auth'] as const;
export const PEER_TLS = ['peer-cert-file', 'peer-auto-tls', 'peer-trusted-ca-file'] as const;

export const hasHttps = (urls: readonly string[]): boolean => urls.some((url) => url.startsWith('https:'));

/**
 * Reads and validates the client TLS flags and their files. Returns undefined if no URL is https. Errors: UsageError
 * that names the flag.
 */
export function clientTls(settings: Settings, urls: readonly string[]): TlsChoice | undefined {
  const versions = versionsOf(settings);
  if (!hasHttps(urls)) {
    if (settings.get('client-cert-auth'))
      throw new UsageError('--client-cert-auth needs an https URL in --listen-client-urls', 'client-cert-auth');
    return undefined;
  }
  const own = ['cert-file', 'key-file'] as const;
  if (settings.get('auto-tls') && !own.some((name) => settings.has(name)))
    return auto(settings, urls, 'auto-tls', CLIENT);
  needs(settings, own, '--listen-client-urls has https URLs: --cert-file and --key-file are needed (or --auto-tls)');
  if (settings.get('client-cert-auth') && !settings.has('trusted-ca-file'))
    throw new UsageError('--client-cert-auth needs --trusted-ca-file', 'client-cert-auth');
  const allowedHostnames = settings.get('client-cert-allowed-hostname');
  if (allowedHostnames.length + (settings.has('client-crl-file') ? 1 : 0) > 0 && !settings.has('trusted-ca-file'))
    throw new UsageError(
      '--client-cert-allowed-hostname and --client-crl-file need --trusted-ca-file',
      'client-cert-allowed-hostname',
    );
  const tls: TlsSettings = {
    ...filesOf(settings, CLIENT),
    // As in etcd, setting a CA is enough to require client certificates.
    requireClientCertificate: settings.has('trusted-ca-file'),
    allowedHostnames,
    ...versions,
  };
  return checked(tls, CLIENT);
}

/** Reads the peer TLS flags. Returns undefined if the URLs are http. Errors: UsageError that names the flag. */
export function peerTls(settings: Settings, urls: readonly string[]): TlsChoice | undefined {
  const versions = versionsOf(settings);
  if (!hasHttps(urls)) {
    if (settings.get('peer-client-cert-auth'))
      throw new UsageError('--peer-client-cert-auth needs https in --listen-peer-urls', 'peer-client-cert-auth');
    return undefined;
  }
  if (!urls.every((url) => url.startsWith('https:')))
    throw new UsageError(
      '--listen-peer-urls and --initial-advertise-peer-urls must be all http or all https',
      'listen-peer-urls',
    );
  const own = ['peer-cert-file', 'peer-key-file'] as const;
  if (settings.get('peer-auto-tls') && !own.some((name) => settings.has(name)))
    return auto(settings, urls, 'peer-auto-tls', PEER);
  for (const name of [...own, 'peer-trusted-ca-file'] as const)
    needs(settings, [name], `--listen-peer-urls has https URLs: --${name} is needed (or --peer-auto-tls)`);
  const allowedNames = settings.get('peer-cert-allowed-cn');
  const allowedHostnames = settings.get('peer-cert-allowed-hostname');
  if (allowedNames.length > 0 && allowedHostnames.length > 0)
    throw new UsageError(
      '--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive',
      'peer-cert-allowed-cn',
    );
  const tls: TlsSettings = {
    ...filesOf(settings, PEER),
    requireClientCertificate: true,
    allowedNames,
    allowedHostnames,
    checkRemoteAddress: !settings.get('peer-skip-client-san-verification'),
    ...versions,
  };
  return checked(tls, PEER);
}

type FlagOf = Readonly<Record<TlsFileRole, SettingName<string>>>;

const CLIENT: FlagOf = {
  certFile: 'cert-file',
  keyFile: 'key-file',
  dialCertFile: 'client-cert-file',
  dialKeyFile: 'client-key-file',
  trustedCaFile: 'trusted-ca-file',
  crlFile: 'client-crl-file',
};
const PEER: FlagOf = {
  certFile: 'peer-cert-file',
  keyFile: 'peer-key-file',
  dialCertFile: 'peer-client-cert-file',
  dialKeyFile: 'peer-client-key-file',
  trustedCaFile: 'peer-trusted-ca-file',
  crlFile: 'peer-crl-file',
};

function filesOf(
  settings: Settings,
  names: FlagOf,
): Pick<TlsSettings, 'certFile' | 'keyFile' | 'dialCertFile' | 'dialKeyFile' | 'trustedCaFile' | 'crlFile'> {
  if (settings.has(names.dialCertFile) !== settings.has(names.dialKeyFile))
    throw new UsageError(
      `--${names.dialCertFile} and --${names.dialKeyFile} must be specified together`,
      names.dialCertFile,
    );
  const optional = (['dialCertFile', 'dialKeyFile', 'trustedCaFile', 'crlFile'] as const).filter((role) =>
    settings.has(names[role]),
  );
  return {
    certFile: settings.get(names.certFile),
    keyFile: settings.get(names.keyFile),
    ...Object.fromEntries(optional.map((role) => [role, settings.get(names[role])])),
  };
}

/**
 * Returns the settings for a self-signed certificate. Without a CA, clients cannot be authenticated, so flags that
 * require that are rejected; etcd would ignore them.
 */
function auto(settings: Settings, urls: readonly string[], flag: string, names: FlagOf): TlsChoice {
  const others: SettingName[] = [names.trustedCaFile, names.crlFile].filter((name) => settings.has(name));
  const demanded = names === CLIENT ? 'client-cert-auth' : 'peer-client-cert-auth';
  if (settings.get(demanded)) others.push(demanded);
  if (others.length > 0) throw new UsageError(`--${flag} and --${others.join(', --')} are mutually exclusive`, flag);
  return {
    type: 'auto',
    hosts: [
      ...new Set(
        urls.filter((url) => !url.startsWith('unix:')).map((url) => new URL(url).hostname.replace(/^\[|\]$/g, '')),
      ),
    ],
    validityYears: settings.within('self-signed-cert-validity', { min: 1, max: 100 }),
    versions: versionsOf(settings),
  };
}

function checked(settings: TlsSettings, names: FlagOf): TlsChoice {
  try {
    loadTlsMaterial(settings);
  } catch (error) {
    if (error instanceof TlsFileError)
      throw new UsageError(`--${names[error.role]}: ${error.message}`, { setting: names[error.role], cause: error });
    throw new UsageError(`--${names.certFile}: it cannot be used: ${messageOf(error)}`, names.certFile);
  }
  return { type: 'files', settings };
}

function needs(settings: Settings, names: readonly SettingName[], otherwise: string): void {
  if (!names.every((name) => settings.has(name))) throw new UsageError(otherwise);
}

/** Source: etcd embed/config.go, Validate; client/pkg/tlsutil. */
function versionsOf(settings: Settings): TlsVersions {
  const minVersion = versionOf(settings, 'tls-min-version') ?? 'TLS1.2';
  const maxVersion = versionOf(settings, 'tls-max-version');
  if (maxVersion !== undefined && minVersion > maxVersion)
    throw new UsageError(
      `--tls-min-version: min version (${minVersion}) is greater than max version (${maxVersion})`,
      'tls-min-version',
    );
  const ciphers = settings.get('cipher-suites').map((name) => {
    const found = cipherOf(name);
    if ('fault' in found) throw new UsageError(`--cipher-suites: ${found.fault}`, 'cipher-suites');
    return found.cipher;
  });
  if (minVersion === 'TLS1.3' && ciphers.length > 0)
    throw new UsageError(
      '--cipher-suites: cipher suites cannot be configured when only TLS1.3 is enabled',
      'cipher-suites',
    );
  return {
    minVersion,
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ...(ciphers.length === 0 ? {} : { ciphers: ciphers.join(':') }),
  };
}

function versionOf(settings: Settings, name: SettingName<string>): TlsVersion | undefined {
  const given = settings.get(name);
  // Beside an API server, its spelling is valid too. It treats the versions before 1.2 as 1.2.
  const text =
    settings.mode === 'member'
      ? given
      : given.replace(/^VersionTLS1[0-2]$/, 'TLS1.2').replace('VersionTLS13', 'TLS1.3');
  if (text === '') return undefined;
  if (text === 'TLS1.2' || text === 'TLS1.3') return text;
  throw new UsageError(`--${name}: unexpected TLS version "${text}" (must be one of: TLS1.2, TLS1.3)`, name);
}
