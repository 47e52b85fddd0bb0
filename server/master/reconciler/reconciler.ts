import { backoffMs } from '../../../base/backoff.ts';
import { messageOf } from '../../../base/error-message.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../../io/interfaces.ts';
import { every } from '../../../io/timers.ts';
import type { MetricSample } from '../../../member/observer.ts';
import { CALL } from '../../host/limits.ts';
import { WITHOUT_QUORUM } from '../../process/explain.ts';
import type { Records } from '../state/store.ts';
import { RECONCILER_LIMITS as LIMITS } from './limits.ts';
import { RecordCache } from './record-cache.ts';

/** Work that brings one part of a master to its desired state. It can be interrupted and repeated at any point. */
export interface Reconciler {
  /** Its name in the log, in `keelson status` and in the metrics. */
  readonly name: string;
  /** It runs at its start, and whenever one of these has changed. */
  readonly inputs: {
    readonly records?: readonly { readonly key: string }[];
    readonly members?: true;
    /** Returns state of this process, which is compared as JSON. */
    readonly local?: () => unknown;
    /** The longest time between two runs, for inputs that cannot be compared, such as the archive. */
    readonly everyMs?: number;
  };
  /** Set if it changes the master's files or takes the masters' lock. Such reconcilers run one at a time. */
  readonly isExclusive?: true;
  readonly maxBackoffMs?: number;
  /** Returns `AGAIN` if it is waiting for something other than its inputs. */
  reconcile(): Promise<unknown>;
}

export const AGAIN = Symbol('again');

/** The failures of a reconciler since its process started. */
export interface ReconcilerStatus {
  readonly name: string;
  readonly failures: number;
  /** Its last error, if it keeps failing. */
  readonly error?: string | undefined;
}

interface Entry {
  readonly reconciler: Reconciler;
  /** Its inputs before its last run. */
  seen: string;
  dueMs: number;
  isBusy: boolean;
  failures: number;
  /** Its failures since its last success. */
  streak?:
    | { readonly count: number; readonly sinceMs: number; readonly lastMs: number; readonly error: string }
    | undefined;
}

interface Sample {
  readonly records: Records;
  readonly members: string;
}

interface ReconcilerIo {
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** A client of the process's own member, if a reconciler has inputs in the store. */
  readonly kv?: KvClient;
}

/** Runs the reconcilers of one process. A watch reports changed records, and one timer compares the other inputs. */
export class Reconcilers {
  readonly #io: ReconcilerIo;
  readonly #cancel: () => void;
  readonly #entries: Entry[] = [];
  readonly #records: RecordCache | undefined;
  #exclusive: Promise<void> = Promise.resolve();
  /** Cleared until the next tick, so that reconcilers that write each other's records cannot spin. */
  #mayWake = true;
  #isStopped = false;

