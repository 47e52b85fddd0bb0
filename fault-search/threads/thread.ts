import type { EventLoopUtilization } from 'node:perf_hooks';
import { Worker } from 'node:worker_threads';
import { messageOf } from '../../base/error-message.ts';
import { CannotTest } from '../finding.ts';
import type { Reference } from '../reference.ts';
import type { Settings } from '../settings.ts';
import type { TrialPlan, TrialResult } from '../trial/types.ts';
import type { Request, RunEvent, ThreadEvent, ThreadSettings } from './messages.ts';

interface OpenRun {
  readonly plan: TrialPlan;
  readonly resolve: (result: TrialResult) => void;
  readonly reject: (error: unknown) => void;
}

/** Another thread that makes runs. Their processes belong to this process, and end with it. */
export class TrialThread {
  state: 'starting' | 'ready' | 'failed' = 'starting';
  readonly #worker: Worker;
  readonly #runs = new Map<number, OpenRun>();
  #lastId = 0;

  static async start({ deploy, fork: _, note, ...plain }: Settings): Promise<TrialThread> {
    const deployed = deploy && { isolation: deploy.isolation, release: await deploy.release() };
    return new TrialThread({ ...plain, deploy: deployed }, note);
  }

  private constructor(workerData: ThreadSettings, note: Settings['note']) {
    this.#worker = new Worker(new URL('./thread-main.js', import.meta.url), { name: 'runs', workerData });
    this.#worker.on('message', (event: ThreadEvent) => {
      if (event.type === 'ready') this.state = 'ready';
      else if (event.type === 'note') note(event.text);
      else void this.#onEvent(event);
    });
    this.#worker.on('error', (error) => {
      this.state = 'failed';
      note(`a thread of the search failed: ${messageOf(error)}`);
      for (const { reject } of this.#runs.values()) reject(error);
    });
  }

  eventLoopUtilization(since?: EventLoopUtilization): EventLoopUtilization {
    return this.#worker.performance.eventLoopUtilization(since);
  }

  /** Sets the reference of all runs, including those in progress. */
  setReference({ runs, ignore }: Reference): void {
    this.#send({ type: 'reference', runs, ignore });
  }

  /** Acts as `runTrial`. */
  async run(plan: TrialPlan, signal: AbortSignal): Promise<TrialResult> {
    signal.throwIfAborted();
    const id = ++this.#lastId;
    const { faults, last, withdraws } = plan;
    const cancel = (): void => this.#send({ type: 'cancel', id });
    signal.addEventListener('abort', cancel);
    this.#send({ type: 'run', id, order: { faults, last, withdraws } });
    try {
      return await new Promise((resolve, reject) => this.#runs.set(id, { plan, resolve, reject }));
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      signal.removeEventListener('abort', cancel);
      this.#runs.delete(id);
    }
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }

  #send(request: Request): void {
    this.#worker.postMessage(request);
  }

  async #onEvent(event: RunEvent): Promise<void> {
    const run = this.#runs.get(event.id);
    if (run === undefined) return;
    switch (event.type) {
      case 'diverged':
        return this.#send({
          type: 'wait',
          id: event.id,
          goesOn: (await run.plan.onDivergence?.(event.result)) ?? true,
        });
      case 'converged':
        return run.plan.onConvergence?.(event.repair);
      case 'idle':
        return run.plan.onIdle(event.isIdle);
      case 'ended':
        return run.resolve(event.result);
      case 'failed':
        return run.reject(event.output ? new CannotTest(event.message, event.output) : new Error(event.message));
    }
  }
}
