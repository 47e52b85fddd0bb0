import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { AlarmAction, AlarmType } from '../../../proto/gen/etcd.ts';
import { CALL, createFailure } from '../../membership/steps.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import {
  nextVersion,
  openRecord,
  openReport,
  readState,
  type SettingsState,
  type Versions,
  writeVersions,
} from '../state/settings/record.ts';
import { addKey, areKeysSettled, PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import { guardsData } from '../state/settings/topics.ts';
import { applyChanges, type Changes, type ClusterSettings, REMOVED } from '../state/settings/values.ts';
import { findHarm } from './harm.ts';
import { SETTINGS_LIMITS } from './limits.ts';
import { findUnreadableSecret } from './stored-secrets.ts';

/** What a command needs to change the cluster's settings. */
export interface ChangeIo {
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly sealKey: string;
  /** Reports whether the member at these client URLs responds. */
  responds(urls: readonly string[]): Promise<boolean>;
  say(line: string): void;
}

export interface ChangeOptions {
  /** Accepts a change of prefix, stores, ranges or issuer that existing objects or tokens do not survive. */
  readonly isForced?: boolean;
  readonly isDryRun?: boolean;
  /** Checks the result. Errors: UsageError. */
  readonly validate?: (settings: ClusterSettings) => Promise<void>;
}

/** The stored state, and the settings that all masters have confirmed. */
export interface Settled {
  readonly state: SettingsState;
  readonly current: ClusterSettings;
}

const UNATTENDED = 'the masters finish this change even if you interrupt the command';
const NOT_AGREED = 'the masters have not agreed on their settings yet; see keelson config diff';

/**
 * Changes settings, and resolves when every master runs with them. Errors: UsageError before anything is changed;
 * ExitError, also if the masters have reverted the change; StoreError.
 */
export async function changeSettings(io: ChangeIo, changes: Changes, options: ChangeOptions = {}): Promise<void> {
  const { state, current } = await prepare(io);
  const names = Object.keys(changes);
  const next = {
    ...current,
    values: applyChanges(current.values, changes),
    pinned: [...new Set([...current.pinned, ...names])],
  };
  await options.validate?.(next);
  const harm = findHarm(options.isForced ? withEncryptionOf(current, next) : current, next.values);
  if (harm !== undefined)
    throw new UsageError(
      `${harm.name}: ${harm.effect}${harm.name === PROVIDER_CONFIG ? '' : '; --force accepts that'}`,
    );
  const lost = PROVIDER_CONFIG in changes ? await findUnreadableSecret(io.kv, next, current) : undefined;
  if (lost !== undefined)
    throw new UsageError(`${PROVIDER_CONFIG}: ${lost} would be unreadable; rewrite the objects first`);
  for (const name of names) checkOverrides(io, state, { name, value: next.values[name] });
  if (SECRETS_ENCRYPTION in changes) await assertCanRewrite(io);
  if (options.isDryRun)
    return io.say(`would apply ${names.join(', ')} on ${state.masters.map(({ name }) => name).join(', ')}`);
  io.say(UNATTENDED);
  await propose(io, { state, current }, next);
}

/** Replaces the key of --secrets-encryption, and resolves with its name when all Secrets are rewritten. Errors: as above. */
export async function rotateSecretKey(io: ChangeIo): Promise<string> {
  const { state, current } = await prepare(io);
  if (PROVIDER_CONFIG in current.values)
    throw new UsageError(
      `this cluster's keys are in a file of yours; change them with keelson config set ${PROVIDER_CONFIG}=FILE`,
    );
  if (current.values[SECRETS_ENCRYPTION] !== 'true')
    throw new UsageError(`Secrets are not encrypted; run keelson config set ${SECRETS_ENCRYPTION}=true`);
  await assertCanRewrite(io);
  io.say(UNATTENDED);
  return (await propose(io, { state, current }, { ...current, keys: addKey(current.keys) })).keys.writing;
}

/** A rewrite that cannot finish would hold up every later change. */
async function assertCanRewrite({ kv }: ChangeIo): Promise<void> {
  const request = { action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NOSPACE };
  if ((await kv.alarm(request, CALL)).alarms.length > 0)
    throw createFailure('the store is full, so the Secrets cannot be rewritten; free space first. Nothing was changed');
}

/** Returns `next` with the encryption of `current`, so that only that can differ. */
function withEncryptionOf(current: ClusterSettings, next: ClusterSettings): ClusterSettings {
  return { ...next, values: applyChanges(next.values, { [PROVIDER_CONFIG]: current.values[PROVIDER_CONFIG] ?? null }) };
}

/** Checks that every master can take part, and waits for an earlier change. */
async function prepare(io: ChangeIo): Promise<Settled> {
  const { masters, record } = await readWhenReported(io);
  for (const { name, clientUrls, report } of masters) {
    if (!(await io.responds(clientUrls)))
      throw createFailure(
        `the master ${name} does not respond; start it, or run keelson cluster remove ${name}. Nothing was changed`,
      );
    if (report === undefined)
      throw createFailure(`the master ${name} is still starting, or must be upgraded first. Nothing was changed`);
  }
  if (record === undefined) throw createFailure(NOT_AGREED);
  if (record.changeVersion !== undefined) io.say('waiting for an earlier change');
  return waitForChange(io);
}

/** Reads the settings, even while they change. Errors: ExitError; StoreError. */
export async function readSettled(io: ChangeIo): Promise<Settled> {
  const state = await readWhenReported(io);
  const current = openRecord(state.record, io.sealKey)?.current;
  if (current !== undefined) return { state, current };
  throw createFailure(state.record === undefined ? NOT_AGREED : 'the CAs are being rotated; try again afterwards');
}

/** Resolves when no change is under way. Errors: ExitError. */
export const waitForChange = (io: ChangeIo): Promise<Settled> => waitUntil(io, () => true);

/** Reads the state. A new master is ready a moment before its first report, so this waits briefly for missing ones. */
async function readWhenReported({ kv, clock }: ChangeIo): Promise<SettingsState> {
  const untilMs = clock.nowMs() + SETTINGS_LIMITS.firstReportMs;
  for (; ; await sleep(clock, MASTER_LIMITS.retryMs)) {
    const state = await readState(kv);
    const isComplete = state.record !== undefined && state.masters.every(({ report }) => report !== undefined);
    if (isComplete || clock.nowMs() >= untilMs) return state;
  }
}

function checkOverrides(
  io: ChangeIo,
  { masters }: SettingsState,
  { name, value }: { readonly name: string; readonly value: unknown },
): void {
  const differing = masters.filter(
    ({ report }) =>
      report?.sources[name] !== undefined && !isDeepStrictEqual(openReport(report, io.sealKey)?.[name], value),
  );
  const keeping = differing.filter(({ report }) => report?.sources[name] !== REMOVED);
  for (const master of differing.filter((each) => !keeping.includes(each)))
    io.say(`warning: ${master.name} uses the default of ${name} until you restart it`);
  if (keeping.length === 0) return;
  const places = keeping.map((master) => `${master.name} (${master.report?.sources[name]})`).join(', ');
  const problem = `${name} is also set on ${places}, which takes precedence; remove it there and restart`;
  if (guardsData(name) || keeping.length === masters.length)
    throw new UsageError(`${problem}, then repeat this command`);
  io.say(`warning: ${problem}`);
}

/** Resolves when every master runs with `next`. Errors: ExitError, also if they have reverted it; StoreError. */
export async function propose(
  io: ChangeIo,
  { state, current }: Settled,
  next: ClusterSettings,
): Promise<ClusterSettings> {
  const change = { ...next, version: nextVersion(state) };
  await write(io, state, { current, change });
  const revertedIn = ({ record }: SettingsState): string | undefined =>
    (record?.reverted?.version ?? 0) >= change.version ? record?.reverted?.reason : undefined;
  const end = await waitUntil(io, ({ state: now, current: settings }) => {
    // A master that is down keeps reporting a reverted version, so the revert awaits only those that respond.
    if (revertedIn(now) !== undefined) return areOthersDown(io, now);
    return areKeysSettled(settings) && laggingIn(now).length === 0;
  });
  const reason = revertedIn(end.state);
  if (reason !== undefined) throw createFailure(`the change was reverted: ${reason}`);
  return end.current;
}

/** Records a version with the same values and keys, which needs no master's consent. Errors: ExitError; StoreError. */
export async function amend(io: ChangeIo, { state }: Settled, next: ClusterSettings): Promise<void> {
  await write(io, state, { current: { ...next, version: nextVersion(state) } });
  await waitUntil(io, ({ state: now }) => areOthersDown(io, now));
}

async function write({ kv, sealKey }: ChangeIo, seen: SettingsState, versions: Versions): Promise<void> {
  if (!(await writeVersions(kv, versions, { seen, sealKey })))
    throw createFailure('the settings were changed at the same time; run this command again');
}

/** Reports whether every master either runs the newest version or does not respond. */
const areOthersDown = async (io: ChangeIo, state: SettingsState): Promise<boolean> =>
  !(await Promise.all(laggingIn(state).map(({ clientUrls }) => io.responds(clientUrls)))).includes(true);

const laggingIn = ({ record, masters }: SettingsState): SettingsState['masters'] =>
  masters.filter(({ report }) => report?.version !== (record?.changeVersion ?? record?.version));

/** Prints the progress until no change is under way and `isDone` holds. */
async function waitUntil(io: ChangeIo, isDone: (settled: Settled) => boolean | Promise<boolean>): Promise<Settled> {
  const { kv, clock } = io;
  let [shown, untilMs] = ['', clock.nowMs() + SETTINGS_LIMITS.commandMs];
  for (; clock.nowMs() < untilMs; await sleep(clock, MASTER_LIMITS.retryMs)) {
    const state = await readState(kv).catch(() => undefined);
    if (state === undefined) continue;
    const versions = openRecord(state.record, io.sealKey);
    if (versions === undefined) throw createFailure('the CAs are being rotated; afterwards, check keelson config get');
    const { current, change } = versions;
    if (change === undefined && (await isDone({ state, current }))) return { state, current };
    const awaited = laggingIn(state)
      .map(({ name }) => name)
      .join(', ');
    const line =
      change && awaited
        ? `version ${change.version}: waiting for ${awaited}`
        : current.keys.isRewritten
          ? shown
          : 'rewriting the Secrets';
    if (line === shown) continue;
    io.say(line);
    [shown, untilMs] = [line, clock.nowMs() + SETTINGS_LIMITS.commandMs];
  }
  throw createFailure('the change is not finished, and the masters continue with it; see keelson status');
}
