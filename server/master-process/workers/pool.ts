import { Cancellation } from '../../../base/cancel.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { untilAborted } from '../../../io/timers.ts';
import type { ServerReport } from '../../master/run/runtime.ts';
import { Lifecycle } from './lifecycle.ts';
import type { LifecycleEffect, LifecycleEvent, ProcessEvent, Signal, Slot } from './lifecycle-types.ts';

/** A real or a simulated process. */
export interface PooledProcess {
  readonly isSilent: boolean;
  /** Asks its clients to connect again. The event `retired` follows. */
  retire(): void;
  signal(signal: Signal): void;
}

export interface PoolOptions<P> {
  readonly count: number;
  readonly clock: Clock;
  /** Creates a process. An error counts as its exit. */
  spawn(index: number, emit: (event: ProcessEvent) => void): P;
  /** Gets the reports that a single process would send. */
  report(report: ServerReport): void;
  openPort(): void;
  closePort(): void;
}

/** Carries out the decisions of `Lifecycle` on processes. */
export class WorkerPool<P extends PooledProcess> {
  readonly #options: PoolOptions<P>;
  readonly #lifecycle: Lifecycle;
  readonly #processes = new Map<number, P>();
  /** The first is being applied. An effect may cause further events. */
  readonly #events: LifecycleEvent[] = [];
  readonly #stopped = new Cancellation();
  #onReplaced: ((failure: string | undefined) => void) | undefined;
  #cancelTick: (() => void) | undefined;

  constructor(options: PoolOptions<P>) {
    this.#options = options;
    this.#lifecycle = new Lifecycle(options.count);
  }

  /** Whether some process has not completed its first start. */
  get isStarting(): boolean {
    return this.#lifecycle.isStarting;
  }

  get running(): readonly P[] {
    return this.#processesOf(this.#lifecycle.slots);
  }

  /** The processes that have built their server, and so have metrics. */
  get listening(): readonly P[] {
    return this.#processesOf(this.#lifecycle.slots.filter(({ reported }) => reported.listening));
  }

  /** The processes that get new connections. */
  get serving(): readonly P[] {
    return this.#processesOf(this.#lifecycle.serving);
  }

  start(): void {
    this.#step({ type: 'start' });
  }

  /** Replaces the processes in batches. Errors: Error if a new one fails, in which case the rest keep running. */
  async replace({ mustBeReady }: { readonly mustBeReady: boolean }): Promise<void> {
    if (this.#onReplaced !== undefined) throw new Error('the API server is already restarting');
    const silent = [...this.#processes].filter(([, { isSilent }]) => isSilent).map(([index]) => index);
    const failure = await new Promise<string | undefined>((resolve) => {
      this.#onReplaced = resolve;
      this.#step({ type: 'replace', mustBeReady, silent });
    });
    this.#onReplaced = undefined;
    if (failure !== undefined) throw new Error(failure);
  }

  /** Drains all processes at once, and resolves when they have exited. */
  stop(): Promise<void> {
    this.#step({ type: 'stop' });
    return untilAborted(this.#stopped);
  }

  #processesOf(slots: readonly Readonly<Slot>[]): readonly P[] {
    return slots.flatMap(({ index }) => this.#processes.get(index) ?? []);
  }

  #step(event: LifecycleEvent): void {
    const { clock } = this.#options;
    if (this.#events.push(event) > 1) return;
    for (const next of this.#events)
      for (const effect of this.#lifecycle.step(next, clock.nowMs())) this.#perform(effect);
    this.#events.length = 0;
    this.#cancelTick?.();
    const delayMs = Math.ceil(this.#lifecycle.deadlineMs - clock.nowMs());
    if (Number.isFinite(delayMs)) this.#cancelTick = clock.after(delayMs, () => this.#step({ type: 'tick' }));
  }

  #perform(effect: LifecycleEffect): unknown {
    switch (effect.type) {
      case 'spawn':
        return this.#spawn(effect.index);
      case 'retire':
        return this.#processes.get(effect.index)?.retire();
      case 'signal':
        return this.#processes.get(effect.index)?.signal(effect.signal);
      case 'report':
        return this.#options.report(effect.report);
      case 'openPort':
        return this.#options.openPort();
      case 'closePort':
        return this.#options.closePort();
      case 'replaced':
        return this.#onReplaced?.(effect.failure);
      case 'stopped':
        return this.#stopped.abort();
    }
  }

  #spawn(index: number): void {
    let hasExited = false;
    // Messages can arrive after the exit, when the slot may have the successor.
    const emit = (event: ProcessEvent): void => {
      if (hasExited) return;
      hasExited = event.type === 'exited';
      if (hasExited) this.#processes.delete(index);
      this.#step({ type: 'process', index, event });
    };
    try {
      this.#processes.set(index, this.#options.spawn(index, emit));
    } catch (error) {
      emit({ type: 'exited', how: String(error) });
    }
  }
}
