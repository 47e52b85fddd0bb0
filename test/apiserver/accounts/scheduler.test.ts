import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as loopTurn } from 'node:timers/promises';
import { Flow, type Lane } from '../../../apiserver/accounts/flow.ts';
import { SCHEDULER_LIMITS } from '../../../apiserver/accounts/limits.ts';
import { ScheduledJob } from '../../../apiserver/accounts/scheduler.ts';
import { Prng } from '../../../base/prng.ts';
import { Pacer } from '../../../io/pacer.ts';
import { Thread } from './thread.ts';

const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

it('each job is charged exactly its own work, however the jobs interleave', async () => {
  const [thread, random] = [new Thread(), new Prng(1)];
  const flows = times(5, () => new Flow());
  const plans = times(200, () => times(random.between(1, 5), () => random.between(0, 40)));
  const jobs = await thread.run(Promise.all(plans.map((plan) => thread.serve(random.pick(flows), plan))));
  assert.deepEqual(
    jobs.map(({ costMs }) => costMs),
    plans.map((plan) => plan.reduce((a, b) => a + b)),
  );
});

it('a small request with eight waits meets at most one long slice, or one round in each wait', async () => {
  for (const [heavyFlows, requests, sliceMs, maxWaitMs] of [
    [1, 2_000, 0.25, 130],
    [1, 200, 20, 200],
    [1, 50, 30, 70],
    [1, 50, 200, 205],
    [3, 50, 200, 205],
  ] as const) {
    const [thread, light] = [new Thread(), new Flow()];
    const heavy = times(heavyFlows, () => new Flow());
    let isLoaded = true;
    const load = times(requests, (i) =>
      thread.serve(
        heavy[i % heavyFlows] as Flow,
        times(3, () => sliceMs),
      ),
    );
    void Promise.all(load).then(() => {
      isLoaded = false;
    });
    const probe = async (): Promise<number[]> => {
      const waitsMs: number[] = [];
      // The first slice of a flow cannot be foreseen.
      while (thread.busyMs < 2 * heavyFlows * sliceMs) await loopTurn();
      while (isLoaded) {
        const beforeMs = thread.busyMs;
        await loopTurn();
        await thread.serve(
          light,
          times(8, () => 0.125),
        );
        waitsMs.push(thread.busyMs - beforeMs);
      }
      return waitsMs;
    };
    const waitsMs = await thread.run(probe());
    assert.ok(waitsMs.length > 5, `${waitsMs.length} requests were served beside slices of ${sliceMs} ms`);
    assert.ok(Math.max(...waitsMs) <= maxWaitMs, `${Math.max(...waitsMs)} ms beside slices of ${sliceMs} ms`);
  }
});

it('a heavy user gets only short rounds while a small request is under way', async () => {
  const [thread, light, heavy] = [new Thread(), new Flow(), new Flow()];
  const load = Promise.all(times(1_000, () => thread.serve(heavy, [0.25, 0.25, 0.25])));
  const probe = async (): Promise<number> => {
    while (thread.busyMs < 2 * SCHEDULER_LIMITS.heavyMs) await loopTurn();
    const beforeMs = thread.busyMs;
    await thread.serve(
      light,
      times(8, () => 0),
    );
    return thread.busyMs - beforeMs;
  };
  const [waitMs] = await thread.run(Promise.all([probe(), load]));
  assert.ok(waitMs > 0 && waitMs <= 9 * SCHEDULER_LIMITS.roundMs * SCHEDULER_LIMITS.shortRoundShare, `${waitMs} ms`);
});

it('a light user that met one long slice does not pause beside a heavy one and new connections', async () => {
  const [thread, light, heavy] = [new Thread(), new Flow(), new Flow()];
  const load = Promise.all(times(20, () => thread.serve(heavy, [40])));
  const probe = async (): Promise<number> => {
    while (thread.busyMs < 2 * SCHEDULER_LIMITS.heavyMs) await loopTurn();
    thread.scheduler.expectRequest();
    const beforeMs = thread.nowMs;
    await thread.serve(light, [50, 0, 0]);
    return thread.nowMs - beforeMs;
  };
  const [waitMs] = await thread.run(Promise.all([probe(), load]));
  assert.ok(waitMs < 100, `${waitMs} ms for a request that takes 50`);
});

