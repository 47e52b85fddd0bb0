import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimClock } from '../../chaos/sim/clock.ts';
import { every } from '../../io/timers.ts';
import { Readiness } from '../../server/balance/readiness.ts';
import { Servers } from '../../server/balance/servers.ts';

const CASES = [
  ['a server that keeps losing its store', ['a'], 4000, ['a']],
  ['a server that rarely loses it', ['a'], 12_000, []],
  ['repeated elections', ['a', 'b'], 4000, []],
] as const;

for (const [name, failing, periodMs, expected] of CASES)
  test(`the connections that the balancer closes for ${name}`, async () => {
    const [clock, servers, closed] = [new SimClock(), new Servers(['https://a', 'https://b']), new Set<string>()];
    for (const { host, sockets } of servers.all) sockets.add({ destroy: () => closed.add(host) });
    const readiness = new Readiness(servers, {
      nowMs: () => clock.nowMs(),
      request: async ({ host }) => {
        if (clock.nowMs() % periodMs > 0 || !failing.some((each) => each === host)) return { status: 200, text: '' };
        await clock.sleep(2000);
        return { status: 500, text: '[-]etcd failed' };
      },
    });
    every(clock, 500, () => readiness.checkAll());
    await clock.run(30_000);
    assert.deepEqual([...closed], expected);
  });
