import { assert } from '../../../base/assert.ts';
import { backoffMs } from '../../../base/backoff.ts';
import { ROLLOUT_LIMITS } from '../../master/rollout/limits.ts';
import type { ServerReport } from '../../master/run/runtime.ts';
import { PROCESS_LIMITS } from '../../process/limits.ts';
import {
  type LifecycleEffect,
  type LifecycleEvent,
  PHASES,
  type Phase,
  type ProcessEvent,
  type Signal,
  type Slot,
} from './lifecycle-types.ts';
import { WORKER_LIMITS } from './limits.ts';
import { Summary } from './summary.ts';

const NEVER = Number.POSITIVE_INFINITY;
const STOPPING = 'the API server is stopping';

interface Replacement {
  /** The slots of the later batches. */
  readonly pending: Slot[];
  readonly mustBeReady: boolean;
  failure?: string | undefined;
}

/** Decides when the processes of an API server start, get connections and stop. It has no clock and does no I/O. */
export class Lifecycle {
  readonly #slots: readonly Slot[];
  readonly #summary: Summary;
  readonly #effects: LifecycleEffect[] = [];
  #stage: 'opening' | 'open' | 'stopping' | 'closed' | 'stopped' = 'opening';
  #replacement: Replacement | undefined;
  #nowMs = 0;

