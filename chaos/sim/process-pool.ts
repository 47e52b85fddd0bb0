/** The lifecycle of a master's API-server processes under faults, with the real pool and models of the processes. */

import { assert } from '../../base/assert.ts';
import { Cancellation } from '../../base/cancel.ts';
import { Prng } from '../../base/prng.ts';
import { UsageError } from '../../config/usage-error.ts';
import { sleep, untilAborted } from '../../io/timers.ts';
import type { ServerReport } from '../../server/master/run/runtime.ts';
import type { ProcessEvent, Signal } from '../../server/master-process/workers/lifecycle-types.ts';
import { type PooledProcess, WorkerPool } from '../../server/master-process/workers/pool.ts';
import { causeOf } from '../../server/process/ending.ts';
import { SimClock } from './clock.ts';

const DEFECTS = [
  'cannot be created',
  'rejects its settings',
  'never starts',
  'is never ready',
  'never drains',
] as const;
type Defect = (typeof DEFECTS)[number];

/** Longer than the deadlines of four batches. */
const REPLACEMENT_MS = 800_000;
const HANG_MS = 12_000;

/** Runs one seed, and returns the outcomes of its replacements. Errors: AssertionError if an invariant is violated. */
export async function simulatePool(seed: number): Promise<readonly string[]> {
  const scene = new Scene(seed);
  const { pool, prng, clock, count } = scene;
  const outcomes: string[] = [];
  pool.start();
  if (prng.chance(0.9)) {
    scene.disturb();
    await clock.run(60_000);
    scene.defectShare = prng.pick([0, 0.2, 1]);
    for (let round = 0; round < 3; round++) {
      scene.disturb();
      outcomes.push(await scene.finish(scene.replace({ mustBeReady: prng.chance(0.8) }), REPLACEMENT_MS));
    }
    scene.defectShare = 0;
    await clock.run(60_000);
    assert((await scene.finish(scene.replace(), REPLACEMENT_MS)) === 'replaced', 'a replacement repairs every process');
    scene.leastServing = count - Math.ceil(count / 4);
    await scene.finish(scene.replace(), REPLACEMENT_MS);
    assert(pool.serving.length === count && scene.isWhole && scene.starts === 1, 'all serve, and the master knows it');
    scene.leastServing = 0;
  }
  const interrupted = prng.chance(0.7) && !pool.isStarting ? scene.replace() : 'none';
  scene.disturb();
  await clock.run(prng.between(0, 8_000));
  const [outcome] = await scene.finish(Promise.all([interrupted, pool.stop()]), 30_000);
  await clock.run(60_000);
  assert(scene.alive.size === 0 && scene.portClosed.aborted, 'a stop leaves no process and no port');
  return [...outcomes, outcome];
}

class Scene {
  readonly clock = new SimClock();
  readonly prng: Prng;
  readonly count: number;
  readonly pool: WorkerPool<ModelProcess>;
  readonly alive = new Map<number, ModelProcess>();
  readonly portOpened = new Cancellation();
  readonly portClosed = new Cancellation();
  /** The keys that a new process reads. */
  digest = 0;
  defectShare = 0;
  leastServing = 0;
  /** What the master has heard. */
  starts = 0;
  isWhole = false;

  constructor(seed: number) {
    this.prng = new Prng(seed);
    this.count = this.prng.pick([2, 2, 3, 4, 7]);
    this.pool = new WorkerPool({
      count: this.count,
      clock: this.clock,
      spawn: (index, emit) => new ModelProcess(this, index, emit),
      report: (report) => this.#onReport(report),
      openPort: () => this.portOpened.abort(),
      closePort: () => this.portClosed.abort(),
    });
  }

  /** Schedules a few faults in the next seconds. */
  disturb(): void {
    const { prng } = this;
    for (let faults = prng.between(0, 3); faults > 0; faults--)
      this.clock.after(prng.between(0, 10_000), () => {
        const victim = this.alive.get(prng.between(0, this.count - 1));
        if (prng.chance(0.3)) victim?.freeze();
        else victim?.signal(prng.pick(['SIGKILL', 'SIGTERM'] as const));
      });
  }

