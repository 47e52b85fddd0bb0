import { createHash } from 'node:crypto';
import { FAULT_GROUPS, type FaultGroup, randomRuns, systematicRuns, type Trace } from './explore.ts';
import { type Fault, identityOf } from './fault.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { TrialResult } from './trial.ts';
import type { Coverage, UntriedReason } from './verdict.ts';

export interface PlanOptions {
  /** Undefined: all systematic runs, then `RUNNER_LIMITS.randomRuns`. */
  readonly runs: number | undefined;
  readonly groups: readonly FaultGroup[];
  readonly seed: number;
  /** `index` counts from 1. */
  readonly shard: { readonly index: number; readonly count: number };
}

type Faults = readonly Fault[];

/** Hands out the runs of a search, and knows which faults they have tried. */
export class SearchPlan {
  readonly #trace: Trace;
  readonly #options: PlanOptions;
  readonly #random: Generator<Faults>;
  readonly #queue: Faults[];
  /** The systematic runs that are in progress. */
  readonly #open = new Set<Faults>();
  /** These three are by `identityOf`. */
  readonly #tried = new Set<string>();
  readonly #again = new Set<string>();
  readonly #misses = new Map<string, UntriedReason[]>();
  #started = 0;
  #randomLeft: number;

  constructor(trace: Trace, options: PlanOptions) {
    const { runs, groups, seed, shard } = options;
    this.#trace = trace;
    this.#options = options;
    this.#queue = [...systematicRuns(trace, groups, (fault) => this.#isInShard(fault))];
    this.#random = randomRuns(trace, groups, (seed + shard.index - 1) % 2 ** 32);
    this.#randomLeft = runs ?? Math.ceil(RUNNER_LIMITS.randomRuns / shard.count);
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
    if (systematic !== undefined) this.#open.add(systematic);
    else if (this.#randomLeft === 0) return undefined;
    else this.#randomLeft--;
    this.#started++;
    return systematic ?? this.#random.next().value;
  }

  /** Records the result of a run. Faults that it did not try get another one. */
  note(faults: Faults, { fired, step, inconclusive }: Pick<TrialResult, 'fired' | 'step' | 'inconclusive'>): void {
    if (!this.#open.delete(faults)) return;
    const occurred = new Set(fired.map(identityOf));
    // After an inconclusive step, nothing is known about the last fault.
    for (const fault of inconclusive === undefined ? fired : fired.slice(0, -1)) this.#tried.add(identityOf(fault));
    for (const [i, fault] of faults.entries()) {
      const id = identityOf(fault);
      if (this.#tried.has(id)) continue;
      const misses = this.#misses.get(id) ?? [];
      if (i === 0 || fault.at.step <= step) misses.push(occurred.has(id) ? 'inconclusive' : 'did not occur');
      this.#misses.set(id, misses);
      if (misses.length < RUNNER_LIMITS.chances) this.#again.add(id);
    }
  }

  /** Returns the systematic faults of every group, including those that were not chosen. */
  coverage(): readonly Coverage[] {
    return FAULT_GROUPS.map((group) => {
      const faults = systematicRuns(this.#trace, [group]).flat();
      const untried = faults
        .filter((fault) => !this.#tried.has(identityOf(fault)))
        .map((fault) => ({ fault, reason: this.#reasonFor(fault, group) }));
      return { group, tried: faults.length - untried.length, untried };
    });
  }

  #reasonFor(fault: Fault, group: FaultGroup): UntriedReason {
    if (!this.#options.groups.includes(group)) return 'not in --faults';
    if (!this.#isInShard(fault)) return 'in other shards';
    return this.#misses.get(identityOf(fault))?.at(-1) ?? 'not reached';
  }

  /** Each shard has its own baseline, so a fault's shard must not depend on the other faults. */
  #isInShard(fault: Fault): boolean {
    const { index, count } = this.#options.shard;
    return createHash('sha256').update(identityOf(fault)).digest().readUInt32BE() % count === index - 1;
  }
}
