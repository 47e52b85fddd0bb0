import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANONYMOUS } from '../../../apiserver/authn/users.ts';
import { healthChecks } from '../../../apiserver/composition/health-checks.ts';
import { Announcer } from '../../../apiserver/endpoints/announcer.ts';
import { findUnready } from '../../../apiserver/endpoints/health.ts';
import { STORE_LIMITS } from '../../../apiserver/store/limits.ts';
import { QuorumMonitor } from '../../../apiserver/store/quorum-monitor.ts';
import { Cancellation } from '../../../base/cancel.ts';
import { parseAnnouncement } from '../../../base/readiness-stream.ts';
import { StoreError } from '../../../base/store-error.ts';
import { SimClock } from '../../../chaos/sim/clock.ts';
import type { CallOptions } from '../../../etcd-client/kv-client.ts';
import type { RangeRequest } from '../../../proto/gen/etcd.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const { quorumProbeMs, quorumLostMs } = STORE_LIMITS;
const quiet = (): void => undefined;

/** Runs the monitor and the readiness checks of one server. A read takes `state.readMs`, or fails at its timeout. */
function serve() {
  const [clock, store] = [new SimClock(), new MemoryKv()];
  const state = { readMs: 1, reads: 0, status: 0 };
  const range = async (request: RangeRequest, { timeoutMs = 0 }: CallOptions = {}) => {
    const { readMs } = state;
    state.reads++;
    await clock.sleep(Math.min(readMs, timeoutMs));
    if (readMs > timeoutMs) throw new StoreError('TIMEOUT');
    return store.range(request);
  };
  const common = { kv: Object.assign(new MemoryKv(), { range }), clock, storePrefix: '/registry' };
  const quorum = new QuorumMonitor({ ...common, logger: { info: quiet, warn: quiet, error: quiet } });
  const checks = healthChecks({ ...common, quorum, stopping: new AbortController().signal, problem: () => undefined });
  const judge = async () => ({ status: (await findUnready(checks)) ? 500 : 200, text: '', headers: {} });
  const slice = { read: () => ({}), allows: async () => false };
  const announcer = new Announcer(judge, { clock, quorum, slice, stopping: new Cancellation() });
  const write = (line: unknown): boolean => {
    state.status = parseAnnouncement(String(line))?.status ?? 0;
    return true;
  };
  const listen = (): void => {
    const reply = announcer.open({ user: ANONYMOUS, charge: undefined });
    assert.equal(reply?.type, 'stream');
    void reply.run({ write, writeParts: write, closed: new Cancellation(), drained: async () => {}, destroy: quiet });
  };
  quorum.start(quiet);
  return { clock, state, quorum, listen };
}

for (const listensAfterMs of [undefined, 0, 130, 499]) {
  const start = async () => {
    const server = serve();
    await server.clock.run(listensAfterMs ?? 0);
    if (listensAfterMs !== undefined) server.listen();
    await server.clock.run(4.5 * quorumProbeMs - (listensAfterMs ?? 0));
    return server;
  };
  const balancer = listensAfterMs === undefined ? 'no balancer' : `a balancer from ${listensAfterMs} ms on`;

  test(`a server with ${balancer} reads the store once for each probe`, async () => {
    const { clock, state } = await start();
    state.reads = 0;
    await clock.run(100 * quorumProbeMs);
    assert.equal(state.reads, 100);
  });

  test(`a server with ${balancer} loses the quorum after its limit, and finds it again`, async () => {
    const { clock, state, quorum } = await start();
    const expected = (status: number): number => (listensAfterMs === undefined ? 0 : status);
    state.readMs = Number.POSITIVE_INFINITY;
    await clock.run(quorumLostMs);
    assert.deepEqual([quorum.isLost, state.status], [false, expected(500)]);
    await clock.run(quorumProbeMs);
    assert.ok(quorum.isLost && quorum.signal.aborted);
    state.readMs = 1;
    await clock.run(5 * quorumProbeMs);
    assert.deepEqual([quorum.isLost, quorum.signal.aborted, state.status], [false, false, expected(200)]);
  });

  test(`a server with ${balancer} keeps the quorum with reads that are too slow for its readiness check`, async () => {
    const { clock, state, quorum } = await start();
    const { signal } = quorum;
    state.readMs = 2_200;
    await clock.run(60_000);
    assert.ok(!signal.aborted);
  });
}
