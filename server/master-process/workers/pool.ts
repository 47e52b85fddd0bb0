import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { nodeClock } from '../../../io/node/clock.ts';
import { sleep } from '../../../io/timers.ts';
import { pollUntil } from '../../host/wait.ts';
import { ROLLOUT_LIMITS } from '../../master/rollout/limits.ts';
import type { Assignment, ServerReport } from '../../master/run/runtime.ts';
import { causeOf } from '../../process/ending.ts';
import { PROCESS_LIMITS } from '../../process/limits.ts';
import { FIRST_PIPE, HEARTBEAT, spawnPart } from '../../process/part-process.ts';
import { type ChildExit, SupervisedChild } from '../../process/supervisor.ts';
import type { MemberState } from '../assigned.ts';
import { type Handlers, isCallMessage } from './channel.ts';
import { mergeHealth } from './health.ts';
import { WORKER_LIMITS } from './limits.ts';
import type { DispatcherCalls } from './protocol.ts';
import { WorkerProcess } from './worker-process.ts';

const SCRIPT = new URL('../apiserver-main.js', import.meta.url);

export interface PoolOptions {
  readonly count: number;
  /** Passes a new process's link to the member, and returns its assignment. */
  assign(link: Socket): Promise<Assignment>;
  serve(worker: WorkerProcess): Handlers<DispatcherCalls>;
  /** Gets the reports that a single process would send. */
  report(report: ServerReport): void;
}

interface Slot {
  readonly index: number;
  readonly child: SupervisedChild;
  /** Its latest process, which may have exited. */
  worker?: WorkerProcess | undefined;
}

