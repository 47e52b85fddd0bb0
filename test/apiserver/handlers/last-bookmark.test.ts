import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import { Cancellation } from '../../../base/cancel.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { startApi, type TestApi, type TestWatch } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const TIMEOUT = { timeout: 30_000 };
const MAPS = '/api/v1/namespaces/default/configmaps';
const WATCH = `${MAPS}?watch=true&allowWatchBookmarks=true`;
const WATCH_LIST = '&sendInitialEvents=true&resourceVersionMatch=NotOlderThan';

type Options = Parameters<typeof startApi>[1];

function write(kv: MemoryKv, name: string): number {
  const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'default' } };
  return kv.put1(`/registry/configmaps/default/${name}`, Buffer.from(JSON.stringify(object)));
}

const writeElsewhere = (kv: MemoryKv): number => kv.put1('/elsewhere', Buffer.from('x'));

async function rest(watch: TestWatch): Promise<readonly string[]> {
  const events: string[] = [];
  for (let event = await watch.next(); event !== undefined; event = await watch.next())
    events.push(`${event.type} ${event.object.code ?? event.object.metadata.resourceVersion}`);
  return events;
}

/** Opens a watch that has received one event, on a server whose timers of a second or more fire only on request. */
async function open(t: TestContext, query = '', options: Options = {}) {
  const kv = new MemoryKv();
  const timers = new Set<{ readonly delayMs: number; readonly fire: () => void }>();
  const after = (delayMs: number, fire: () => void): (() => void) => {
    if (delayMs < 1_000) return nodeClock.after(delayMs, fire);
    const timer = { delayMs, fire };
    timers.add(timer);
    return () => timers.delete(timer);
  };
  const api = await startApi(kv, { ...options, chain: { clock: { ...nodeClock, after }, ...options.chain } });
  t.after(() => api.close());
  write(kv, 'first');
  const watch = await api.watch(WATCH + query);
  assert.equal((await watch.next()).type, 'ADDED');
  assert.equal((await watch.next()).type, 'BOOKMARK');
  const expire = (delayMs: number): void => {
    for (const timer of [...timers]) if (timer.delayMs === delayMs) timer.fire();
  };
  return { kv, api, watch, expire };
}

const closeCache = ({ catalog }: TestApi): void => catalog.replace([configMaps], []);
const UNCACHED = { cacheLimits: { eviction: { ...CACHE_LIMITS, maxObjectsBytes: 0 } } };

for (const [name, query, options] of [
  ['all objects', '', {}],
  ['a selector', '&labelSelector=!absent', {}],
  ['one name', '&fieldSelector=metadata.name%3Dfirst', {}],
  ['a watch list', WATCH_LIST, {}],
  ['a resource that is not cached', '', UNCACHED],
] as const)
  for (const end of ['server', 'cache'])
    test(`the last bookmark of ${name} is current when its ${end} closes, and can be resumed`, TIMEOUT, async (t) => {
      const { kv, api, watch } = await open(t, query, options);
      const revision = writeElsewhere(kv);
      await kv.compact({ revision });
      if (end === 'server') void api.close();
      else closeCache(api);
      assert.deepEqual(await rest(watch), [`BOOKMARK ${revision}`]);
      const missed = write(kv, 'missed');
      const other = await startApi(kv);
      t.after(() => other.close());
      const { type, object } = await (await other.watch(`${WATCH}&resourceVersion=${revision}`)).next();
      assert.deepEqual([type, Number(object.metadata.resourceVersion)], ['ADDED', missed]);
    });

test('a watch that times out first gets the events that its cache still lacks', TIMEOUT, async (t) => {
  const { kv, watch, expire } = await open(t, '&timeoutSeconds=2');
  const [added, revision] = [write(kv, 'late'), writeElsewhere(kv)];
  expire(2_000);
  assert.deepEqual(await rest(watch), [`ADDED ${added}`, `BOOKMARK ${revision}`]);
});

test('the bookmark of a closed cache stays before the first change that it does not send', TIMEOUT, async (t) => {
  const { kv, api, watch } = await open(t);
  const revision = writeElsewhere(kv);
  closeCache(api);
  write(kv, 'unsent');
  writeElsewhere(kv);
  assert.deepEqual(await rest(watch), [`BOOKMARK ${revision}`]);
});

test('a watch on a silent store ends at the deadline, with the revision that it knows', TIMEOUT, async (t) => {
  const { kv, watch, expire } = await open(t, '&timeoutSeconds=2');
  const known = kv.revision;
  kv.stallWatches();
  write(kv, 'unsent');
  expire(2_000);
  expire(1_000);
  assert.deepEqual(await rest(watch), [`BOOKMARK ${known}`]);
});

test('without a quorum, the last bookmark does not wait for the store', TIMEOUT, async (t) => {
  const quorum = { isLost: false, signal: new Cancellation() };
  const { kv, watch } = await open(t, '', { chain: { quorum: quorum as never } });
  const known = kv.revision;
  writeElsewhere(kv);
  quorum.isLost = true;
  quorum.signal.abort();
  assert.deepEqual(await rest(watch), [`BOOKMARK ${known}`]);
});

test(
  "a watch whose cache loses events gets the revision before them, and can use the store's history",
  TIMEOUT,
  async (t) => {
    const { kv, api, watch } = await open(t, '', UNCACHED);
    const known = kv.revision;
    kv.breakWatches();
    const missed = write(kv, 'missed');
    assert.deepEqual(await rest(watch), [`BOOKMARK ${known}`]);
    const { object } = await (await api.watch(`${WATCH}&resourceVersion=${known}`)).next();
    assert.equal(Number(object.metadata.resourceVersion), missed);
  },
);
