import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { STORE_LIMITS } from '../../apiserver/store/limits.ts';
import { StoreError } from '../../base/store-error.ts';
import { WRONG_CLOCK, WRONG_DATE } from '../../etcd-client/wrong-clock.ts';
import { decodeStatusResponse, type RangeRequest, type RangeResponse } from '../../proto/gen/etcd.ts';
import { machineClock } from '../../server/process/machine.ts';
import { soon } from '../kit/wait.ts';
import { ManualClock } from './kit/manual-clock.ts';
import { MemoryKv } from './kit/memory-kv.ts';
import { startWholeServer } from './kit/server.ts';

const WATCH = '/api/v1/namespaces?watch=1&resourceVersion=0';
const SECRETS = '/api/v1/secrets?resourceVersion=0';
const ELECTION_MS = 2_500;

class LeaderlessKv extends MemoryKv {
  hasLeader = true;

  override range(request: RangeRequest): Promise<RangeResponse> {
    return this.hasLeader ? super.range(request) : Promise.reject(new StoreError('NO_LEADER'));
  }
}

test('a server without a quorum ends watches and connections, but not in an election', {
  timeout: 60_000,
}, async (t) => {
  const [kv, clock] = [new LeaderlessKv(), new ManualClock(0)];
  const after: ManualClock['after'] = (ms, fire) =>
    (ms === STORE_LIMITS.quorumProbeMs ? clock : machineClock).after(ms, fire);
  const server = await startWholeServer({ kv, monitorsQuorum: true, storeClock: { ...machineClock, after } });
  t.after(() => server.close());
  const pass = (ms: number, state: { readonly hasLeader: boolean }) => {
    kv.hasLeader = state.hasLeader;
    return clock.advance(ms);
  };
  const open = async () => {
    const session = connect(server.url, server.tls);
    const watch = session.request({ ':path': WATCH }).resume();
    const [{ ':status': code }] = await once(watch, 'response');
    return { session, watch, code };
  };
  const { session, watch } = await open();
  await pass(ELECTION_MS, { hasLeader: false });
  await pass(STORE_LIMITS.quorumProbeMs, { hasLeader: true });
  await new Promise((done) => session.ping(done));
  assert.deepEqual([session.closed, watch.closed], [false, false]);

  await Promise.all([once(watch, 'end'), once(session, 'close'), pass(4_000, { hasLeader: false })]);
  assert.equal((await open()).code, 429);
  assert.match((await server.send('GET', '/readyz/etcd')).body, /cannot reach a majority/);
  assert.equal((await server.send('GET', '/api/v1/namespaces?resourceVersion=0')).code, 200);
  const inDefault = '/api/v1/namespaces/default';
  for (const [method, path] of [
    ['GET', SECRETS],
    ['GET', `${inDefault}/secrets/a?resourceVersion=0`],
    ['POST', `${inDefault}/serviceaccounts/default/token`],
    ['POST', `${inDefault}/pods/a/exec`],
  ] as const)
    assert.match((await server.send(method, path)).body.message, /cannot confirm your access to secret data/, path);

  await pass(STORE_LIMITS.quorumProbeMs, { hasLeader: true });
  assert.equal((await server.send('GET', SECRETS)).code, 200);
  assert.equal((await open()).code, 200);
});

test('a server with a wrong date is alive but not ready, and ends connections', { timeout: 120_000 }, async (t) => {
  let errors = [WRONG_CLOCK, WRONG_DATE];
  const kv = Object.assign(new MemoryKv(), {
    status: async () => ({ ...decodeStatusResponse(new Uint8Array()), errors }),
  });
  const server = await startWholeServer({ kv, monitorsQuorum: true, hasOwnMember: true });
  t.after(() => server.close());
  const expect = (path: string, body: RegExp) =>
    soon(path, async () => assert.match((await server.send('GET', path)).body, body));
  await once(connect(server.url, server.tls), 'goaway');
  await expect('/readyz', /\[-\]clock failed/);
  await expect('/livez', /^ok$/);
  errors = [WRONG_CLOCK];
  await expect('/readyz', /^ok$/);
});