/** Starts, restarts and replaces the workers, and reports them to the master as one API server. */
export class WorkerPool {
  /** Whether some worker has not completed its first start. */
  isStarting = true;
  isStopping = false;
  readonly #options: PoolOptions;
  readonly #slots: readonly Slot[];
  #memberState: MemberState | undefined;
  /** That of the keys with which all workers last listened. */
  #hasStarted = false;
  #digest: string | undefined;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#slots = Array.from({ length: options.count }, (_, index) => {
      const spawn = () => spawnPart(SCRIPT, { pipes: 1, serialization: 'advanced' });
      const slot: Slot = { index, child: new SupervisedChild({ spawn, onExit: (exit) => this.#onExit(slot, exit) }) };
      slot.child.onSpawn((child) => this.#connect(slot, child));
      return slot;
    });
  }

  get running(): readonly WorkerProcess[] {
    return this.#slots.flatMap(({ child, worker }) => (child.pid === 0 ? [] : (worker ?? [])));
  }

  /** The workers that get new connections. A new process gets none before it is ready, if another can take them. */
  get serving(): readonly WorkerProcess[] {
    const listening = this.running.filter(({ isListening }) => isListening);
    const proven = listening.filter(({ isProven }) => isProven);
    return this.isStarting || proven.length === 0 ? listening : proven;
  }

  start(): void {
    for (const { child } of this.#slots) child.start();
  }

  /** Passes the member's state on to present and future workers. */
  follow(state: MemberState): void {
    this.#memberState = state;
    for (const worker of this.running) worker.send(state);
  }

  /**
   * Replaces the workers in batches: first those that do not serve, and last the one with the controllers.
   * Errors: Error if a new one fails, in which case the rest keep running.
   */
  async replace(options: { readonly mustBeReady: boolean }): Promise<void> {
    const serves = ({ worker }: Slot): number => Number(this.serving.some((each) => each === worker && !each.isSilent));
    const slots = this.#slots.toReversed().sort((a, b) => serves(a) - serves(b));
    const batchSize = Math.ceil(slots.length / WORKER_LIMITS.maxBatches);
    while (slots.length > 0) {
      const batch = slots.splice(0, batchSize).map((slot) => this.#replaceOne(slot, options));
      for (const result of await Promise.allSettled(batch)) if (result.status === 'rejected') throw result.reason;
    }
  }

  /** Drains all workers at once. */
  async stop(graceMs: number): Promise<void> {
    this.isStopping = true;
    // Before the port is open, workers wait for each other and have nothing to drain.
    const signal = this.#digest === undefined ? 'SIGKILL' : 'SIGTERM';
    await Promise.all(this.#slots.map(({ child }) => child.stop(signal, graceMs)));
  }

  async #replaceOne(slot: Slot, { mustBeReady }: { readonly mustBeReady: boolean }): Promise<void> {
    await this.#retire(slot);
    if (this.isStopping) throw new Error('the API server is stopping');
    slot.worker = undefined;
    slot.child.start();
    await waitFor(slot.worker, PROCESS_LIMITS.readyMs, ({ health }) => health !== undefined);
    if (mustBeReady) await waitFor(slot.worker, ROLLOUT_LIMITS.readyMs, ({ isProven }) => isProven);
  }

  async #retire({ child, worker }: Slot): Promise<void> {
    // A plain SIGTERM would take the whole master out of the endpoints.
    if (child.pid === 0 || !worker?.isListening) return child.stop('SIGKILL');
    worker.isListening = false;
    await sleep(nodeClock, WORKER_LIMITS.lingerMs);
    const signal = await worker.call('retire', null, { timeoutMs: PROCESS_LIMITS.drainMs }).then(
      () => 'SIGTERM' as const,
      () => 'SIGKILL' as const,
    );
    await child.stop(signal, PROCESS_LIMITS.drainMs);
  }

  #connect(slot: Slot, child: ChildProcess): void {
    const { count, assign, serve } = this.#options;
    const worker = new WorkerProcess(slot.index, child, serve);
    slot.worker = worker;
    child.on('message', (report: ServerReport | typeof HEARTBEAT) => {
      if (report !== HEARTBEAT && !isCallMessage(report)) this.#onReport(worker, report);
    });
    assign(child.stdio[FIRST_PIPE] as Socket).then(
      (assignment) => {
        worker.send({ ...assignment, worker: { index: slot.index, count } });
        if (this.#memberState !== undefined) worker.send(this.#memberState);
      },
      (error: unknown) => this.#onReport(worker, { type: 'failed', ...causeOf(error) }),
    );
  }

  #onReport(worker: WorkerProcess, report: ServerReport): unknown {
    switch (report.type) {
      case 'listening':
        worker.listening = report;
        return this.#summarize();
      case 'ready':
        worker.hasStarted = true;
        return this.#summarize();
      case 'health':
        worker.health = report;
        worker.isProven ||= worker.isHealthy;
        return this.#summarize();
      case 'failed':
        return this.#digest === undefined ? this.#options.report(report) : worker.kill(report.message);
      case 'controllersExited':
      case 'workerExited':
        return this.#options.report(report);
    }
  }

  #onExit({ index, worker }: Slot, { how, againMs }: ChildExit): void {
    if (worker !== undefined) worker.endReason ??= how;
    this.#options.report({ type: 'workerExited', worker: index, reason: worker?.endReason ?? how, againMs });
    this.#summarize();
  }

  /** The server has keys, and has started, when all workers have. */
  #summarize(): void {
    const [{ running }, { count, report }] = [this, this.#options];
    const all = (test: (worker: WorkerProcess) => boolean): boolean => running.filter(test).length === count;
    const { listening } = running.find((worker) => worker.health) ?? running[0] ?? {};
    if (listening && listening.digest !== this.#digest && all((each) => each.listening?.digest === listening.digest)) {
      this.#digest = listening.digest;
      report(listening);
    }
    if (this.isStarting && !all((each) => each.health !== undefined)) return;
    // A worker without its KMS reports its health before it has completed its start.
    if (!this.#hasStarted && all((each) => each.hasStarted)) {
      this.#hasStarted = true;
      report({ type: 'ready' });
    }
    this.isStarting = false;
    report(mergeHealth(running, count));
  }
}

async function waitFor(
  worker: WorkerProcess | undefined,
  timeoutMs: number,
  isDone: (worker: WorkerProcess) => boolean,
): Promise<void> {
  await pollUntil(nodeClock, { timeoutMs, pauseMs: WORKER_LIMITS.exchangeMs }, (isLast) => {
    if (worker === undefined || worker.endReason !== undefined)
      throw new Error(`the API server exited: ${worker?.endReason ?? 'its process could not be created'}`);
    if (isDone(worker)) return true;
    const problem = worker.health?.problem ?? 'it is starting';
    if (isLast) throw new Error(`the API server is not ready after ${timeoutMs / 1000} s: ${problem}`);
    return undefined;
  });
}
