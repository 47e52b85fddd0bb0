import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { pemBlocks } from '../base/pem.ts';
import { apiServerSettings } from '../config/apiserver/options.ts';
import { readPem, readText } from '../config/files.ts';
import { urlFault, withoutSlash } from '../config/flag.ts';
import type { Settings } from '../config/settings.ts';
import { UsageError } from '../config/usage-error.ts';
import { restoredShared } from './cluster-settings.ts';
import {
  type Addresses,
  addressesOf,
  defaultShared,
  deriveApiServerSettings,
  givenAddress,
  givenShared,
  listenFlags,
} from './derived-settings.ts';
import { hasStore, type MasterPaths, type MasterRecord, readRecord } from './directory.ts';
import { findCluster, type JoinTarget, requestGrant } from './join/client.ts';
import { caHashOf, type JoinToken, parseToken, requireToken } from './join/token.ts';
import { type Authorities, createAuthorities } from './pki/authorities.ts';
import { assertCanListen, checkApiServer, addressesOf as listenAddresses } from './process/preflight.ts';

/** The command line of a master. */
export interface MasterCommand {
  readonly settings: Settings;
  readonly paths: MasterPaths;
  readonly environment: NodeJS.ProcessEnv;
}

/** How a master starts. */
export interface MasterPlan {
  readonly record: MasterRecord;
  /** Provides the shared credentials if the directory has none. */
  readonly authorities?: () => Authorities;
}

/**
 * Decides how the master starts, without writing anything. A new master that joins obtains the cluster's credentials
 * here. Errors: UsageError; ExitError if the cluster is unreachable or rejects the master.
 */
export async function planMaster(command: MasterCommand, say: (line: string) => void): Promise<MasterPlan> {
  const { settings } = command;
  if (settings.get('init') && settings.has('join')) throw new UsageError('--init and --join exclude each other');
  if (settings.has('restore') && settings.has('join')) throw new UsageError('--restore and --join exclude each other');
  if (settings.has('token') && settings.has('token-file'))
    throw new UsageError('--token and --token-file exclude each other');
  const stray = (['token', 'token-file'] as const).find((name) => settings.has(name) && !settings.has('join'));
  if (stray !== undefined) throw new UsageError(`--${stray} needs --join`);
  const name = command.settings.given('name');
  if (name !== undefined && !/^[\w.:-]{1,253}$/.test(name))
    throw new UsageError(`invalid value "${name}" for --name: must consist of letters, digits and . : - _`);
  const known = readRecord(command.paths);
  if (known !== undefined) return { record: await resumed(command, known) };
  if (!settings.has('join')) return founding(command);
  const onWaiting = (reason: string): void => say(`waiting for ${settings.get('join')}: ${reason}`);
  return joining(command, { url: joinUrl(settings), token: tokenOf(command), onWaiting });
}

/** Returns the acceptable names of a master. Machines may share a host name, but not an address. */
export function namesOf(settings: Settings, { address, peerUrl }: Addresses): readonly string[] {
  const name = settings.given('name');
  if (name !== undefined) return [name];
  const host = hostname().toLowerCase();
  return [host, `${host}-${address}`, `${host}-${address}-${new URL(peerUrl).port}`];
}

async function founding(command: MasterCommand): Promise<MasterPlan> {
  const address = givenAddress(command.settings) ?? apiServerSettings(command.settings).endpoint.address ?? '127.0.0.1';
  const base = await newRecord(command, address, restoredShared(command));
  return { record: { ...base, state: 'founding' }, authorities: () => createAuthorities(Date.now()) };
}

async function joining(command: MasterCommand, target: JoinTarget): Promise<MasterPlan> {
  const { paths } = command;
  if (existsSync(paths.store))
    throw new UsageError(`--data-dir: ${paths.store} exists already; a master joins with an empty directory`);
  assertSameCluster(paths, target.token);
  const given = givenAddress(command.settings);
  const early = given === undefined ? undefined : await newRecord(command, given);
  const { caPem, localAddress } = await findCluster(target);
  const base = early ?? (await newRecord(command, localAddress));
  const joiner = {
    names: namesOf(command.settings, base),
    peerUrl: base.peerUrl,
    shared: givenShared(command.settings),
    encrypts: command.settings.has('encryption-provider-config'),
  };
  const { authorities, endpoints, shared } = await requestGrant(target, { caPem, joiner });
  return {
    record: { ...base, state: 'joining', others: endpoints, shared, tokenCaHash: target.token.caHash },
    authorities: () => authorities,
  };
}

