import { setImmediate as loopTurn } from 'node:timers/promises';
import { Accounts } from '../../../apiserver/accounts/accounts.ts';
import type { Flow } from '../../../apiserver/accounts/flow.ts';
import { ScheduledJob } from '../../../apiserver/accounts/scheduler.ts';
import { Timers } from '../../../embed/timers.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { resume } from '../../../io/pacer.ts';
import { machineClock } from '../../../server/process/machine.ts';

/** A thread with the real event loop, on which only work takes time. Each idle turn of the loop takes 1 ms. */
export class Thread {
  nowMs = 0;
  busyMs = 0;
  readonly #timers = new Timers();
  readonly plainClock: Clock = {
    ...machineClock,
    nowMs: () => this.nowMs,
    cpuMs: () => this.busyMs,
    after: (delayMs, fire) => this.#timers.add(this.nowMs + delayMs, fire),
  };
  readonly accounts = new Accounts(this.plainClock);
  readonly clock = this.accounts.clock;
  readonly scheduler = this.accounts.scheduler;

  work(costMs: number): void {
    this.nowMs += costMs;
    this.busyMs += costMs;
  }

  /** Serves a request whose slices are separated by waits for a socket. Returns its job. */
  async serve(flow: Flow, slicesMs: readonly number[]): Promise<ScheduledJob> {
    const job = new ScheduledJob(this.scheduler, flow);
    this.scheduler.enter(flow);
    await job.nextSlice();
    for (const costMs of slicesMs) {
      this.work(costMs);
      await resume(job, loopTurn());
    }
    this.scheduler.leave(flow);
    return job;
  }

  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const result = work.finally(() => {
      isDone = true;
    });
    while (!isDone) {
      const before = this.busyMs;
      await loopTurn();
      if (this.busyMs === before) this.nowMs++;
      this.#timers.fireUntil(this.nowMs);
    }
    return result;
  }
}
