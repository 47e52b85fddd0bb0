import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RequestFacts } from '../../../fault-injection/link.ts';
import type { Fault, SuiteKind } from '../../../fault-search/suite/fault.ts';
import { SuiteInjector } from '../../../fault-search/suite/injector.ts';
import type { RunRequest } from '../../../fault-search/suite/suite.ts';
import { Watches } from '../../../fault-search/suite/watches.ts';

const PODS = { api: 'kubernetes', group: '', resource: 'pods', subresource: '', namespace: '', name: '' } as const;
const factsOf = (user: string, verb: string): RequestFacts => ({ ...PODS, user, verb, isWrite: verb !== 'watch' });
const UPDATE = { sender: 'controller', verb: 'update', resource: 'pods', site: '' } as const;
const faultAt = (kind: SuiteKind, nth = 1, test = 'a'): Fault => ({ ...UPDATE, kind, nth, test });

const locate = (site: string, stack: string) => ({ site, stack: [stack] });

function start(request: RunRequest) {
  const state = { test: 'a', onExpired: () => {} };
  const events: string[] = [];
  const watches = new Watches((lags) => events.push(lags ? 'lags' : 'caught up'));
  const injector = new SuiteInjector(request, { watches, currentTest: () => state.test, onFired: () => {}, locate });
  let reconciles = 0;
  const write = async (user = `controller=${++reconciles}`): Promise<string> => {
    const call = injector.linkOf(1).begin(factsOf(user, 'update'), () => {});
    const admission = await call.admission;
    const code = admission.type !== 'serve' ? 500 : admission.rewritesFirst ? 409 : 200;
    return (await call.answer({ code })) === 'deliver' ? String(code) : 'lost';
  };
  const watch = (user: string, server = 1): void => {
    injector.linkOf(server).begin(factsOf(user, 'watch'), (order) => {
      events.push(order.type === 'pace' ? `pace ${order.delay}` : order.type);
      if (order.type === 'expire') state.onExpired();
    });
  };
  const writes = async (count: number, user?: string): Promise<string> => {
    const codes: string[] = [];
    while (codes.length < count) codes.push(await write(user));
    return codes.join(' ');
  };
  return { state, events, injector, write, writes, watch };
}

describe("the faults of a suite's run", () => {
  const faults = [faultAt('error', 1), faultAt('conflict', 2), faultAt('lose-response', 3)];

  it("hit the first attempt of a controller's write in their test", async () => {
    const { state, writes } = start({ faults });
    assert.equal(await writes(3, ''), '200 200 200');
    state.test = 'b';
    assert.equal(await writes(3), '200 200 200');
    state.test = 'a';
    assert.equal(await writes(6), '500 200 409 200 lost 200');
  });

  it('hit a reconcile once, and a test five times', async () => {
    assert.equal(await start({ faults }).writes(4, 'controller=same'), '500 200 200 200');
    const many = [1, 2, 3, 4, 5, 6].map((nth) => faultAt('lose-response', nth));
    assert.equal(await start({ faults: many }).writes(6), 'lost lost lost lost lost 200');
  });

  it('wait for the retry of a rejected write if the reconcile is unknown', async () => {
    const moved = { ...faultAt('error', 1), site: 'b' };
    const { write } = start({ faults: [faultAt('error', 1), moved, faultAt('error', 3)] });
    const codes = [await write(), await write('controller=&site=b'), await write(), await write('controller=')];
    assert.deepEqual(codes, ['500', '200', '200', '500']);
  });

  it('hit a write only at its line, except in a replay', async () => {
    const moved = [{ ...faultAt('error'), site: 'a.go:1' }];
    assert.equal(await start({ faults: moved }).write('controller=1&site=a.go:1'), '500');
    assert.equal(await start({ faults: moved }).write('controller=1&site=a.go:2'), '200');
    assert.equal(await start({ faults: moved, ignoresSites: true }).write('controller=1&site=a.go:2'), '500');
  });

  it('count as dropped if the test goes on without a retry', async () => {
    const { injector, write } = start({ faults: [faultAt('error')] });
    const test = { name: 'a', goTest: 'a', group: 'a' };
    const droppedIfEndsIn = (ms: number): number =>
      injector.dropped([{ test, hasPassed: false, message: [], startMs: 0, endMs: performance.now() + ms }]).length;
    await write();
    await write('controller=2&site=other.go:1');
    assert.deepEqual([droppedIfEndsIn(-60_000), droppedIfEndsIn(60_000)], [0, 1]);
    await write();
    assert.equal(droppedIfEndsIn(60_000), 0);
  });

  it('count as dropped together if the only retry was rejected too', async () => {
    const both = [faultAt('error'), faultAt('error')];
    const { injector, writes } = start({ faults: both });
    const test = { name: 'a', goTest: 'a', group: 'a' };
    const results = [{ test, hasPassed: false, message: [], startMs: 0, endMs: performance.now() + 60_000 }];
    assert.equal(await writes(2), '500 500');
    assert.deepEqual(injector.dropped(results), both);
    await writes(1);
    assert.deepEqual(injector.dropped(results), []);
  });

  it('are only delays in a control run', async () => {
    const { writes, injector } = start({ faults, controlDelayMs: 1 });
    assert.equal(await writes(3), '200 200 200');
    assert.deepEqual(injector.fired, faults);
  });

  it("delay only the informers of the write's server, and end before the next test writes", async () => {
    const { state, events, write, watch } = start({ faults: [faultAt('delay-watch')] });
    watch('informer');
    watch('informer', 2);
    watch('');
    await write();
    await write('');
    assert.deepEqual(events.splice(0), ['lags', 'pace hold']);
    state.test = 'b';
    await write('');
    assert.deepEqual(events, ['pace 0', 'caught up']);
  });

  it("break a resource's watch once", async () => {
    const { state, events, write, watch } = start({
      faults: [faultAt('expire-watch'), faultAt('expire-watch', 1, 'b')],
    });
    state.onExpired = () => watch('informer');
    watch('informer');
    await write();
    state.test = 'b';
    await write('');
    await write();
    assert.deepEqual(events, ['lags', 'pace hold', 'expire', 'caught up']);
  });
});
