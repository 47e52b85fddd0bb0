import { hostname } from 'node:os';
import { UNRECORDED_RELEASE } from '../../../apiserver/scheme/releases.ts';
import { pemBlocks } from '../../../base/pem.ts';
import { apiServerSettings, readInAnyRelease } from '../../../config/apiserver/options.ts';
import { isLoopback } from '../../../config/member/exposure.ts';
import type { Settings } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { DEFAULT_ADDONS } from '../../../workloads/addons/settings.ts';
import { hostOf } from '../../host/url.ts';
import { assertCanListen, checkApiServer, addressesOf as listenAddresses } from '../../process/preflight.ts';
import { findCluster, type JoinTarget, requestGrant } from '../membership/client.ts';
import { type JoinInput, readJoinInput } from '../membership/input.ts';
import type { PresharedToken } from '../membership/preshared-token.ts';
import { JOINING_PROGRAM } from '../membership/protocol.ts';
import { meetMasters } from '../membership/rendezvous.ts';
import { captureOverrides, checkEncryption, findEncryptionConflict } from '../settings/convert.ts';
import { describeHarm, findOwnHarm } from '../settings/start-check.ts';
import { createAdoptionError, isOnEtcd } from '../state/adoption.ts';
import {
  type Addresses,
  addressesOf,
  defaultShared,
  deriveApiServerSettings,
  givenAddress,
  givenShared,
  listenFlags,
} from '../state/derived-settings.ts';
import { hasStore, type MasterMachine, type MasterRecord, readRecord } from '../state/directory.ts';
import { familyMismatch, familyOf, fittingRanges, secondaryAddress } from '../state/ip-families.ts';
import { type Authorities, createAuthorities, hasAuthorities, readAuthorities } from '../state/keys/authorities.ts';
import { readCopy } from '../state/settings/copy.ts';
import { RELEASE_FLAG, releaseValues } from '../state/settings/release.ts';
import { PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import { applyChanges, type ClusterSettings } from '../state/settings/values.ts';
import { caHashOf, type JoinToken } from '../state/token.ts';
import { assertNotPartial, assertNotRestoring } from './file-check.ts';
import { adviseSoleMaster, rebuildCommand } from './lost-store.ts';
import { findListedAddress, findOwnAddress, planMove } from './move.ts';

/** The command line of a master. */
export interface MasterCommand {
  readonly settings: Settings;
  readonly machine: MasterMachine;
}

/** How a master starts. */
export interface MasterPlan {
  readonly record: MasterRecord;
  /** Provides the shared credentials if the directory has none. */
  readonly authorities?: () => Authorities;
  /** The settings of the cluster that the master joins. */
  readonly cluster?: ClusterSettings | undefined;
  /** The token to register once the master runs. */
  readonly preshared?: PresharedToken | undefined;
}

const RANGES = 'service-cluster-ip-range';

/**
 * Decides how the master starts, without writing anything. A new master that joins obtains the cluster's credentials
 * here. Errors: UsageError; ExitError if the cluster is unreachable or rejects the master.
 */
export async function planMaster(command: MasterCommand, print: (line: string) => void): Promise<MasterPlan> {
  const { settings, machine: host } = command;
  const name = settings.given('name');
  if (name !== undefined && !/^[\w.:-]{1,253}$/.test(name))
    throw new UsageError(`invalid value "${name}" for --name: must consist of letters, digits and . : - _`);
  checkEncryption(applyChanges({}, captureOverrides(settings).values));
  const known = readRecord(command.machine);
  if (known === undefined) assertNotPartial(command.machine);
  if (known === undefined && !settings.has('restore')) assertNotRestoring(host, { isInit: settings.get('init') });
  const input = settings.check(() => readJoinInput(settings, { host, hasStarted: known !== undefined }));
  const plan = known
    ? { record: await planRestart(command, known, input) }
    : await planFirstStart(command, input, print);
  return { ...plan, preshared: input.preshared };
}

/** Returns the acceptable names of a master. Machines may share a host name, but not an address. */
export function namesOf(settings: Settings, { address, peerUrl }: Addresses): readonly string[] {
  const name = settings.given('name');
  if (name !== undefined) return [name];
  const host = hostname().toLowerCase();
  return [host, `${host}-${address}`, `${host}-${address}-${new URL(peerUrl).port}`];
}

async function planFirstStart(
  command: MasterCommand,
  input: JoinInput,
  print: (line: string) => void,
): Promise<MasterPlan> {
  const { settings, machine } = command;
  const { urls, token, preshared } = input;
  const given = givenAddress(settings);
  if (urls.length === 0 || settings.has('restore') || settings.get('init'))
    return planFounding(command, given ?? (await findListedAddress(machine, urls)) ?? defaultAddress(settings));
  if (machine.files.exists(machine.store))
    throw new UsageError(
      `--data-dir: ${machine.store} exists already. If you have restored it, start once with --init; a master joins with an empty directory`,
    );
  const onWaiting = (awaited: string): void => print(`waiting for ${awaited}`);
  if (token !== undefined) return planJoining(command, { host: machine, urls, token, onWaiting }, given);
  if (preshared === undefined) throw new UsageError('--join needs --token, --token-file or KEELSON_TOKEN');
  // A wrong setting or a port in use must fail before the wait.
  await newRecord(command, given ?? defaultAddress(settings));
  const host = settings.given('bind-address') ?? (given !== undefined && isLoopback(given) ? given : undefined);
  const found = await meetMasters(urls, {
    host: machine,
    token: preshared,
    listen: { host, port: settings.get('secure-port') },
    print,
  });
  const address = given ?? found.address;
  if (found.action === 'found') return planFounding(command, address);
  const pinned = { id: preshared.id, secret: preshared.secret, caHash: found.caHash };
  return planJoining(command, { host: machine, urls: found.urls, token: pinned, onWaiting }, address);
}

/** Returns the machine's first address, of the family of the given Service range if possible. */
function defaultAddress(settings: Settings): string {
  const first = readInAnyRelease(settings).endpoint.address ?? '127.0.0.1';
  const fits = !settings.has(RANGES) || familyOf(settings.textOf(RANGES)) === familyOf(first);
  return fits ? first : (secondaryAddress(first) ?? first);
}

async function planFounding(command: MasterCommand, address: string): Promise<MasterPlan> {
  const { settings, machine } = command;
  // Restored Services have their addresses already.
  const isNew = !settings.has('restore') && !settings.has('adopt') && !hasStore(machine);
  const fitting = isNew ? foundingDefaults(settings, address) : {};
  // The record of a restored store replaces this release, once the store can be read.
  const release = isNew ? settings.get(RELEASE_FLAG) : (settings.given(RELEASE_FLAG) ?? UNRECORDED_RELEASE);
  const base = await newRecord(command, address, {
    ...fitting,
    ...(restoredShared(command) ?? releaseValues(release)),
  });
  if (isNew) assertFamilyFits(settings, base);
  return {
    record: { ...base, state: 'founding' },
    authorities: () => createAuthorities(machine.clock.wallMs(), { typeOf: () => settings.get('key-type') }),
  };
}

/** Returns the defaults that only a new cluster gets. They become its first settings. Errors: UsageError. */
function foundingDefaults(settings: Settings, address: string): MasterRecord['shared'] {
  const ranges = { [RANGES]: fittingRanges(address, { isDualStack: settings.get('dual-stack') }) };
  const getsAddons = !settings.has('addons') && settings.get('cluster-cidr').length > 0;
  // A conflict with another setting or with the release must fail before anything is written.
  apiServerSettings(getsAddons ? settings.with({ addons: DEFAULT_ADDONS }) : settings);
  const encrypts =
    !settings.has(SECRETS_ENCRYPTION) &&
    findEncryptionConflict(applyChanges({}, captureOverrides(settings).values)) === undefined;
  return {
    ...ranges,
    ...(getsAddons && { addons: DEFAULT_ADDONS.join() }),
    ...(encrypts && { [SECRETS_ENCRYPTION]: 'true' }),
  };
}

/** Returns the shared flags of the cluster that the directory was restored from, if any. Errors: UsageError. */
function restoredShared({ machine, settings }: MasterCommand): MasterRecord['shared'] | undefined {
  const copy = readCopy(machine);
  if (copy?.encrypts === true && copy.settings === undefined && !settings.has(PROVIDER_CONFIG))
    throw new UsageError(
      `the restored cluster encrypts its objects: add its --${PROVIDER_CONFIG}, which is not archived`,
    );
  return copy?.shared;
}

async function planJoining(
  command: MasterCommand,
  target: JoinTarget,
  address: string | undefined,
): Promise<MasterPlan> {
  assertSameCluster(command.machine, target.token);
  const early = address === undefined ? undefined : await newRecord(command, address);
  const { caPem, localAddress } = await findCluster(target);
  const base = early ?? (await newRecord(command, localAddress));
  const joiner = {
    names: namesOf(command.settings, base),
    peerUrl: base.peerUrl,
    shared: givenShared(command.settings),
    encrypts: command.settings.has(PROVIDER_CONFIG),
    ...JOINING_PROGRAM,
  };
  const {
    authorities,
    endpoints,
    shared,
    predecessor,
    settings: cluster,
  } = await requestGrant(target, { caPem, joiner });
  const harm = cluster && findOwnHarm(cluster, captureOverrides(command.settings));
  if (harm !== undefined) throw new UsageError(`cannot join: ${describeHarm(harm)}`);
  // A cluster that already runs with a mismatch can still replace its masters.
  if (endpoints.every((url) => familyOf(hostOf(url)) !== familyOf(base.address)))
    assertFamilyFits(command.settings, { ...base, shared });
  return {
    record: { ...base, state: 'joining', others: endpoints, shared, predecessor, tokenCaHash: target.token.caHash },
    authorities: () => authorities,
    cluster,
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
  const record = { formatVersion: 1, name, ...addresses, others: [], shared, sizesWorkers: true } as const;
  await checkPorts(command, record);
  return record;
}

/**
 * Checks the flags of a master that has started before, and returns its record. It needs neither the token nor the
 * master that it joined through.
 */
async function planRestart(
  command: MasterCommand,
  known: MasterRecord,
  { urls, token }: JoinInput,
): Promise<MasterRecord> {
  const { settings, machine } = command;
  if (settings.has('adopt') && known.kubeadm === undefined)
    throw new UsageError(
      `--adopt: ${machine.root} belongs to a master that was not adopted; choose another --data-dir`,
    );
  if (settings.get('secrets-encryption') && isOnEtcd(known.adoption)) throw createAdoptionError('--secrets-encryption');
  if (token?.caHash !== known.tokenCaHash) assertSameCluster(machine, token);
  if (!hasStore(machine) && (known.state === 'member' || known.state === 'promoting')) {
    const sole = adviseSoleMaster(machine, known);
    const remedy = sole === undefined ? `; or run ${rebuildCommand(machine)}` : ` if you can. ${sole.text}`;
    throw new UsageError(`--data-dir: the data of this master, ${machine.store}, is missing. Put it back${remedy}`, {
      isTransient: true,
      action: sole?.action ?? 'rebuild',
    });
  }
  const address =
    givenAddress(settings) ?? (bindsOwnAddress(settings) ? await findOwnAddress(machine, known, urls) : known.address);
  const to = addressesOf(settings, address, known);
  const name = settings.given('name') ?? known.name;
  const mayVote = known.state !== 'joining' && hasStore(machine);
  if (mayVote && name !== known.name)
    throw new UsageError(
      `--data-dir: ${machine.root} belongs to the master ${known.name}, not ${name}; to rename a master, remove it and join again`,
    );
  const record = { ...known, ...to, name };
  await checkPorts(command, record);
  if (familyOf(address) !== familyOf(known.address)) assertFamilyFits(settings, record);
  return mayVote ? { ...record, ...(await planMove(known, { to, machine, joinUrls: urls })) } : record;
}

function assertFamilyFits(settings: Settings, record: Pick<MasterRecord, 'address' | 'shared'>): void {
  const mismatch = familyMismatch(settings, record);
  if (mismatch !== undefined) throw new UsageError(mismatch);
}

/**
 * Reports whether the member listens on its advertised address. With listeners of its own, a master may advertise an
 * address that is translated to them.
 */
const bindsOwnAddress = (settings: Settings): boolean =>
  !settings.has('listen-client-urls') && !settings.has('listen-peer-urls');

async function checkPorts(command: MasterCommand, record: Omit<MasterRecord, 'state'>): Promise<void> {
  const settings = readInAnyRelease(deriveApiServerSettings(command.settings, { machine: command.machine, record }));
  const listeners = Object.entries(listenFlags(command.settings, record));
  if (bindsOwnAddress(command.settings))
    await assertCanListen([{ flag: 'advertise-address', host: record.address, port: 0 }], command.machine);
  await assertCanListen(
    listeners.flatMap(([flag, urls]) => listenAddresses(flag, urls)),
    command.machine,
  );
  // The kube-apiserver keeps its port until its successor is ready.
  const isAdopting = record.kubeadm === undefined ? command.settings.has('adopt') : isOnEtcd(record.adoption);
  await checkApiServer(isAdopting ? { ...settings, port: 0 } : settings, command.machine);
}

function assertSameCluster(machine: MasterMachine, token: JoinToken | undefined): void {
  if (token === undefined || !hasAuthorities(machine)) return;
  if (pemBlocks(readAuthorities(machine)['ca.crt']).some(({ pem }) => caHashOf(pem) === token.caHash)) return;
  throw new UsageError(
    `--data-dir: ${machine.root} belongs to another cluster than the token; choose another directory`,
    { action: 'rejoin' },
  );
}
