import {
  nextVersion,
  openReport,
  type RecordUpdate,
  type SettingsState,
  type Versions,
} from '../state/settings/record.ts';
import { nextKeys, PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import { guardsData, topicOf } from '../state/settings/topics.ts';
import { type ClusterSettings, differingNames, pick, type Values } from '../state/settings/values.ts';
import { SETTINGS_LIMITS } from './limits.ts';

/** The stored state as one master sees it. */
export interface View {
  readonly state: SettingsState;
  /** The names of the masters for which a change waits. */
  readonly awaited: readonly string[];
  readonly sealKey: string;
  /** Undefined if there is no record, or `sealKey` does not open it. */
  readonly versions: Versions | undefined;
  /** How long neither the record nor the version of any master has changed. */
  readonly idleMs: number;
}

/**
 * Returns the record's next state, `rewrite` if the Secrets must be rewritten first, or undefined if nothing is due.
 * Every master decides, and the first to write wins, so that a change depends on no command and no particular master.
 */
export function decideUpdate(view: View, copy: ClusterSettings): RecordUpdate | 'rewrite' | undefined {
  const { state, sealKey, versions } = view;
  if (state.masters.length === 0) return undefined;
  if (versions?.change !== undefined) return concludeChange(view, versions.current, versions.change);
  const running = state.masters.map(({ report }) => openReport(report, sealKey)).filter((each) => each !== undefined);
  // A master has not reported yet, or is at another stage of a CA rotation.
  if (running.length < state.masters.length) return undefined;
  if (state.record !== undefined && versions === undefined) return reseal(state, copy);
  if ((state.record?.version ?? 0) !== copy.version) return undefined;
  if (!state.masters.every(({ report }) => report?.version === copy.version && report.isProven)) return undefined;
  return adoptAgreed(state, copy, running) ?? (versions && advanceEncryption(view, copy, running));
}

/** Writes the record again from a master's copy, after a rotation of the CAs has replaced the key that opens it. */
function reseal(state: SettingsState, copy: ClusterSettings): RecordUpdate | undefined {
  const revertReason = 'the CAs were rotated at the same time';
  if (state.record?.version === copy.version) return { current: copy, revertReason };
  // A version that no master has run records only what they agree on or have rewritten, which they determine again.
  const isNewest = state.masters.every(({ report }) => (report?.version ?? 0) <= copy.version);
  return isNewest ? { current: { ...copy, version: nextVersion(state) }, revertReason } : undefined;
}

function concludeChange(
  { awaited, idleMs }: View,
  current: ClusterSettings,
  change: ClusterSettings,
): RecordUpdate | undefined {
  if (awaited.length === 0) return { current: change };
  // A step of the encryption would only be proposed again, and does no harm while it waits.
  const mayWait = differingNames(current.values, change.values).every((name) => name === SECRETS_ENCRYPTION);
  if (mayWait || idleMs < SETTINGS_LIMITS.stalledMs) return undefined;
  return { current, revertReason: `${awaited.join(', ')} did not apply it in time, or did not stay ready` };
}

/** Records what all masters run with. A topic is taken as a whole, because its settings depend on each other. */
function adoptAgreed(
  state: SettingsState,
  copy: ClusterSettings,
  running: readonly Values[],
): RecordUpdate | undefined {
  const [first = {}] = running;
  const disputed = running.flatMap((values) => differingNames(first, values));
  if (state.record === undefined && disputed.some((name) => guardsData(name) && name !== SECRETS_ENCRYPTION))
    return undefined;
  const isDisputed = (name: string): boolean => disputed.some((other) => topicOf(other) === topicOf(name));
  const values = { ...pick(copy.values, isDisputed), ...pick(first, (name) => !isDisputed(name)) };
  const changed = differingNames(copy.values, values);
  if (state.record !== undefined && changed.length === 0) return undefined;
  const pinned = copy.pinned.filter((name) => !changed.includes(name));
  return { current: { ...copy, version: nextVersion(state), values, pinned } };
}

function advanceEncryption(
  { state, idleMs }: View,
  current: ClusterSettings,
  running: readonly Values[],
): RecordUpdate | 'rewrite' | undefined {
  // A master with a file of its own would not get the keys.
  if (running.some((values) => PROVIDER_CONFIG in values)) return undefined;
  const hasFailed = (state.record?.reverted?.version ?? 0) > current.version;
  if (hasFailed && idleMs < SETTINGS_LIMITS.keyRetryMs) return undefined;
  // No master can encrypt by itself, so the flag of one switches it on for all.
  const isAsked =
    !current.pinned.includes(SECRETS_ENCRYPTION) && running.some((own) => own[SECRETS_ENCRYPTION] === 'true');
  const values = isAsked ? { ...current.values, [SECRETS_ENCRYPTION]: 'true' } : current.values;
  const keys = nextKeys({ values, keys: current.keys });
  if (keys !== undefined) return { current, change: { ...current, version: nextVersion(state), values, keys } };
  return current.keys.isRewritten ? undefined : 'rewrite';
}