it('a job does not pay for the time in which the machine ran other programs', async () => {
  const thread = new Thread();
  const job = new ScheduledJob(thread.scheduler, new Flow());
  await job.nextSlice();
  thread.work(3);
  thread.nowMs += 500;
  await loopTurn();
  assert.equal(job.costMs, 3);
});

it('no long slice follows long work of the server itself while a small request is in flight', async () => {
  const [thread, heavy] = [new Thread(), new Flow()];
  await thread.run(thread.serve(heavy, [200]));
  thread.nowMs += 500;
  await thread.run(thread.serve(heavy, [0]));
  thread.work(200);
  const beforeMs = thread.busyMs;
  const small = thread.serve(new Flow(), [0, 0, 0]).then(() => thread.busyMs - beforeMs);
  const [waitedMs] = await thread.run(Promise.all([small, thread.serve(heavy, [200])]));
  assert.equal(waitedMs, 0);
});

it('a user that is alone never pauses', async () => {
  const [thread, flow] = [new Thread(), new Flow()];
  await thread.run(Promise.all(times(10, () => thread.serve(flow, [300, 300]))));
  assert.ok(thread.nowMs - thread.busyMs < 100, `idle for ${thread.nowMs - thread.busyMs} ms`);
});

it('busy users get equal time, whatever the size and number of their requests', async () => {
  const thread = new Thread();
  const usedMs = [0, 0, 0];
  const loops = [
    [1, 1],
    [100, 1],
    [10, 20],
  ].flatMap(([count = 0, costMs = 0], user) => {
    const flow = new Flow();
    return times(count, async () => {
      for (const job = new ScheduledJob(thread.scheduler, flow); ; ) {
        await job.nextSlice();
        if (thread.busyMs >= 9_000) return;
        thread.work(costMs);
        usedMs[user] = (usedMs[user] ?? 0) + costMs;
      }
    });
  });
  await thread.run(Promise.all(loops));
  for (const ms of usedMs) assert.ok(Math.abs(ms - 3_000) < 100, String(usedMs));
});

it('only a few of the costly requests of a user are half done at a time', async () => {
  const [thread, flow] = [new Thread(), new Flow()];
  let [begun, most] = [0, 0];
  const requests = times(100, async () => {
    await new ScheduledJob(thread.scheduler, flow).nextSlice();
    most = Math.max(most, ++begun);
    await new Pacer(thread.clock).each(
      times(20, () => 6),
      (costMs) => thread.work(costMs),
    );
    begun--;
  });
  await thread.run(Promise.all(requests));
  assert.equal(most, SCHEDULER_LIMITS.maxCostly);
});

it('cheap jobs that may form batches do so, and a batch that turns out costly breaks up', async () => {
  for (const [joinsBatches, largest] of [
    [true, SCHEDULER_LIMITS.maxBatchJobs],
    [false, 1],
  ] as const) {
    const [thread, flow] = [new Thread(), new Flow()];
    const slices: number[][] = [];
    let isOpen = false;
    const serve = async (costMs: number): Promise<void> => {
      const job = Object.assign(new ScheduledJob(thread.scheduler, flow), { joinsBatches });
      await job.nextSlice();
      await new Pacer(thread.clock).each([costMs], () => {
        if (!isOpen) slices.push([]);
        isOpen = true;
        process.nextTick(() => {
          isOpen = false;
        });
        slices.at(-1)?.push(costMs);
        thread.work(costMs);
      });
    };
    await thread.run(Promise.all([...times(47, () => 0.125), ...times(16, () => 100)].map(serve)));
    assert.equal(Math.max(...slices.map(({ length }) => length)), largest);
    assert.equal(Math.max(...slices.map((costs) => costs.filter((ms) => ms === 100).length)), 1);
  }
});