  constructor(count: number) {
    this.#summary = new Summary(count);
    this.#slots = Array.from({ length: count }, (_, index) => ({
      index,
      phase: 'down',
      reported: {},
      replacing: undefined,
      deadlineMs: NEVER,
      spawnedMs: 0,
      restarts: 0,
    }));
  }

  get slots(): readonly Readonly<Slot>[] {
    return this.#slots;
  }

  /** Whether some process has not completed its first start. */
  get isStarting(): boolean {
    return this.#summary.isStarting;
  }

  /** The slots that get new connections. A new process gets none before it is ready, if another can take them. */
  get serving(): readonly Readonly<Slot>[] {
    const accepting = this.#slots.filter(({ phase }) => phase === 'accepting');
    const proven = accepting.filter(({ reported }) => reported.isProven);
    return this.isStarting || proven.length === 0 ? accepting : proven;
  }

  /** When the next `tick` is due. */
  get deadlineMs(): number {
    return Math.min(...this.#slots.map(({ deadlineMs }) => deadlineMs));
  }

  /** Applies an event, and returns what the caller must do, in order. */
  step(event: LifecycleEvent, nowMs: number): readonly LifecycleEffect[] {
    this.#nowMs = nowMs;
    this.#apply(event);
    this.#advanceReplacement();
    this.#advanceStage();
    return this.#effects.splice(0);
  }

  get #isStopping(): boolean {
    return this.#stage !== 'opening' && this.#stage !== 'open';
  }

  #apply(event: LifecycleEvent): unknown {
    switch (event.type) {
      case 'start':
        for (const slot of this.#slots) this.#spawn(slot);
        return;
      case 'tick':
        for (const slot of this.#slots) if (slot.deadlineMs <= this.#nowMs) this.#expire(slot);
        return;
      case 'stop':
        return this.#stop();
      case 'replace':
        return this.#replace(event);
      case 'process':
        return this.#onProcess(this.#slots[event.index], event.event);
    }
  }

  #onProcess(slot: Slot | undefined, event: ProcessEvent): unknown {
    assert(slot !== undefined && slot.phase !== 'down', 'only a running process has events');
    switch (event.type) {
      case 'listens':
        return slot.phase === 'loading' && this.#enter(slot, 'accepting', slot.deadlineMs - this.#nowMs);
      case 'stopsListening':
        return slot.phase === 'accepting' && this.#enter(slot, 'exiting', PROCESS_LIMITS.drainMs);
      case 'retired':
        return slot.phase === 'retiring' && this.#end(slot, 'SIGTERM');
      case 'hangs':
        return this.#kill(slot, 'it stopped responding');
      case 'reports':
        return this.#onReport(slot, event.report);
      case 'exited':
        return this.#onExit(slot, slot.reported.failure ?? event.how);
    }
  }

  #onReport(slot: Slot, report: ServerReport): unknown {
    const { reported } = slot;
    switch (report.type) {
      case 'listening':
        reported.listening = report;
        return this.#summarize();
      case 'ready':
        reported.hasStarted = true;
        return this.#summarize();
      case 'health':
        reported.isProven ||= report.problem === undefined;
        if (slot.replacing === 'new' && slot.phase === 'accepting') this.#judgeSuccessor(slot);
        reported.health = report;
        return this.#summarize();
      case 'failed':
        // The master decides on a failure of the first start, as it does with one process.
        return this.#summary.hasListened ? this.#kill(slot, report.message) : this.#report(report);
      case 'controllersExited':
      case 'workerExited':
        return this.#report(report);
    }
  }

  #onExit(slot: Slot, reason: string): void {
    this.#enter(slot, 'down', NEVER);
    if (this.#isStopping) return;
    if (slot.replacing === 'old') {
      this.#spawn(slot);
      return;
    }
    if (slot.replacing === 'new') this.#settle(slot, `the API server exited: ${reason}`);
    const { calmMs, firstRestartMs, longestRestartMs } = PROCESS_LIMITS;
    if (this.#nowMs - slot.spawnedMs > calmMs) slot.restarts = 0;
    const againMs = backoffMs(slot.restarts++, { firstMs: firstRestartMs, longestMs: longestRestartMs });
    slot.deadlineMs = this.#nowMs + againMs;
    this.#report({ type: 'workerExited', worker: slot.index, reason, againMs });
    this.#summarize();
  }

  #expire(slot: Slot): unknown {
    switch (slot.phase) {
      case 'down':
        return this.#spawn(slot);
      case 'loading':
      case 'accepting': {
        const { health } = slot.reported;
        const seconds = (health === undefined ? PROCESS_LIMITS : ROLLOUT_LIMITS).readyMs / 1000;
        return this.#settle(
          slot,
          `the API server is not ready after ${seconds} s: ${health?.problem ?? 'it is starting'}`,
        );
      }
      case 'lingering':
        // A plain SIGTERM would take the whole master out of the endpoints.
        this.#enter(slot, 'retiring', PROCESS_LIMITS.drainMs);
        return this.#effects.push({ type: 'retire', index: slot.index });
      case 'retiring':
      case 'exiting':
        return this.#end(slot, 'SIGKILL');
    }
  }

  /** Begins to replace all workers: first those that do not serve, and last the one with the controllers. */
  #replace({ mustBeReady, silent }: Extract<LifecycleEvent, { type: 'replace' }>): void {
    assert(this.#replacement === undefined, 'one replacement runs at a time');
    const serves = (slot: Slot): number => Number(this.serving.includes(slot) && !silent.includes(slot.index));
    const pending = this.#slots.toReversed().sort((a, b) => serves(a) - serves(b));
    this.#replacement = { pending, mustBeReady, failure: this.#isStopping ? STOPPING : undefined };
  }

  #advanceReplacement(): void {
    if (this.#replacement === undefined || this.#slots.some(({ replacing }) => replacing !== undefined)) return;
    const { pending, failure } = this.#replacement;
    if (failure !== undefined || pending.length === 0) {
      this.#replacement = undefined;
      this.#effects.push({ type: 'replaced', failure });
      return;
    }
    for (const slot of pending.splice(0, Math.ceil(this.#slots.length / WORKER_LIMITS.maxBatches))) {
      slot.replacing = 'old';
      if (slot.phase === 'down') this.#spawn(slot);
      else if (slot.phase === 'accepting') this.#enter(slot, 'lingering', WORKER_LIMITS.lingerMs);
      else this.#end(slot, 'SIGKILL');
    }
  }

  /** Called before a report of its health is recorded. */
  #judgeSuccessor(slot: Slot): void {
    if (slot.reported.isProven || !this.#replacement?.mustBeReady) this.#settle(slot, undefined);
    else if (slot.reported.health === undefined) slot.deadlineMs = this.#nowMs + ROLLOUT_LIMITS.readyMs;
  }

  /** Ends a slot's part in the replacement. After a failure, the later batches keep their processes. */
  #settle(slot: Slot, failure: string | undefined): void {
    slot.replacing = undefined;
    slot.deadlineMs = NEVER;
    if (this.#replacement !== undefined) this.#replacement.failure ??= failure;
  }

  /** Stops all workers. They accept connections during their shutdown delay. The master limits the time of the stop. */
  #stop(): void {
    if (this.#isStopping) return;
    this.#stage = 'stopping';
    for (const slot of this.#slots) {
      this.#settle(slot, STOPPING);
      if (slot.phase === 'down') continue;
      // Before the port is open, the processes wait for each other and have nothing to drain.
      if (!this.#summary.hasListened || slot.phase === 'loading') this.#end(slot, 'SIGKILL');
      else if (slot.phase !== 'accepting') this.#end(slot, 'SIGTERM');
      else this.#effects.push({ type: 'signal', index: slot.index, signal: 'SIGTERM' });
    }
  }

  #advanceStage(): void {
    const count = (phase: Phase): number => this.#slots.filter((slot) => slot.phase === phase).length;
    if (this.#stage === 'opening' && count('accepting') === this.#slots.length) {
      this.#stage = 'open';
      this.#effects.push({ type: 'openPort' });
    }
    if (this.#stage === 'stopping' && count('accepting') === 0) {
      this.#stage = 'closed';
      this.#effects.push({ type: 'closePort' });
    }
    if (this.#stage === 'closed' && count('down') === this.#slots.length) {
      this.#stage = 'stopped';
      this.#effects.push({ type: 'stopped' });
    }
  }

  #spawn(slot: Slot): void {
    assert(slot.phase === 'down' && !this.#isStopping, 'a process exits before its successor starts');
    slot.reported = {};
    slot.spawnedMs = this.#nowMs;
    if (slot.replacing === 'old') slot.replacing = 'new';
    this.#enter(slot, 'loading', slot.replacing === 'new' ? PROCESS_LIMITS.readyMs : NEVER);
    this.#effects.push({ type: 'spawn', index: slot.index });
  }

  #kill(slot: Slot, reason: string): void {
    slot.reported.failure ??= reason;
    this.#end(slot, 'SIGKILL');
  }

  #end(slot: Slot, signal: Signal): void {
    this.#enter(slot, 'exiting', PROCESS_LIMITS.drainMs);
    this.#effects.push({ type: 'signal', index: slot.index, signal });
  }

  #enter(slot: Slot, phase: Phase, limitMs: number): void {
    assert(phase === 'down' || PHASES.indexOf(phase) >= PHASES.indexOf(slot.phase), 'a process never goes back');
    slot.phase = phase;
    slot.deadlineMs = this.#nowMs + limitMs;
  }

  #summarize(): void {
    const running = this.#slots.filter(({ phase }) => phase !== 'down').map(({ reported }) => reported);
    for (const report of this.#summary.update(running)) this.#report(report);
  }

  #report(report: ServerReport): void {
    this.#effects.push({ type: 'report', report });
  }
}
