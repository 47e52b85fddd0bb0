import { isIP } from 'node:net';
import { join } from 'node:path';
import { isLoopback } from '../../../config/member/exposure.ts';
import { Settings, type SettingValues, settingNames } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { formatAddress } from '../../../io/node/address.ts';
import { hostOf } from '../../host/url.ts';
import type { MasterPaths, MasterRecord } from './directory.ts';
import { secondaryAddress } from './ip-families.ts';
import { MEMBER_NAME } from './keys/credentials.ts';

/** A master's API server has the objects that are in use, and needs the memory more than the member. */
const MASTER_CACHE_BYTES = 128 * 1024 * 1024;

/** The addresses at which a master is reachable. */
export type Addresses = Pick<MasterRecord, 'address' | 'apiUrl' | 'clientUrl' | 'peerUrl'>;

/** The URLs on which a master uses its own certificates. */
export const URL_SETTINGS = [
  'listen-client-urls',
  'listen-client-http-urls',
  'advertise-client-urls',
  'listen-peer-urls',
  'initial-advertise-peer-urls',
] as const;
type UrlSetting = (typeof URL_SETTINGS)[number];

/** The settings in a master's record, which a joining master takes from the cluster. */
const SHARED = settingNames(({ scope }) => scope === 'storage' || scope === 'ranges' || scope === 'issuer');

/** Checks the flags of a managed master. Errors: UsageError for a conflicting flag. */
export function checkManaged(settings: Settings): void {
  if (settings.get('force-new-cluster'))
    throw new UsageError('--force-new-cluster cannot be used on a master; stop it and run keelson cluster recover');
  for (const name of URL_SETTINGS.filter((each) => settings.has(each))) {
    const wrong = settings.get(name).find((url) => !url.startsWith('https:') || portOf(url) === 0);
    if (wrong !== undefined)
      throw new UsageError(`invalid value "${wrong}" for --${name}: a master needs https and a fixed port`);
  }
}

/** Returns the address that the flags give this master, if any. Errors: UsageError. */
export function givenAddress(settings: Settings): string | undefined {
  const advertised = settings.given('advertise-address');
  const bound = settings.given('bind-address');
  if (advertised === undefined) return bound === undefined || isUnspecified(bound) ? undefined : bound;
  if (isIP(advertised) !== 0 && !isUnspecified(advertised)) return advertised;
  throw new UsageError(`invalid value "${advertised}" for --advertise-address: must be one IP address of this machine`);
}

/** Returns the URLs of a master at `address`. Ports that no flag sets are those of `known`, or the defaults. */
export function addressesOf(settings: Settings, address: string, known?: Addresses): Addresses {
  const at = (port: number): string => `https://${formatAddress(address, port)}`;
  const urlOf = (advertise: UrlSetting, listen: UrlSetting, otherwise: string): string => {
    const [first = otherwise] = [advertise, listen].flatMap((name) => settings.given(name) ?? []);
    const host = hostOf(first);
    const isGeneric = isUnspecified(host) || (!settings.has(advertise) && isLoopback(host) && !isLoopback(address));
    const isLeft = first === otherwise && known?.address !== address && host === known?.address;
    return isGeneric || isLeft ? at(portOf(first)) : first;
  };
  return {
    address,
    apiUrl: at(settings.given('secure-port') ?? (known === undefined ? 6443 : portOf(known.apiUrl))),
    clientUrl: urlOf('advertise-client-urls', 'listen-client-urls', known?.clientUrl ?? at(2379)),
    peerUrl: urlOf('initial-advertise-peer-urls', 'listen-peer-urls', known?.peerUrl ?? at(2380)),
  };
}

/** Returns the shared flags that the command line sets. */
export const givenShared = (settings: Settings): MasterRecord['shared'] =>
  Object.fromEntries(SHARED.filter((name) => settings.has(name)).map((name) => [name, settings.textOf(name)]));

/** Returns the shared flags of a new cluster. */
export function defaultShared(): MasterRecord['shared'] {
  const settings = Settings.of('master');
  return Object.fromEntries(SHARED.map((name) => [name, settings.textOf(name)]));
}

/** Returns where the member listens: at the master's address unless flags say otherwise. */
export function listenFlags(
  settings: Settings,
  { address, clientUrl, peerUrl }: Addresses,
): Pick<SettingValues, 'listen-client-urls' | 'listen-peer-urls'> {
  const at = (url: string): string => `https://${formatAddress(address, portOf(url))}`;
  return {
    'listen-client-urls': settings.given('listen-client-urls') ?? [at(clientUrl)],
    'listen-peer-urls': settings.given('listen-peer-urls') ?? [at(peerUrl)],
  };
}

/** Returns the settings of the master's member. */
export function deriveMemberSettings(
  settings: Settings,
  { machine, record }: { readonly machine: MasterPaths; readonly record: MasterRecord },
): Settings {
  const file = (name: string): string => join(machine.pki, name);
  return settings.with({
    ...listenFlags(settings, record),
    name: record.name,
    'data-dir': machine.store,
    'value-cache-bytes': settings.get('value-cache-bytes') || MASTER_CACHE_BYTES,
    'advertise-client-urls': settings.given('advertise-client-urls') ?? [record.clientUrl],
    'initial-advertise-peer-urls': [record.peerUrl],
    ...(record.peers ? { 'initial-cluster': record.peers } : {}),
    'initial-cluster-state': record.state === 'founding' ? 'new' : 'existing',
    'cert-file': file('store-server.crt'),
    'key-file': file('store-server.key'),
    'trusted-ca-file': file('store-ca.crt'),
    'client-cert-auth': true,
    'peer-cert-file': file('store-server.crt'),
    'peer-key-file': file('store-server.key'),
    'peer-client-cert-file': file('store-peer.crt'),
    'peer-client-key-file': file('store-peer.key'),
    'peer-trusted-ca-file': file('store-ca.crt'),
    'peer-client-cert-auth': true,
    'peer-cert-allowed-cn': [MEMBER_NAME],
    // Only masters have such a certificate, and a machine with several addresses may connect from any of them.
    'peer-skip-client-san-verification': true,
  });
}

/** Returns the settings of the master's API server. */
export function deriveApiServerSettings(
  settings: Settings,
  { machine, record }: { readonly machine: MasterPaths; readonly record: Addresses & Pick<MasterRecord, 'shared'> },
): Settings {
  const { address, apiUrl, shared } = record;
  const secondary = settings.get('dual-stack') ? secondaryAddress(address) : undefined;
  const named =
    secondary === undefined ? settings : settings.with({ 'tls-san': [...settings.get('tls-san'), secondary] });
  const everywhere = isIP(address) === 6 || secondary !== undefined ? '::' : '0.0.0.0';
  const inherited = Object.entries(shared).filter(([name]) =>
    SHARED.some((each) => each === name && !settings.has(each)),
  );
  return named.withTexts(new Map(inherited), { kind: 'cluster' }).withDefaults({
    'advertise-address': address,
    'bind-address': isLoopback(address) ? address : everywhere,
    'secure-port': portOf(apiUrl),
    'cert-dir': machine.pki,
    // For the stores of --etcd-servers-overrides.
    'etcd-cafile': join(machine.pki, 'store-ca.crt'),
    'etcd-certfile': join(machine.pki, 'store-client.crt'),
    'etcd-keyfile': join(machine.pki, 'store-client.key'),
  });
}

const portOf = (url: string): number => Number(/:(\d+)\/?$/.exec(url)?.[1]);

const isUnspecified = (host: string): boolean => host === '0.0.0.0' || host === '::';
