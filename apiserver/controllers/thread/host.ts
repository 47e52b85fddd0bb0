import { Counter, Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { Logger } from '../../../io/interfaces.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Controller } from '../controller.ts';
import type { QueueSamples } from '../queue-metrics.ts';
import { THREAD_LIMITS } from './limits.ts';
import { type HostServices, Session, type Thread } from './session.ts';

export interface HostOptions {
  readonly services: HostServices;
  readonly client: ApiClient;
  readonly metrics: MetricsRegistry;
  readonly logger: Logger;
}

/**
 * Keeps a thread for an extension's controllers running, and restarts it when it exits. The thread also runs on a
 * standby, where it only follows the caches. As a `Controller`, this starts and stops the controllers on the thread.
 */
export class ControllerThread implements Controller {
  readonly name = 'thread';
  readonly #spawn: () => Thread;
  readonly #options: HostOptions;
  readonly #restarts: Counter;
  #session: Session | undefined;
  #isLeading = false;
  #isClosed = false;
  #restartMs: number = THREAD_LIMITS.firstRestartMs;
  #cancelRestart: (() => void) | undefined;

  constructor(spawn: () => Thread, options: HostOptions) {
    this.#spawn = spawn;
    this.#options = options;
    const registers = [options.metrics];
    this.#restarts = new Counter({
      name: 'keelson_controller_thread_restarts_total',
      help: 'Number of times that the thread of the workload controllers has failed.',
      registers,
    });
    const backlog: Gauge = new Gauge({
      name: 'keelson_controller_thread_backlog_bytes',
      help: 'Size of the changes that wait for the thread of the workload controllers.',
      registers,
      collect: () => backlog.set(this.#session?.backlogBytes ?? 0),
    });
  }

  /** Returns the metrics of the thread's queues. */
  async samples(): Promise<QueueSamples> {
    return this.#session?.samples() ?? {};
  }

  /** Starts the thread. */
  open(): void {
    const { services, client } = this.#options;
    const startedMs = services.clock.nowMs();
    try {
      this.#session = new Session(this.#spawn(), services, client);
    } catch (error) {
      this.#restart(error, startedMs);
      return;
    }
    if (this.#isLeading) this.#session.lead();
    void this.#session.ended.then((cause) => this.#restart(cause, startedMs));
  }

  /** Does not wait for the controllers. */
  async start(): Promise<() => Promise<void>> {
    this.#isLeading = true;
    this.#session?.lead();
    return async () => {
      this.#isLeading = false;
      await this.#session?.resign();
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelRestart?.();
    this.#session?.end(undefined);
    await this.#session?.ended;
  }

  #restart(cause: unknown, startedMs: number): void {
    if (this.#isClosed) return;
    const { services, logger } = this.#options;
    const { firstRestartMs, longestRestartMs } = THREAD_LIMITS;
    const restartInMs = services.clock.nowMs() - startedMs > longestRestartMs ? firstRestartMs : this.#restartMs;
    this.#restartMs = Math.min(2 * restartInMs, longestRestartMs);
    this.#session = undefined;
    this.#restarts.inc();
    logger.error({ err: cause, restartInMs }, 'the thread of the workload controllers failed');
    this.#cancelRestart = services.clock.after(restartInMs, () => this.open());
  }
}
