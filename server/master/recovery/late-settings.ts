/** Applies the settings of an archive that is read only after its recovery. */

import { backoffMs } from '../../../base/backoff.ts';
import { messageOf } from '../../../base/error-message.ts';
import { Settings } from '../../../config/settings.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { checkRollout, rolloutIoOf } from '../rollout/command.ts';
import { storeVersions } from '../settings/change.ts';
import { trySettings } from '../settings/convert.ts';
import { findHarm } from '../settings/harm.ts';
import type { MasterMachine } from '../state/directory.ts';
import type { Master } from '../state/master.ts';
import { nextVersion, type SettingsState } from '../state/settings/record.ts';
import { topicOf } from '../state/settings/topics.ts';
import type { ClusterSettings, UncheckedArchive } from '../state/settings/values.ts';
import type { Evidence } from './evidence.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { findLateSettings, takeLateSettings } from './settings.ts';

const FIRST_RETRY_MS = 2 * RECOVERY_LIMITS.catchUpRetryMs;

interface Occasion {
  readonly named: UncheckedArchive;
  readonly evidence: Evidence;
  /** The record, in which no change is under way, and its settings. */
  readonly seen: SettingsState;
  readonly current: ClusterSettings;
  readonly isLeader: boolean;
}

/** Proposes late settings as an ordinary change, which the masters try one at a time and may revert. */
export class LateSettings {
  readonly #master: Master;
  readonly #kv: KvClient;
  /** Each attempt restarts an API server, so the pause after a revert doubles. */
  #attempts = 0;
  #retryAtMs = 0;

  constructor(master: Master, kv: KvClient) {
    this.#master = master;
    this.#kv = kv;
  }

  /** Takes one step, and reports whether nothing is left to apply. Errors: ExitError with advice for `keelson status`. */
  async apply(occasion: Occasion): Promise<boolean> {
    const { named, evidence, seen, current, isLeader } = occasion;
    const late = findLateSettings(current, { named, evidence });
    const isOverridden = (name: string): boolean => seen.masters.every(({ report }) => report?.sources[name]);
    const names = late?.names.filter((name) => !isOverridden(name)) ?? [];
    if (late === undefined || names.length === 0) return true;
    // A master that is starting has yet to report its flags.
    if (!isLeader || seen.masters.some(({ isOwn, report }) => isOwn && report?.isProven !== true)) return false;
    try {
      await this.#propose(occasion, { names, from: late.from });
      return false;
    } catch (error) {
      // The status shortens a long text, so the advice precedes the details.
      throw createFailure(
        `newer settings in the archive are not applied; to keep the present ones instead, run keelson backup forget. They are ${names.join(', ')}: ${messageOf(error)}`,
      );
    }
  }

  async #propose(
    { named, seen, current }: Occasion,
    { names, from }: { readonly names: readonly string[]; readonly from: ClusterSettings },
  ): Promise<void> {
    const { machine, logger } = this.#master;
    if (named.baseline === undefined) throw createFailure('the recovery was made by an earlier release');
    const reverted = seen.record?.reverted;
    if (reverted !== undefined && reverted.version > current.version && machine.clock.nowMs() < this.#retryAtMs)
      throw createFailure(reverted.reason);
    // A topic that does not fit must not hold up the others, such as the removal of a token.
    let next = current;
    const faults: string[] = [];
    for (const topic of new Set(names.map(topicOf))) {
      const tried = takeLateSettings(next, { from, names: names.filter((name) => topicOf(name) === topic) });
      const fault = findHarm(current, tried.values)?.effect ?? (await findFault(tried, machine));
      if (fault === undefined) next = tried;
      else faults.push(fault);
    }
    if (next === current) throw createFailure(faults.join('; '));
    const io = rolloutIoOf(machine, this.#kv, { print: () => undefined, timeoutMs: RECOVERY_LIMITS.contactMs });
    const state = await checkRollout(io, 'settings');
    if (state.settings.revision !== seen.revision) return;
    const change = { ...next, version: Math.max(nextVersion(seen), from.version + 1) };
    if (!(await storeVersions(io.kv, state, { current, change, sealKey: io.sealKey() }))) return;
    this.#retryAtMs =
      machine.clock.nowMs() +
      backoffMs(this.#attempts++, { firstMs: FIRST_RETRY_MS, longestMs: Number.POSITIVE_INFINITY });
    logger.warn({ settings: names }, 'applying newer settings from the archive');
  }
}

const findFault = (settings: ClusterSettings, machine: MasterMachine): Promise<string | undefined> =>
  trySettings(settings, { machine, given: Settings.of('master'), read: () => undefined }).catch((error: unknown) =>
    error instanceof UsageError ? error.message : Promise.reject(error),
  );
