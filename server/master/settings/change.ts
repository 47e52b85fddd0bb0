import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../../base/assert.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { AlarmAction, AlarmType } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { pending, waitFor } from '../../host/wait.ts';
import {
  checkRollout,
  describeAwaited,
  type RolloutIo,
  readClusterWhen,
  retryRollout,
  storeTarget,
} from '../rollout/command.ts';
import { ROLLOUTS } from '../rollout/kinds.ts';
import { ROLLOUT_LIMITS } from '../rollout/limits.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import {
  nextVersion,
  openRecord,
  openReport,
  type RecordUpdate,
  SETTINGS_RECORD,
  sealRecord,
  writeVersions,
} from '../state/settings/record.ts';
import { addKey, areKeysSettled, PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import { guardsData, outlastsFlags } from '../state/settings/topics.ts';
import { applyChanges, type Changes, type ClusterSettings, differingNames, REMOVED } from '../state/settings/values.ts';
import { findHarm } from './harm.ts';

export interface ChangeOptions {
  /** Accepts a harmful change, unless it makes stored objects undecryptable. */
  readonly isForced?: boolean;
  readonly isDryRun?: boolean;
  /** Checks the result. Errors: UsageError. */
  readonly validate?: (settings: ClusterSettings) => Promise<void>;
  /** Asks for consent to the losses of a change that is otherwise valid. Errors: ExitError. */
  readonly confirm?: (current: ClusterSettings, next: ClusterSettings) => Promise<unknown>;
  /** Checks a new file of keys against the stored objects, and returns the lost KMS providers that it drops. */
  readonly checkKeys?: (current: ClusterSettings, next: ClusterSettings) => Promise<readonly string[]>;
}

/** The stored state, and the settings that all masters have confirmed. */
export interface Settled {
  readonly state: ClusterState;
  readonly current: ClusterSettings;
}

const UNATTENDED = 'the masters finish this change even if you interrupt the command';
const NOT_AGREED = 'the masters have not agreed on their settings yet; see keelson config diff';

/**
 * Changes settings, and resolves when every master runs with them. Errors: UsageError before anything is changed;
 * ExitError, also if the masters have reverted the change; StoreError.
 */
export async function changeSettings(io: RolloutIo, changes: Changes, options: ChangeOptions = {}): Promise<void> {
  await retryRollout(() => tryChange(io, changes, options));
}

async function tryChange(
  io: RolloutIo,
  changes: Changes,
  options: ChangeOptions,
): Promise<ClusterSettings | undefined> {
  const { state, current } = await prepare(io);
  const names = Object.keys(changes);
  const next = {
    ...current,
    values: applyChanges(current.values, changes),
    pinned: [...new Set([...current.pinned, ...names])],
    lostArchive: 'backup-url' in changes ? undefined : current.lostArchive,
  };
  await options.validate?.(next);
  const lost = (PROVIDER_CONFIG in changes && (await options.checkKeys?.(current, next))) || [];
  const before = options.isForced ? withEncryptionOf(current, next) : current;
  const harm = findHarm(before, next.values, { lost, isCommand: true });
  if (harm !== undefined)
    throw new UsageError(
      `${harm.name}: ${harm.effect}${harm.name === PROVIDER_CONFIG ? '' : '; --force accepts that'}`,
    );
  for (const name of names) checkOverrides(io, { state, current }, { name, value: next.values[name] });
  if (SECRETS_ENCRYPTION in changes) await assertCanRewrite(io);
  await options.confirm?.(current, next);
  if (!options.isDryRun) return propose(io, { state, current }, { next });
  io.print(`would apply ${names.join(', ')} on ${state.masters.map(({ name }) => name).join(', ')}`);
  return current;
}

/** Replaces the key of --secrets-encryption, and resolves with its name when all Secrets are rewritten. Errors: as above. */
export async function rotateSecretKey(io: RolloutIo): Promise<string> {
  return (await retryRollout(() => tryNewKey(io))).keys.writing;
}

async function tryNewKey(io: RolloutIo): Promise<ClusterSettings | undefined> {
  const { state, current } = await prepare(io);
  if (PROVIDER_CONFIG in current.values)
    throw new UsageError(
      `this cluster's keys are in a file of yours; change them with keelson config set ${PROVIDER_CONFIG}=FILE`,
    );
  if (current.values[SECRETS_ENCRYPTION] !== 'true')
    throw new UsageError(`Secrets are not encrypted; run keelson config set ${SECRETS_ENCRYPTION}=true`);
  await assertCanRewrite(io);
  return propose(io, { state, current }, { next: { ...current, keys: addKey(current.keys) } });
}

/** Fails if the store is full. A rewrite of the Secrets that cannot finish would hold up every later change. */
async function assertCanRewrite({ kv }: RolloutIo): Promise<void> {
  const request = { action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NOSPACE };
  if ((await kv.alarm(request, CALL)).alarms.length > 0)
    throw createFailure('the store is full, so the Secrets cannot be rewritten; free space first. Nothing was changed');
}

/** Returns `next` with the encryption of `current`, so that only that can differ. */
function withEncryptionOf(current: ClusterSettings, next: ClusterSettings): ClusterSettings {
  return { ...next, values: applyChanges(next.values, { [PROVIDER_CONFIG]: current.values[PROVIDER_CONFIG] ?? null }) };
}

async function prepare(io: RolloutIo): Promise<Settled> {
  await checkRollout(io, 'settings');
  return readSettled(io);
}

/** Reads the settings, even while they change. Errors: ExitError; StoreError. */
export async function readSettled(io: RolloutIo): Promise<Settled> {
  // A new master reports, and the masters seal the record with a new key, a moment after they are ready.
  return waitFor({ clock: io.clock, timeoutMs: ROLLOUT_LIMITS.checkMs }, async (isLast) => {
    const state = await readCluster(io.kv);
    if (isLast && state.settings.record === undefined) throw createFailure(NOT_AGREED);
    const settled = isLast || state.masters.every(({ report }) => report) ? settledIn(io, state) : undefined;
    return settled ?? pending('the CAs are being rotated; try again afterwards');
  });
}

function settledIn(io: RolloutIo, state: ClusterState): Settled | undefined {
  const current = openRecord(state.settings.record, io.sealKey())?.current;
  return current && { state, current };
}

/** Resolves when no change is under way. Errors: ExitError. */
export const waitForChange = (io: RolloutIo): Promise<Settled> => waitUntil(io, () => true);

/** Checks that no master's own flags would keep a new value from taking effect. Errors: UsageError. */
export function checkOverrides(
  io: RolloutIo,
  { state: { masters }, current: { pinned } }: Settled,
  { name, value }: { readonly name: string; readonly value: unknown },
): void {
  const differing = masters.filter(
    ({ report }) =>
      report?.sources[name] !== undefined && !isDeepStrictEqual(openReport(report, io.sealKey())?.[name], value),
  );
  const keeping = differing.filter(({ report }) => report?.sources[name] !== REMOVED);
  for (const master of differing.filter((each) => !keeping.includes(each)))
    io.print(`warning: ${master.name} uses the default of ${name} until you restart it`);
  if (keeping.length === 0) return;
  const places = keeping.map((master) => `${master.name} (${master.report?.sources[name]})`).join(', ');
  // A setting that only flags have given would return to its default meanwhile.
  const isReset = keeping.length === masters.length && !outlastsFlags(name) && !pinned.includes(name);
  const first = isReset ? 'run this command with its present value, so that the cluster keeps that; ' : '';
  const problem = `${name} is also set on ${places}, which takes precedence; ${first}remove it there and restart`;
  if (guardsData(name) || keeping.length === masters.length)
    throw new UsageError(`${problem}, then repeat this command`);
  io.print(`warning: ${problem}`);
}

/**
 * Stores `next`, prints the `notice`, and resolves when every master runs with it. Returns undefined if another write
 * came first. Errors: ExitError, also if the masters have reverted it; StoreError.
 */
export async function propose(
  io: RolloutIo,
  { state, current }: Settled,
  { next, notice = UNATTENDED }: { readonly next: ClusterSettings; readonly notice?: string },
): Promise<ClusterSettings | undefined> {
  const change = { ...next, version: nextVersion(state.settings) };
  if (!(await storeVersions(io.kv, state, { current, change, sealKey: io.sealKey() }))) return undefined;
  io.print(notice);
  const revertedIn = ({ settings: { record } }: ClusterState): string | undefined =>
    (record?.reverted?.version ?? 0) >= change.version ? record?.reverted?.reason : undefined;
  const end = await waitUntil(
    io,
    ({ state: now, current: settings }) =>
      (revertedIn(now) !== undefined || areKeysSettled(settings)) && areOthersDown(io, now),
  );
  const reason = revertedIn(end.state);
  // The record names only the latest revert, which may be that of a command that waited for this one.
  const isOwn = end.state.settings.record?.reverted?.version === change.version;
  if (reason !== undefined && (isOwn || !hasChange(end.current, { from: current, to: next })))
    throw createFailure(`the change was reverted: ${reason}`);
  return end.current;
}

const hasChange = (settings: ClusterSettings, { from, to }: Record<'from' | 'to', ClusterSettings>): boolean =>
  areKeysSettled(settings) &&
  settings.keys.all.length >= to.keys.all.length &&
  differingNames(from.values, to.values).every((name) => isDeepStrictEqual(settings.values[name], to.values[name]));

/** Waits until the masters that respond have the current version. Errors: ExitError. */
export const waitForCopies = (io: RolloutIo): Promise<Settled> =>
  waitUntil(io, ({ state }) => areOthersDown(io, state));

/** Replaces the record, and reports whether it did. A change begins a rollout. Errors: UsageError; StoreError. */
export async function storeVersions(
  kv: KvClient,
  state: ClusterState,
  { sealKey, ...update }: RecordUpdate & { readonly sealKey: string },
): Promise<boolean> {
  if (update.change === undefined) return writeVersions(kv, update, { seen: state.settings, sealKey });
  const record = sealRecord(update, { seen: state.settings.record, sealKey });
  const kind = record.release?.next === undefined ? 'settings' : 'upgrade';
  return (await storeTarget(kv, state, { kind, writes: [SETTINGS_RECORD.put(record)] })) !== undefined;
}

/** Reports whether every master runs the newest version, or is down and so will start with it. */
async function areOthersDown(io: RolloutIo, state: ClusterState): Promise<boolean> {
  const behind = state.masters.filter((master) => !ROLLOUTS.settings.hasApplied(master, state));
  return !(await Promise.all(behind.map(({ clientUrls }) => io.responds(clientUrls)))).includes(true);
}

/** Prints the progress until no change is under way and `isDone` holds. */
async function waitUntil(io: RolloutIo, isDone: (settled: Settled) => boolean | Promise<boolean>): Promise<Settled> {
  let settled: Settled | undefined;
  const findAwaited = async (state: ClusterState): Promise<string | undefined> => {
    const version = state.settings.record?.changeVersion;
    const awaited = describeAwaited(state, 'settings');
    if (version !== undefined) return awaited === undefined ? '' : `version ${version}: ${awaited}`;
    settled = settledIn(io, state);
    if (settled === undefined) return 'waiting for a rotation of the CAs';
    if (await isDone(settled)) return undefined;
    return settled.current.keys.isRewritten ? '' : 'rewriting the Secrets';
  };
  await readClusterWhen(io, {
    findAwaited,
    explain: () => 'the change is not finished, and the masters continue with it; see keelson status',
  });
  assert(settled !== undefined, 'the wait ends with settings');
  return settled;
}
