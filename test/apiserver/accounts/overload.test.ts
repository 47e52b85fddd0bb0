import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Flow } from '../../../apiserver/accounts/flow.ts';
import { Inlet } from '../../../apiserver/accounts/inlet.ts';
import { SCHEDULER_LIMITS } from '../../../apiserver/accounts/limits.ts';
import { Prng } from '../../../base/prng.ts';
import { sleep } from '../../../io/timers.ts';
import { BusyServer, COSTS_MS, INFORMERS, Kubelet } from './kubelets.ts';
import { Thread } from './thread.ts';

const SEED = Number(process.env['KEELSON_SEED'] ?? 1);
const HEARTBEAT_MS = COSTS_MS.input + COSTS_MS.heartbeat;
const LISTS_MS = INFORMERS * (COSTS_MS.input + COSTS_MS.list);
const times = <T>(length: number, create: (index: number) => T): T[] => Array.from({ length }, (_, i) => create(i));

function setUp(count: number) {
  const [server, random] = [new BusyServer(), new Prng(SEED)];
  const kubelets = times(count, (i) => new Kubelet(`n${i}`, server, random));
  const pause = (delayMs: number): Promise<void> => sleep(server.plainClock, delayMs);
  /** Runs until `work` is done or `limitMs` has passed, and returns the time that it took. */
  const timeOf = async (work: Promise<unknown>, limitMs: number): Promise<number> => {
    const sinceMs = server.nowMs;
    await server.run(Promise.race([work, pause(limitMs)]));
    return server.nowMs - sinceMs;
  };
  return { server, random, kubelets, pause, timeOf };
}

for (const [count, overload] of [
  [250, 10],
  [1_000, 2],
  [1_000, 10],
  [1_500, 10],
] as const)
  it(`${count} kubelets that arrive at ${overload} times the capacity are back in linear time`, async () => {
    const { random, kubelets, pause, timeOf } = setUp(count);
    const workMs = count * (COSTS_MS.handshake + HEARTBEAT_MS + LISTS_MS);
    const steadyShare = (count * HEARTBEAT_MS) / 10_000;
    const arrivals = kubelets.map(async (kubelet) => {
      await pause((random.unit() * workMs) / overload);
      await Promise.all([
        kubelet.list(),
        kubelet.renew().then(() => void pause(kubelet.periodMs).then(() => kubelet.keepRenewing())),
      ]);
    });
    // The burst gets the time that heartbeats leave.
    const limitMs = (1.25 * workMs) / (1 - steadyShare);
    const tookMs = await timeOf(Promise.all(arrivals), limitMs);
    assert.ok(tookMs < limitMs, `not back after ${tookMs} ms`);
  });

for (const overload of [2, 10])
  it(`heartbeats at ${overload} times the capacity keep the useful work, exclude nobody, and leave no backlog`, async () => {
    const { server, kubelets, pause, timeOf } = setUp(overload * 250);
    const [lister, ...others] = kubelets as [Kubelet, ...Kubelet[]];
    for (const [i, kubelet] of kubelets.entries()) {
      kubelet.periodMs = 250 * HEARTBEAT_MS;
      void pause(i * 2).then(() => kubelet.keepRenewing());
    }
    await server.run(pause(overload * 3_000));
    const [sinceMs, usefulMs] = [server.nowMs, server.usefulMs];
    const listMs = await timeOf(lister.list(), 20_000);
    const user = { name: 'alice', uid: '', groups: ['system:authenticated'], extra: {} };
    const call = { user, inlet: new Inlet(server.accounts), method: 'GET', url: '/api/v1/nodes/n', timeoutMs: 60_000 };
    const readsMs = [];
    for (let i = 0; i < 3; i++) readsMs.push(await timeOf(server.call(call), 10_000));
    await server.run(pause(sinceMs + 20_000 - server.nowMs));
    const share = (server.usefulMs - usefulMs) / (server.nowMs - sinceMs);
    assert.ok(share > 0.9, `${share} of the time was useful`);
    assert.ok(listMs < 10_000, `a list took ${listMs} ms`);
    assert.ok(Math.max(...readsMs) < 500, `another user's reads took ${readsMs} ms`);

    const calmMs = server.nowMs;
    for (const kubelet of kubelets) kubelet.periodMs = 2 * kubelets.length * HEARTBEAT_MS;
    await server.run(pause(2 * kubelets.length * HEARTBEAT_MS + 14_000));
    assert.deepEqual(
      others.filter(({ renewedMs }) => renewedMs < calmMs).map(({ user }) => user.name),
      [],
    );
  });