  replace({ mustBeReady = true } = {}): Promise<string> {
    const digest = String(++this.digest);
    return this.pool.replace({ mustBeReady }).then(
      () => {
        assert(this.#allHave(digest), 'no old process outlasts a successful replacement');
        return 'replaced';
      },
      ({ message }: Error) => message,
    );
  }

  /** Runs until `work` has ended, and checks the invariants after each timer. */
  async finish<T>(work: Promise<T>, limitMs: number): Promise<T> {
    const ended = new Cancellation();
    work.finally(() => ended.abort()).catch(() => undefined);
    const isDone = (): boolean => {
      const { serving } = this.pool;
      assert(serving.length >= this.leastServing, 'a replacement takes at most one batch out of service');
      assert(
        serving.every(({ takesConnections }) => takesConnections),
        'connections go to processes that take them',
      );
      return ended.aborted;
    };
    assert(await this.clock.runUntil(isDone, limitMs), 'every replacement and stop ends');
    return work;
  }

  #onReport(report: ServerReport): void {
    if (report.type === 'listening') assert(this.#allHave(report.digest), 'keys are in use when all have them');
    if (report.type === 'ready') this.starts++;
    if (report.type === 'health') this.isWhole = report.problem === undefined && !report.lacksWorker;
  }

  #allHave(digest: string): boolean {
    return [...this.alive.values()].every((process) => process.digest === digest);
  }
}

/** Sends the events of an API-server process. Those that it has begun may arrive after its exit. */
class ModelProcess implements PooledProcess {
  readonly digest: string;
  isSilent = false;
  takesConnections = false;
  readonly #scene: Scene;
  readonly #index: number;
  readonly #emit: (event: ProcessEvent) => void;
  readonly #defect: Defect | undefined;

  constructor(scene: Scene, index: number, emit: (event: ProcessEvent) => void) {
    this.#scene = scene;
    this.#index = index;
    this.#emit = emit;
    this.digest = String(scene.digest);
    this.#defect = scene.prng.chance(scene.defectShare) ? scene.prng.pick(DEFECTS) : undefined;
    if (this.#defect === 'cannot be created') throw new Error('ENOMEM');
    scene.alive.set(index, this);
    void this.#start();
  }

  retire(): void {
    this.takesConnections = false;
    void this.#work().then(() => this.#emit({ type: 'retired' }));
  }

  signal(signal: Signal): void {
    if (signal === 'SIGKILL') this.#scene.clock.after(1, () => this.#exit(signal));
    else void this.#drain();
  }

  freeze(): void {
    this.isSilent = true;
    this.#scene.clock.after(HANG_MS, () => this.#emit({ type: 'hangs' }));
  }

  async #start(): Promise<void> {
    const report = (report: ServerReport): void => this.#emit({ type: 'reports', report });
    await this.#work();
    if (this.#defect === 'rejects its settings')
      return report({ type: 'failed', ...causeOf(new UsageError('bad settings')) });
    this.takesConnections = true;
    this.#emit({ type: 'listens' });
    await untilAborted(this.#scene.portOpened);
    report({ type: 'listening', port: 6443, digest: this.digest });
    await this.#work();
    if (this.#defect === 'never starts') return;
    report({ type: 'ready' });
    report({ type: 'health', problem: 'a check fails', reconcilers: [] });
    await this.#work();
    if (this.#defect !== 'is never ready') report({ type: 'health', reconcilers: [] });
  }

  async #drain(): Promise<void> {
    await this.#work();
    this.takesConnections = false;
    this.#emit({ type: 'stopsListening' });
    await this.#work();
    if (this.#defect !== 'never drains') this.#exit('exit code 0');
  }

  #exit(how: string): void {
    const { alive } = this.#scene;
    if (alive.get(this.#index) === this) alive.delete(this.#index);
    this.#emit({ type: 'exited', how });
  }

  /** Takes a while, or forever in a frozen process. */
  async #work(): Promise<void> {
    await sleep(this.#scene.clock, this.#scene.prng.between(1, 1_500));
    if (this.isSilent) await untilAborted(new Cancellation());
  }
}
