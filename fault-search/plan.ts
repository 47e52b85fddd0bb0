import { createHash } from 'node:crypto';
import { filledRuns, isSelected, randomRuns, stepOf, systematicRuns, type Trace } from './explore.ts';
import { type Fault, identityOf } from './fault.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { TrialResult } from './trial/types.ts';
import type { Coverage, FaultOutcome, RunRecord } from './verdict.ts';
import { FAULT_GROUPS, type FaultGroup, type FaultSelector } from './vocabulary.ts';

export interface PlanOptions {
  /** Undefined: all systematic runs, then `RUNNER_LIMITS.randomRuns`. */
  readonly runs: number | undefined;
  readonly selectors: readonly FaultSelector[];
  readonly seed: number;
  /** Whether a systematic run may have faults of several kinds. */
  readonly mixesKinds?: boolean;
  /** `index` counts from 1. */
  readonly shard: { readonly index: number; readonly count: number };
}

type Faults = readonly Fault[];
type Miss = Extract<FaultOutcome, { type: 'untestable' }>['reason'];

/** Hands out the runs of a search, and derives the outcome of each fault from their results. */
export class SearchPlan {
  readonly #trace: Trace;
  readonly #options: PlanOptions;
  readonly #random: Generator<Faults>;
  readonly #queue: Faults[];
  /** The systematic runs that are in progress, each with the faults that it has not handed back. */
  readonly #open = new Map<Faults, Faults>();
  /** These two are by `identityOf`. */
  readonly #again = new Set<string>();
  readonly #misses = new Map<string, readonly Miss[]>();
  #started = 0;
  #randomLeft: number;

  constructor(trace: Trace, options: PlanOptions) {
    const { runs, selectors, seed, shard } = options;
    this.#trace = trace;
    this.#options = options;
    const systematic = systematicRuns(trace, selectors, (fault) => this.#isInShard(fault));
    this.#queue = [...(options.mixesKinds ? filledRuns(systematic) : systematic)];
    this.#random = randomRuns(trace, selectors, (seed + shard.index - 1) % 2 ** 32);
    this.#randomLeft = runs ?? Math.ceil(RUNNER_LIMITS.randomRuns / shard.count);
  }

  /** The systematic runs that have not started. */
  get queued(): readonly Faults[] {
    return this.#queue;
  }

  /** The number of runs that are intended. It grows when faults need another run. */
  get size(): number {
    return this.#options.runs ?? this.#started + this.#queue.length + this.#randomLeft;
  }

  /** Returns the faults of the next run, if there is one now. */
  take(): Faults | undefined {
    if (this.#started === this.#options.runs) return undefined;
    if (this.#queue.length === 0 && this.#again.size > 0)
      this.#queue.push(...systematicRuns(this.#trace, FAULT_GROUPS, (fault) => this.#again.delete(identityOf(fault))));
    const systematic = this.#queue.shift();
    if (systematic !== undefined) this.#open.set(systematic, systematic);
    else if (this.#randomLeft === 0) return undefined;
    else this.#randomLeft--;
    this.#started++;
    return systematic ?? this.#random.next().value;
  }

  /** Reports whether a run in progress is a systematic one. */
  isSystematic(faults: Faults): boolean {
    return this.#open.has(faults);
  }

  /** Hands the faults after a step to other runs, because their own run waits or has ended there. */
  withdraw(faults: Faults, { fired, step }: Pick<TrialResult, 'fired' | 'step'>): void {
    const held = this.#open.get(faults);
    if (held === undefined) return;
    const occurred = fired.map(identityOf);
    // The first fault stays, so that every run decides a fault or uses up one of its chances.
    const kept = held.filter((fault, i) => i === 0 || stepOf(fault) <= step || occurred.includes(identityOf(fault)));
    for (const fault of held) if (!kept.includes(fault)) this.#again.add(identityOf(fault));
    this.#open.set(faults, kept);
  }

  /** Records the end of a run. Faults that it did not test get another one. */
  finish(faults: Faults, { fired, step, inconclusive }: Pick<TrialResult, 'fired' | 'step' | 'inconclusive'>): void {
    this.withdraw(faults, { fired, step });
    const occurred = fired.map(identityOf);
    // After an inconclusive step, nothing is known about the last fault.
    const tested = inconclusive === undefined ? occurred : occurred.slice(0, -1);
    for (const id of this.#open.get(faults)?.map(identityOf) ?? []) {
      if (tested.includes(id)) continue;
      const miss = occurred.includes(id) ? 'inconclusive' : 'did not occur';
      const misses: readonly Miss[] = [...(this.#misses.get(id) ?? []), miss];
      this.#misses.set(id, misses);
      if (misses.length < RUNNER_LIMITS.chances) this.#again.add(id);
    }
    this.#open.delete(faults);
  }

  /** Returns the systematic faults of every group, including those that were not chosen. */
  coverage(runs: readonly RunRecord[]): readonly Coverage[] {
    const shown = outcomesOf(runs);
    return FAULT_GROUPS.map((group) => {
      const faults = systematicRuns(this.#trace, [group]).flat();
      const untried = faults.flatMap((fault) => {
        const outcome = shown.get(identityOf(fault)) ?? this.#outcomeWithoutResult(fault, group);
        return outcome.type === 'decided' ? [] : { ...outcome, fault };
      });
      return { group, tried: faults.length - untried.length, untried };
    });
  }

  #outcomeWithoutResult(fault: Fault, group: FaultGroup): FaultOutcome {
    if (!isSelected(fault, group, this.#options.selectors)) return { type: 'excluded', reason: 'not in --faults' };
    if (!this.#isInShard(fault)) return { type: 'excluded', reason: 'in other shards' };
    const reason = this.#misses.get(identityOf(fault))?.[RUNNER_LIMITS.chances - 1];
    return reason === undefined ? { type: 'open', reason: 'not reached' } : { type: 'untestable', reason };
  }

  /** Each shard has its own baseline, so a fault's shard must not depend on the other faults. */
  #isInShard(fault: Fault): boolean {
    const { index, count } = this.#options.shard;
    return createHash('sha256').update(identityOf(fault)).digest().readUInt32BE() % count === index - 1;
  }
}

/** Returns the outcomes that runs have shown, by `identityOf`. Faults of a random run can hide one another. */
function outcomesOf(runs: readonly RunRecord[]): ReadonlyMap<string, FaultOutcome> {
  const outcomes = new Map<string, FaultOutcome>();
  for (const { faults, result } of runs.filter(({ isSystematic }) => isSystematic))
    for (const id of (result === 'inconclusive' ? faults.slice(0, -1) : faults).map(identityOf))
      if (outcomes.get(id)?.type !== 'open') outcomes.set(id, OUTCOMES[result]);
  return outcomes;
}

const OUTCOMES: Readonly<Record<RunRecord['result'], FaultOutcome>> = {
  passed: { type: 'decided', result: 'passed' },
  repaired: { type: 'decided', result: 'repaired' },
  accepted: { type: 'decided', result: 'accepted' },
  failed: { type: 'decided', result: 'failed' },
  // The steps before the inconclusive one have matched the baseline.
  inconclusive: { type: 'decided', result: 'passed' },
  // Any fault of the run may have caused its finding.
  unconfirmed: { type: 'open', reason: 'undecided' },
};