it('slower jobs form smaller batches', () => {
  for (const [costMs, size] of [
    [0.5, 16],
    [2, 8],
    [4, 4],
    [30, 1],
  ] as const) {
    const [thread, flow] = [new Thread(), new Flow()];
    for (let i = 0; i < 5; i++) flow.adaptBatch(costMs);
    for (let i = 0; i < 20; i++) {
      const job = Object.assign(new ScheduledJob(thread.scheduler, flow), { joinsBatches: true });
      flow.add({ job, usedMs: 3, sinceMs: 0, origin: undefined, resolve: () => undefined, next: undefined });
    }
    assert.equal(flow.startNext().length, size);
  }
});

it('a user gets at most half of the thread without time slices, and others are not affected', () => {
  const thread = new Thread();
  const [many, one] = [new ScheduledJob(thread.scheduler, new Flow()), new ScheduledJob(thread.scheduler, new Flow())];
  const write = (): number => {
    thread.work(1);
    return 0;
  };
  thread.nowMs = 1_000;
  assert.equal(times(100, () => many.runNow(write)).filter(Boolean).length, SCHEDULER_LIMITS.immediateMs + 1);
  assert.equal(one.runNow(write), true);
  thread.nowMs += 2 * SCHEDULER_LIMITS.immediateMs;
  assert.equal(many.runNow(write), true);
});

for (const [long, small] of [
  ['shared', 'reads'],
  ['shared', 'ordinary'],
  ['ordinary', 'reads'],
] as const)
  it(`a small job in the lane ${small} passes any number of its user's long ${long} jobs`, async () => {
    for (const count of [1, 4, 5, 50]) {
      const thread = new Thread();
      const flow = new Flow();
      const serve = async (lane: Lane, slices: number, costMs: number): Promise<number> => {
        const job = Object.assign(new ScheduledJob(thread.scheduler, flow), { lane });
        const sinceMs = thread.busyMs;
        for (let i = 0; i < slices; i++) await job.nextSlice().then(() => thread.work(costMs));
        return thread.busyMs - sinceMs;
      };
      const load = times(count, () => serve(long, 20, 5));
      while (thread.busyMs < 60) await loopTurn();
      const [waitMs] = await thread.run(Promise.all([serve(small, 2, 0), ...load]));
      assert.ok(waitMs <= 20, `${waitMs} ms beside ${count}`);
    }
  });

it('nodes that arrive at once renew their Leases first, and their lists still advance in order', async () => {
  const thread = new Thread();
  const { arrivals } = thread.accounts;
  const slices: string[] = [];
  const serve = async (verb: string, node: number): Promise<void> => {
    const job = new ScheduledJob(thread.scheduler, new Flow({ isNode: true }));
    const first = arrivals.firstFlow(job.flow, { verb });
    for (const flow of [first, job.flow]) {
      await thread.scheduler.wait(job, flow);
      thread.work(verb === 'list' ? 1 : 0.25);
      if (verb === 'update' || flow === first) slices.push(verb === 'list' ? `list ${node}` : verb);
    }
  };
  arrivals.noteBurst();
  await thread.run(Promise.all(times(200, (node) => [serve('list', node), serve('update', node)]).flat()));
  const early = slices.slice(0, slices.lastIndexOf('update')).filter((slice) => slice !== 'update');
  assert.ok(early.length >= 40 && early.length <= 80, `${early.length} lists began beside 400 slices of Leases`);
  assert.deepEqual(
    slices.filter((slice) => slice !== 'update'),
    times(200, (i) => `list ${i}`),
  );
});

it('the requests of many light users end about as fast as they begin', async () => {
  for (const users of [100, 1_000]) {
    const thread = new Thread();
    const endsMs = await thread.run(
      Promise.all(times(users, () => thread.serve(new Flow(), [1, 0.5, 0.5]).then(() => thread.busyMs))),
    );
    const lagMs = Math.max(...endsMs.map((endMs, i) => endMs - 2 * i));
    assert.ok(lagMs <= 5 * SCHEDULER_LIMITS.roundMs, `${lagMs} ms with ${users} users`);
  }
});
