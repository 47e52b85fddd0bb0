import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import fc from 'fast-check';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { FreshRevision } from '../../../apiserver/cache/fresh-revision.ts';
import { History, HistoryBudget } from '../../../apiserver/cache/history.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import { SortedObjects } from '../../../apiserver/cache/sorted-objects.ts';
import { answersInOrder } from '../../../apiserver/cache/store-progress.ts';
import type { CacheEvent } from '../../../apiserver/cache/types.ts';
import { CachePool } from '../../../apiserver/registry/cache-pool.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { StoreError } from '../../../base/store-error.ts';
import { nodeRandom } from '../../../io/node/random.ts';
import { makeRegistry } from '../kit/api.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const stored = (name: string, more = '') =>
  Buffer.from(`{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"${name}","namespace":"ns"}${more}}`);
const key = (name: string) => `/registry/configmaps/ns/${name}`;
const namesOf = (objects: readonly { readonly name: string }[]) => objects.map(({ name }) => name);

describe('the order index', () => {
  const pathsOf = (items: readonly { readonly path: string }[]) => items.map(({ path }) => path);

  it('scans and counts from any path, like a sorted list', () => {
    const command = fc.tuple(fc.boolean(), fc.stringMatching(/^[ab]\/[a-c]{0,3}$/));
    const commands = fc.array(command, { size: 'max', maxLength: 200 });
    const starts = fc.stringMatching(/^[a-d]{0,3}$/);
    const prefixes = fc.constantFrom('', 'a/', 'b/', 'c/');
    fc.assert(
      fc.property(commands, starts, prefixes, fc.nat(20), (list, start, prefix, limit) => {
        const sorted = new SortedObjects();
        const model = new Set<string>();
        for (const [add, path] of list) {
          if (add) sorted.set({ path });
          else sorted.delete(path);
          model[add ? 'add' : 'delete'](path);
        }
        const expected = [...model].filter((path) => path.startsWith(prefix) && path >= prefix + start).sort();
        assert.deepEqual(pathsOf(sorted.scan(prefix, prefix + start, limit)), expected.slice(0, limit));
        assert.equal(sorted.count(prefix, prefix + start), expected.length);
        assert.equal(sorted.size, model.size);
      }),
    );
  });

  it('finds pages across chunks', () => {
    const sorted = new SortedObjects();
    const count = CACHE_LIMITS.orderChunk * 5;
    const paths = Array.from({ length: count }, (_, i) => `ns/${String(i).padStart(6, '0')}`);
    for (let i = 0; i < count; i++) sorted.set({ path: paths[(i * 7919) % count] ?? '' });
    for (let at = 0; at < count; at += 37) {
      const start = `${paths[at]}\0`;
      assert.deepEqual(pathsOf(sorted.scan('ns/', start, 700)), paths.slice(at + 1, at + 701));
      assert.equal(sorted.count('ns/', start), count - at - 1);
    }
  });
});

describe('the history', () => {
  const event = (revision: number): CacheEvent => {
    const object = new Entry({ namespace: 'ns', name: 'x' }, revision, stored('x'));
    return { type: 'MODIFIED', object, previous: undefined, resourceVersion: revision };
  };
  it('answers from any revision of its window', () => {
    const history = new History(new HistoryBudget(new ManualClock(0)));
    history.restart(10);
    for (let revision = 11; revision <= 20; revision++) history.push(event(revision), 0);
    assert.equal(history.since(9), undefined);
    assert.equal(history.since(10)?.length, 10);
    assert.deepEqual(
      history.since(18)?.map((e) => e.resourceVersion),
      [19, 20],
    );
    assert.deepEqual(history.since(25), []);
  });
  it('drops old entries, but keeps a minimum', () => {
    const history = new History(new HistoryBudget(new ManualClock(0)));
    const many = CACHE_LIMITS.minHistoryEvents * 4;
    for (let revision = 1; revision <= many; revision++) history.push(event(revision), revision);
    assert.equal(history.since(0)?.length, many, 'young ones stay');
    history.push(event(many + 1), CACHE_LIMITS.historyWindowMs * 10);
    assert.equal(history.since(0), undefined);
    assert.equal(history.start, many + 1 - CACHE_LIMITS.minHistoryEvents);
  });

  const large = (revision: number): CacheEvent => {
    const object = new Entry({ namespace: 'ns', name: 'x' }, revision, Buffer.concat([stored('x')], 1_000_000));
    return { ...event(revision), object };
  };
  it('shares a budget with the other resources, and releases what it drops', () => {
    const budget = new HistoryBudget(new ManualClock(0), 160_000_000);
    const [quiet, busy] = [new History(budget), new History(budget)];
    for (const revision of [1, 2]) quiet.push(large(revision), 0);
    for (let revision = 3; revision <= 100; revision++) busy.push(large(revision), 0);
    assert.deepEqual([quiet.start, busy.start, busy.isFull], [0, 92, true]);
    assert.ok(busy.log.length <= 9, `${busy.log.length} events are in memory`);
  });
  it('drops large events when they are old, although no other follows', async () => {
    const manual = new ManualClock(0);
    const history = new History(new HistoryBudget(manual));
    for (let revision = 1; revision <= 10; revision++) history.push(large(revision), manual.nowMs());
    await manual.advance(CACHE_LIMITS.historyWindowMs + CACHE_LIMITS.historySweepMs);
    assert.deepEqual([history.start, history.log.length, history.isFull], [9, 1, false]);
  });
});