it('a relist that fills the thread for longer than a timeout delays no heartbeat beyond it', async () => {
  const { server, kubelets, pause, timeOf } = setUp(500);
  await server.run(Promise.all(kubelets.map((kubelet) => kubelet.renew())));
  const renewalsMs: number[] = [];
  const renewals = kubelets.map(async (kubelet, i) => {
    await pause(i * 20);
    const sinceMs = server.nowMs;
    await kubelet.renew();
    renewalsMs.push(server.nowMs - sinceMs);
  });
  const lists = kubelets.flatMap((kubelet) => times(3, () => kubelet.list()));
  const workMs = kubelets.length * (3 * LISTS_MS + HEARTBEAT_MS);
  const tookMs = await timeOf(Promise.all([...renewals, ...lists]), 2 * workMs);
  assert.ok(tookMs < 1.1 * workMs, `${tookMs} ms for work of ${workMs} ms`);
  assert.ok(Math.max(...renewalsMs) < 5_000, `a renewal took ${Math.max(...renewalsMs)} ms`);
});

it('long lists end in turn, also if together they take several timeouts', async () => {
  const { server, kubelets, timeOf } = setUp(100);
  server.listSlices = 100;
  const workMs = kubelets.length * (LISTS_MS + INFORMERS * server.listSlices * 5);
  const tookMs = await timeOf(Promise.all(kubelets.map((kubelet) => kubelet.list())), 2 * workMs);
  assert.ok(tookMs < 1.1 * workMs, `${tookMs} ms for work of ${workMs} ms`);
});

it('a flow that has used more than all others is served although new ones keep the thread busy', async () => {
  for (const isNode of [true, false]) {
    const [thread, flow] = [new Thread(), new Flow({ isNode })];
    await thread.run(
      thread.serve(
        flow,
        times(3, () => 10),
      ),
    );
    let isServed = false;
    const load = times(20, async () => {
      while (!isServed && thread.nowMs < 60_000) await thread.serve(new Flow({ isNode }), [1]);
    });
    const sinceMs = thread.nowMs;
    await thread.run(thread.serve(flow, [1]));
    isServed = true;
    const limitMs = SCHEDULER_LIMITS.halfLifeMs * Math.log2(30 / SCHEDULER_LIMITS.leastMs) + 100;
    assert.ok(thread.nowMs - sinceMs < limitMs, `served after ${thread.nowMs - sinceMs} ms`);
    await thread.run(Promise.all(load));
  }
});

it('the operations for a slice grow with the logarithm of the waiting flows, also beside heavy ones', async () => {
  const readsPerSlice = async (count: number): Promise<number> => {
    const thread = new Thread();
    let reads = 0;
    /** Any search has to read the flows that it passes. */
    const counted = (flow: Flow): Flow => {
      for (let [name, value] of Object.entries(flow)) {
        const get = (): unknown => {
          reads++;
          return value;
        };
        Object.defineProperty(flow, name, { get, set: (next) => (value = next) });
      }
      return flow;
    };
    const heavy = times(2, () => counted(new Flow()));
    const load = times(40, (i) => thread.serve(heavy[i % 2] as Flow, [30, 0.1]));
    await thread.run(Promise.race(load));
    const flows = times(count, (i) => counted(new Flow({ isNode: i % 2 === 0 })));
    reads = 0;
    const requests = flows.map((flow) =>
      thread.serve(flow, [0.1, 0.1]).then(() => thread.scheduler.isCrowdedOut(flow)),
    );
    await thread.run(Promise.all(requests));
    const result = reads / count;
    await thread.run(Promise.all(load));
    return result;
  };
  const [few, many] = [await readsPerSlice(64), await readsPerSlice(4_096)];
  assert.ok(many < 2 * few, `${few} reads for each request among 64, and ${many} among 4,096`);
});