  constructor(io: ReconcilerIo) {
    this.#io = io;
    this.#records = io.kv && new RecordCache(io.kv, () => this.#wake());
    this.#cancel = every(io.clock, LIMITS.tickMs, () => {
      this.#mayWake = true;
      void this.#visit(this.#entries);
    });
  }

  /** Starts reconcilers, and resolves after their first runs, even if those fail. */
  start(...reconcilers: readonly Reconciler[]): Promise<unknown> {
    const added = reconcilers.map((reconciler) => ({ reconciler, seen: '', dueMs: 0, isBusy: false, failures: 0 }));
    this.#entries.push(...added);
    for (const { key } of reconcilers.flatMap(({ inputs }) => inputs.records ?? [])) this.#records?.add(key);
    return this.#visit(added);
  }

  /** Stops the reconcilers. A run that has begun continues, but no further one begins. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel();
    this.#records?.close();
  }

  status(): readonly ReconcilerStatus[] {
    return this.#entries.map(({ reconciler: { name }, failures, streak }) => ({
      name,
      failures,
      error: streak !== undefined && streak.lastMs - streak.sinceMs >= LIMITS.failingMs ? streak.error : undefined,
    }));
  }

  #wake(): void {
    if (!this.#mayWake) return;
    this.#mayWake = false;
    // The timer lets the changes of one transaction arrive together.
    this.#io.clock.after(0, () => {
      void this.#visit(this.#entries.filter(({ reconciler, streak }) => reconciler.inputs.records && !streak));
    });
  }

  #visit(entries: readonly Entry[]): Promise<unknown> {
    // Timers are not exact, and a run must not slip to the next tick.
    const nowMs = this.#io.clock.nowMs() + LIMITS.tickMs / 2;
    const idle = entries.filter(({ isBusy, streak, dueMs }) => !isBusy && (streak === undefined || nowMs >= dueMs));
    const sample = this.#sample(idle).catch(() => undefined);
    const visit = async (entry: Entry): Promise<void> => {
      const { inputs, isExclusive } = entry.reconciler;
      entry.isBusy = true;
      const seen = describeInputs(inputs, inputs.records || inputs.members ? await sample : undefined);
      if (seen !== entry.seen || nowMs >= entry.dueMs) {
        entry.seen = seen;
        if (isExclusive) this.#exclusive = this.#exclusive.then(() => this.#run(entry));
        await (isExclusive ? this.#exclusive : this.#run(entry));
      }
      entry.isBusy = false;
    };
    return Promise.all(idle.map(visit));
  }

  async #sample(entries: readonly Entry[]): Promise<Sample | undefined> {
    const list = entries.some(({ reconciler }) => reconciler.inputs.members)
      ? await this.#io.kv?.memberList({ linearizable: false }, CALL)
      : undefined;
    return {
      records: (await this.#records?.read()) ?? new Map(),
      members: (list?.members ?? []).map((member) => Object.values(member).join()).join(),
    };
  }

  async #run(entry: Entry): Promise<void> {
    const { clock, logger } = this.#io;
    const { reconciler } = entry;
    const startMs = clock.nowMs();
    try {
      const result = this.#isStopped || (await reconciler.reconcile());
      entry.dueMs = result === AGAIN ? 0 : startMs + (reconciler.inputs.everyMs ?? LIMITS.resyncMs);
      if (entry.streak !== undefined && !this.#isStopped)
        logger.info({ reconciler: reconciler.name }, 'a reconciler works again');
      entry.streak = undefined;
    } catch (error) {
      if (isOutage(error) || this.#isStopped) entry.dueMs = 0;
      else this.#noteFailure(entry, error);
    }
  }

  #noteFailure(entry: Entry, err: unknown): void {
    const { name, maxBackoffMs = LIMITS.maxBackoffMs } = entry.reconciler;
    const lastMs = this.#io.clock.nowMs();
    const { count = 0, sinceMs = lastMs } = entry.streak ?? {};
    const error = messageOf(err).slice(0, LIMITS.errorChars);
    if (error !== entry.streak?.error) this.#io.logger.warn({ err, reconciler: name }, 'a reconciler has failed');
    entry.failures++;
    entry.streak = { count: count + 1, sinceMs, lastMs, error };
    entry.dueMs = lastMs + backoffMs(count, { firstMs: LIMITS.tickMs, longestMs: maxBackoffMs });
  }
}

/**
 * Reports whether an error means that the store is unavailable. The member and `keelson status` report that, so it is
 * no failure of a reconciler.
 */
const isOutage = (error: unknown): boolean =>
  error instanceof StoreError &&
  (WITHOUT_QUORUM.has(error.code) || ['STOPPED', 'LEADER_CHANGED', 'CORRUPT'].includes(error.code));

function describeInputs({ records = [], members, local }: Reconciler['inputs'], sample: Sample | undefined): string {
  let text = `${members && sample?.members} `;
  try {
    text += JSON.stringify(local?.());
  } catch {
    // The run meets the same error, and reports it.
  }
  for (const { key, modRevision } of sample?.records.values() ?? [])
    if (records.some((record) => key.startsWith(record.key))) text += ` ${modRevision}`;
  return text;
}

/** Returns the metrics of a master's reconcilers. */
export const reconcilerMetrics = (all: readonly ReconcilerStatus[]): readonly MetricSample[] => [
  ...all.map(({ name, failures }) => ({ ...FAILURES_METRIC, labels: { reconciler: name }, value: failures })),
  ...all.map(({ name, error }) => ({
    ...FAILING_METRIC,
    labels: { reconciler: name },
    value: Number(error !== undefined),
  })),
];

const FAILURES_METRIC = {
  name: 'keelson_master_reconciler_failures_total',
  help: 'Failed runs of a reconciler.',
  type: 'counter',
} as const;
export const FAILING_METRIC = {
  name: 'keelson_master_reconciler_failing',
  help: 'Whether a reconciler keeps failing.',
  type: 'gauge',
} as const;