describe('fresh revisions', () => {
  it('are read again, once, for all callers that arrive during a read', async () => {
    let reads = 0;
    const answers: ((revision: number) => void)[] = [];
    const fresh = new FreshRevision(() => new Promise((resolve) => answers.push(resolve) && reads++));
    const first = fresh.get();
    const second = fresh.get();
    const third = fresh.get();
    answers[0]?.(1);
    assert.equal(await first, 1);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(reads, 2);
    answers[1]?.(2);
    assert.deepEqual(await Promise.all([second, third]), [2, 2]);
  });
});

describe('the watch cache', { timeout: 10_000 }, () => {
  const open: (() => void)[] = [];
  afterEach(() => {
    for (const close of open.splice(0)) close();
  });
  function start(kv: MemoryKv) {
    const { registry, caches } = makeRegistry(kv);
    open.push(() => caches.close());
    return registry.cache(configMaps);
  }

  async function startOnManualClock() {
    const [kv, clock, catalog] = [new MemoryKv(), new ManualClock(0), new Catalog()];
    catalog.replace([], [configMaps]);
    const failures: string[] = [];
    const onError = (_: string, error: unknown): void => void failures.push(String(error));
    const store = new ObjectStore(kv, { clock });
    const caches = new CachePool({ store, catalog, clock, random: nodeRandom, onError });
    open.push(() => caches.close());
    const cache = caches.get(configMaps);
    await clock.advance(CACHE_LIMITS.freshTimeoutMs);
    return { kv, clock, cache, failures };
  }

  it('matches the store as of a linearizable point', async () => {
    const kv = new MemoryKv();
    kv.put1(key('b'), stored('b'));
    const cache = start(kv);
    await cache.ready();
    assert.deepEqual(
      cache.list().map((o) => o.name),
      ['b'],
    );
    for (let i = 0; i < 10; i++) {
      const revision = kv.put1(key('a'), stored('a', `,"data":{"i":"${i}"}`));
      kv.put1('/registry/elsewhere', Buffer.from('x'));
      await cache.waitFresh();
      assert.equal(cache.get('ns', 'a')?.resourceVersion, revision);
      assert.equal(cache.revision, kv.revision);
    }
    assert.deepEqual(
      cache.list('ns').map((o) => o.name),
      ['a', 'b'],
    );
    assert.deepEqual(cache.list('n'), []);
  });

  it('continues without a gap when the watch breaks', async () => {
    const kv = new MemoryKv();
    const cache = start(kv);
    await cache.ready();
    const seen: string[] = [];
    cache.subscribe((events) => seen.push(...events.map((e) => `${e.type} ${e.object.name}@${e.resourceVersion}`)));
    kv.put1(key('a'), stored('a'));
    await cache.waitFresh();
    kv.breakWatches();
    kv.put1(key('b'), stored('b'));
    kv.delete1(key('a'));
    await cache.waitFresh();
    assert.deepEqual(seen, ['ADDED a@2', 'ADDED b@3', 'DELETED a@4']);
  });

  it('passes on the events that arrive together as one batch', async () => {
    const { kv, clock, cache } = await startOnManualClock();
    const batches: string[] = [];
    cache.subscribe((events) => batches.push(events.map(({ object }) => object.name).join('')));
    for (const name of 'abc') kv.put1(key(name), stored(name));
    await clock.advance(1);
    assert.deepEqual([batches, cache.revision], [['abc'], kv.revision]);
  });

  it('reconnects immediately when members fail one after another', async () => {
    const { kv, clock, cache } = await startOnManualClock();
    for (let i = 0; i < 8; i++) {
      kv.breakWatches(new StoreError('TIMEOUT_CONNECTION_LOST', 'read ECONNRESET'));
      kv.put1(key('a'), stored('a', `,"data":{"i":"${i}"}`));
      const before = cache.revision;
      await clock.advance(2 * CACHE_LIMITS.minBackoffMs);
      assert.equal(cache.revision, before + 1);
    }
  });

  it('does not trust an etcd that reports progress before the events', async () => {
    for (const version of ['3.4.30', '3.5.12']) {
      const kv = new MemoryKv();
      kv.version = version;
      for (const name of ['gone', 'changed']) kv.put1(key(name), stored(name));
      kv.put1(key('unreadable'), Buffer.from('{'));
      const cache = start(kv);
      await cache.ready();
      kv.eventDelayMs = 30;
      const revision = kv.put1(key('changed'), stored('changed', ',"data":{}'));
      await cache.waitFresh();
      assert.equal(cache.get('ns', 'changed')?.resourceVersion, revision);
      kv.delete1(key('gone'));
      await cache.waitFresh();
      assert.equal(cache.get('ns', 'gone'), undefined);
      kv.put1('/registry/other', Buffer.from('{}'));
      await cache.waitFresh();
      assert.equal(cache.revision, kv.revision, 'writes elsewhere hold nobody up');
    }
  });

  it('knows which versions of etcd report progress in order', () => {
    const ordered = ['3.4.31', '3.5.13', '3.5.16', '3.6.0', '3.7.1', '4.0.0', '3.6.0-rc.1'];
    for (const version of ordered) assert.equal(answersInOrder(version), true, version);
    for (const version of ['3.3.27', '3.4.23', '3.4.30', '3.5.0', '3.5.12'])
      assert.equal(answersInOrder(version), false, version);
  });

  it('abandons a stalled watch within the wait of a read', async () => {
    const kv = new MemoryKv();
    const cache = start(kv);
    await cache.ready();
    for (let i = 0; i < 2; i++) {
      kv.stallWatches();
      kv.put1(key('a'), stored('a', `,"data":{"i":"${i}"}`));
      await cache.waitFresh();
      assert.equal(cache.get('ns', 'a')?.resourceVersion, kv.revision);
    }
  });

  it('does not wait for a stalled member before it watches', async () => {
    const kv = new MemoryKv();
    const status = kv.status.bind(kv);
    // A client fails over to another member only if the call has a timeout.
    kv.status = (options) => (options?.attemptTimeoutMs === undefined ? new Promise(() => undefined) : status());
    const cache = start(kv);
    await cache.ready();
    kv.put1(key('a'), stored('a'));
    await cache.waitFresh();
    assert.equal(cache.get('ns', 'a')?.resourceVersion, kv.revision);
  });

  it('abandons a stalled watch even when the wall clock is set back', async (t) => {
    const kv = new MemoryKv();
    const cache = start(kv);
    await cache.ready();
    kv.put1(key('a'), stored('a'));
    await cache.waitFresh(); // the watch has started
    kv.stallWatches();
    kv.put1(key('a'), stored('a'));
    const isFresh = cache.waitFresh();
    await new Promise((resolve) => setTimeout(resolve, CACHE_LIMITS.progressIntervalMs));
    const now = Date.now;
    t.mock.method(Date, 'now', () => now() - 3_600_000);
    await isFresh;
    assert.equal(cache.get('ns', 'a')?.resourceVersion, kv.revision);
  });

  it('synthesizes the differences when the store has compacted the gap', async () => {
    const kv = new MemoryKv();
    for (const name of ['gone', 'same', 'changed']) kv.put1(key(name), stored(name));
    const cache = start(kv);
    await cache.ready();
    const before = cache.revision;
    const seen: string[] = [];
    cache.subscribe((events) => seen.push(...events.map((e) => `${e.type} ${e.object.name}`)));
    const passedOn: string[] = [];
    cache.subscribe(
      (events) => passedOn.push(...events.map((e) => `${e.type} ${e.object.name}`)),
      () => passedOn.push('gap'),
    );
    kv.breakWatches();
    kv.delete1(key('gone'));
    kv.put1(key('changed'), stored('changed', ',"data":{}'));
    kv.put1(key('new'), stored('new'));
    await kv.compact({ revision: kv.revision });
    await cache.waitFresh();
    assert.deepEqual(seen, ['MODIFIED changed', 'ADDED new', 'DELETED gone']);
    assert.deepEqual(passedOn, ['gap'], 'a difference is not what happened');
    assert.equal(cache.since(before), undefined, 'who was there before the gap must start anew');
    assert.deepEqual(cache.since(cache.revision), []);
  });

  it('reports a revision that does not arrive', async () => {
    const cache = start(new MemoryKv());
    await cache.ready();
    await assert.rejects(cache.waitFor(99, 50), {
      code: 504,
      message: 'Timeout: Too large resource version: 99, current: 1',
    });
  });

  it('fails the lists that an unreadable object belongs to, until it is repaired or deleted', async () => {
    const kv = new MemoryKv();
    kv.put1(key('bad'), Buffer.from('{'));
    kv.put1(key('good'), stored('good'));
    kv.put1(key('worse'), stored('worse'));
    const cache = start(kv);
    await cache.ready();
    const seen: string[] = [];
    cache.subscribe((events) => seen.push(...events.map(({ type, object }) => `${type} ${object.name}`)));
    kv.put1(key('worse'), Buffer.from('k8s\0rubbish'));
    await cache.waitFresh();
    const failure = { code: 500, message: /"\/registry\/configmaps\/ns\/bad" cannot be read/ };
    for (const read of [() => cache.list(), () => cache.list('ns'), () => cache.page('ns', '', 1)])
      assert.throws(read, failure);
    assert.deepEqual(cache.list('other'), []);
    assert.deepEqual(namesOf(cache.listReadable()), ['good', 'worse']);
    kv.put1(key('bad'), stored('bad'));
    kv.delete1(key('worse'));
    await cache.waitFresh();
    assert.deepEqual(namesOf(cache.list()), ['bad', 'good']);
    assert.deepEqual(seen, ['ADDED bad', 'DELETED worse']);
  });

  /** Each history follows a backup with the objects a and b. `x=1` writes, `-x` deletes, `.` writes another key. */
  const histories = [
    ['the revision went back', 'a=1 c=1 -b', ''],
    ['the revision has passed the cached one', 'c=1', 'd=1 . . e=1'],
    ['one revision wrote another value', 'a=1', 'a=2'],
    ['another object was deleted', '-a', '-b'],
    ['only the new history changed the resource', '. . .', 'a=1 . . .'],
  ] as const;
  for (const [name, lost, following] of histories) {
    it(`reloads after a restore: ${name}`, async () => {
      const kv = new MemoryKv();
      const write = (steps: string): void => {
        for (const [, minus, object = '', value] of steps.matchAll(/(-?)([a-z.])(?:=(\d))?/g)) {
          if (minus === '-') kv.delete1(key(object));
          else kv.put1(object === '.' ? 'other' : key(object), stored(object, `,"data":{"v":"${value}"}`));
        }
      };
      write('a=0 b=0');
      const backup = kv.revision;
      const cache = start(kv);
      write(lost);
      await cache.waitFresh();
      const gaps: (number | undefined)[] = [];
      cache.subscribe(
        () => undefined,
        (reason) => gaps.push(reason?.code),
      );
      kv.restore(backup);
      write(following);
      const fresh = start(kv);
      await Promise.all([cache.waitFresh(), fresh.waitFresh()]);
      const texts = (of: typeof cache) => of.list().map(({ bytes }) => bytes.toString());
      assert.deepEqual(texts(cache), texts(fresh));
      assert.equal(cache.revision, kv.revision);
      assert.deepEqual(gaps, [410]);
      await assert.rejects(cache.storeHistory(backup - 1), { code: 410 });
    });
  }

  it('reports a disconnection once, and recovers within the wait of a read', async () => {
    const { kv, clock, cache, failures } = await startOnManualClock();
    for (let outage = 1; outage <= 2; outage++) {
      kv.down = true;
      kv.breakWatches(new StoreError('NO_LEADER'));
      await clock.advance(600_000);
      assert.equal(failures.length, 2 * outage, 'the watch that broke, and why there is no other');
      kv.down = false;
      kv.put1(key('a'), stored('a'));
      await clock.advance(CACHE_LIMITS.freshTimeoutMs);
      assert.equal(cache.get('ns', 'a')?.resourceVersion, kv.revision);
    }
  });

  it('waits for an unavailable store, and rejects requests in the meantime', async () => {
    const kv = new MemoryKv();
    const cache = start(kv);
    await cache.ready();
    kv.down = true;
    kv.breakWatches();
    await assert.rejects(cache.waitFresh(), { code: 500, reason: 'ServerTimeout' });
    kv.down = false;
    kv.put1(key('a'), stored('a'));
    await cache.waitFresh();
    assert.equal(cache.list().length, 1);
  });
});