async function newRecord(
  command: MasterCommand,
  address: string,
  restored: MasterRecord['shared'] = {},
): Promise<Omit<MasterRecord, 'state'>> {
  const addresses = addressesOf(command.settings, address);
  const [name = ''] = namesOf(command.settings, addresses);
  const shared = { ...defaultShared(), ...restored, ...givenShared(command.settings) };
  const record = { formatVersion: 1, name, ...addresses, others: [], shared } as const;
  await checkPorts(command, record);
  return record;
}

/** A master that has started before needs neither the token nor the master that it joined through. */
async function resumed(command: MasterCommand, known: MasterRecord): Promise<MasterRecord> {
  const { paths } = command;
  const token = command.settings.has('join') ? optionalToken(command) : undefined;
  if (token?.caHash !== known.tokenCaHash) assertSameCluster(paths, token);
  if (!hasStore(paths) && (known.state === 'member' || known.state === 'promoting'))
    throw new UsageError(
      `--data-dir: the data of this master, ${paths.store}, is missing. Put it back; or run keelson cluster remove ${known.name} on another master, delete ${paths.root} and join again`,
    );
  const address = givenAddress(command.settings) ?? known.address;
  const addresses = addressesOf(command.settings, address, address === known.address ? known : undefined);
  const name = command.settings.given('name') ?? known.name;
  const isFixed = known.state !== 'joining' && hasStore(paths);
  if (isFixed && (addresses.peerUrl !== known.peerUrl || name !== known.name))
    throw new UsageError(
      `--data-dir: ${paths.root} belongs to the master ${known.name} at ${known.peerUrl}, not ${name} at ${addresses.peerUrl}; to rename or move a master, remove it and join again`,
    );
  const record = { ...known, ...addresses, name, shared: { ...known.shared, ...givenShared(command.settings) } };
  await checkPorts(command, record);
  return record;
}

async function checkPorts(command: MasterCommand, record: Omit<MasterRecord, 'state'>): Promise<void> {
  const settings = apiServerSettings(deriveApiServerSettings(command.settings, { paths: command.paths, record }));
  const listeners = Object.entries(listenFlags(command.settings, record));
  if (!command.settings.has('listen-client-urls') && !command.settings.has('listen-peer-urls'))
    await assertCanListen([{ flag: 'advertise-address', host: record.address, port: 0 }]);
  await assertCanListen(listeners.flatMap(([flag, urls]) => listenAddresses(flag, urls)));
  await checkApiServer(settings);
}

function assertSameCluster({ pki, root }: MasterPaths, token: JoinToken | undefined): void {
  const file = join(pki, 'ca.crt');
  if (token === undefined || !existsSync(file)) return;
  if (pemBlocks(readPem(file, '--data-dir')).some(({ pem }) => caHashOf(pem) === token.caHash)) return;
  throw new UsageError(`--data-dir: ${root} belongs to another cluster than the token; choose another directory`);
}

function joinUrl(settings: Settings): string {
  const text = withoutSlash(settings.get('join'));
  const withScheme = text.includes('://') ? text : `https://${text}`;
  const url = /:\d+$/.test(withScheme) ? withScheme : `${withScheme}:6443`;
  if (url.startsWith('https://') && urlFault(url) === undefined) return url;
  throw new UsageError(`invalid value "${text}" for --join: must be like https://10.0.0.1:6443`);
}

function tokenOf({ settings, environment }: MasterCommand): JoinToken {
  const [text, file, variable] = [settings.given('token'), settings.given('token-file'), environment['KEELSON_TOKEN']];
  if (text !== undefined) return requireToken(text, '--token');
  if (file !== undefined) return requireToken(readText(file, '--token-file'), `--token-file: ${file}`);
  if (variable) return requireToken(variable, 'KEELSON_TOKEN');
  throw new UsageError('--join needs --token, --token-file or KEELSON_TOKEN');
}

function optionalToken({ settings, environment }: MasterCommand): JoinToken | undefined {
  const file = settings.given('token-file');
  if (file === undefined) return parseToken(settings.given('token') ?? environment['KEELSON_TOKEN'] ?? '');
  return existsSync(file) ? parseToken(readText(file, '--token-file')) : undefined;
}
