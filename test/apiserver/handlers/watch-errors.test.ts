import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import { HANDLER_LIMITS } from '../../../apiserver/handlers/limits.ts';
import { retryDuringElection } from '../../../apiserver/handlers/watch-errors.ts';
import { serverTimeout } from '../../../apiserver/store/store-failure.ts';
import { Cancellation } from '../../../base/cancel.ts';
import { StoreError, type StoreErrorCode } from '../../../base/store-error.ts';
import type { WatchStream } from '../../../etcd-client/kv-client.ts';
import type { RangeRequest, RangeResponse } from '../../../proto/gen/etcd.ts';
import { startApi } from '../kit/api.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const TIMEOUT = { timeout: 30_000 };
const WATCH = '/api/v1/namespaces/default/configmaps?watch=true';
const NAMED = `${WATCH}&fieldSelector=metadata.name%3Da`;
const keyOf = (name: string): string => `/registry/configmaps/default/${name}`;

/** Fails its next read or new watch. */
class FailingKv extends MemoryKv {
  failure: StoreErrorCode | undefined;

  override async range(request: RangeRequest): Promise<RangeResponse> {
    this.#fail();
    return super.range(request);
  }

  override watch(): WatchStream {
    this.#fail();
    return super.watch();
  }

  write(name: string): number {
    const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'default' }, data: { name } };
    return this.put1(keyOf(name), Buffer.from(JSON.stringify(object)));
  }

  #fail(): void {
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw new StoreError(failure);
  }
}

/** Starts a server whose cache begins after the objects `a` and `b`, and keeps no value. */
async function startLate(t: TestContext) {
  const kv = new FailingKv();
  const between = kv.write('a');
  kv.write('b');
  const eviction = { ...CACHE_LIMITS, maxValuesBytes: 0, minEvictedBytes: 0 };
  const api = await startApi(kv, { cacheLimits: { eviction } });
  t.after(() => api.close());
  await api.registry.cache(configMaps, 'summaries').waitFresh();
  const firstEvent = async (path: string, failure: StoreErrorCode) => {
    kv.failure = failure;
    const watch = await api.watch(path);
    const { type, object } = await watch.next();
    watch.close();
    assert.equal(kv.failure, undefined, 'the watch has read from the store');
    return type === 'ERROR' ? `${object.code} ${object.message}` : `${type} ${object.metadata.name ?? ''}`;
  };
  return { kv, api, between, firstEvent };
}

for (const [path, event] of [
  [WATCH, 'ADDED b'],
  [`${NAMED}&allowWatchBookmarks=true`, 'BOOKMARK '],
]) {
  test(`a resumed watch outlasts an election: ${path}`, TIMEOUT, async (t) => {
    const { between, firstEvent } = await startLate(t);
    assert.equal(await firstEvent(`${path}&resourceVersion=${between}`, 'NO_LEADER'), event);
  });

  test(`a resumed watch gets 410 for another failure of the store: ${path}`, TIMEOUT, async (t) => {
    for (const failure of ['DEADLINE_EXCEEDED', 'INTERNAL'] as const) {
      const { between, firstEvent } = await startLate(t);
      assert.match(await firstEvent(`${path}&resourceVersion=${between}`, failure), /^410 The watch cannot continue: /);
    }
  });
}

test('a resumed watch gets 410 if it cannot load the evicted object of a deletion', TIMEOUT, async (t) => {
  const { kv, api, firstEvent } = await startLate(t);
  const before = kv.revision;
  kv.delete1(keyOf('a'));
  await api.registry.cache(configMaps, 'summaries').waitFresh();
  assert.match(await firstEvent(`${WATCH}&resourceVersion=${before}`, 'TIMEOUT'), /^410 .*could not be completed/);
});

test("a watch that lacks its initial state gets the store's error", TIMEOUT, async (t) => {
  const { firstEvent } = await startLate(t);
  assert.match(await firstEvent(`${WATCH}&resourceVersion=0`, 'TIMEOUT'), /^500 /);
});

test('the retries end at their deadline, or with the watch', TIMEOUT, async () => {
  const { resumeTimeoutMs, resumeRetryMs } = HANDLER_LIMITS;
  const error = serverTimeout({ verb: 'watch', resource: { group: '', resource: 'configmaps' } });
  for (const stopMs of [resumeRetryMs / 2, 2 * resumeTimeoutMs]) {
    const clock = new ManualClock(0);
    const stop = new Cancellation();
    clock.after(stopMs, () => stop.abort());
    let reads = 0;
    const read = (): Promise<never> => {
      reads++;
      return Promise.reject(error);
    };
    const failed = assert.rejects(retryDuringElection(read, clock, stop), error);
    await clock.advance(3 * resumeTimeoutMs);
    await failed;
    assert.equal(reads, 1 + Math.floor(Math.min(stopMs, resumeTimeoutMs) / resumeRetryMs));
  }
});
