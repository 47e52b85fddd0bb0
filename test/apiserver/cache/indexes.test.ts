import assert from 'node:assert/strict';
import { it } from 'node:test';
import { textAttribute } from '../../../apiserver/cache/attributes.ts';
import { CachedState } from '../../../apiserver/cache/cached-state.ts';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { eventsAfter } from '../../../apiserver/cache/event-index.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import type { Attribute, CacheEvent } from '../../../apiserver/cache/types.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { seededRandom } from '../kit/seeded-random.ts';

const NODE = textAttribute('spec.nodeName');
const NODES = 50;

/** A state with random changes: Pods are created, moved to other nodes, and deleted. */
function changingPods(pods: number) {
  const [clock, random] = [new ManualClock(0), seededRandom(1)];
  const state = new CachedState(clock);
  const log: CacheEvent[] = [];
  let revision = 0;
  const change = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const place = { namespace: 'default', name: `pod-${random.between(1, pods)}` };
      const metadata = { resourceVersion: String(++revision), ...place };
      const pod = { kind: 'Pod', apiVersion: 'v1', metadata, spec: { nodeName: `node-${random.between(1, NODES)}` } };
      const entry = random.unit() < 0.1 ? undefined : new Entry(place, revision, Buffer.from(JSON.stringify(pod)));
      const event = state.apply({ place, entry, revision });
      if (event !== undefined) log.push(event);
    }
  };
  return { clock, random, state, log, change };
}

it('resuming watchers get exactly their events, and each event is examined once', async () => {
  const { clock, random, log, change } = changingPods(300);
  let reads = 0;
  const attribute: Attribute = {
    ...NODE,
    of(object) {
      reads++;
      return NODE.of(object);
    },
  };
  change(10_000);
  const watchers = Array.from({ length: NODES }, async (_, i) => {
    const [value, revision] = [`node-${i + 1}`, random.between(0, 9_000)];
    const expected = log.filter(
      ({ object, previous = object, resourceVersion }) =>
        resourceVersion > revision && [object, previous].some((one) => NODE.of(one) === value),
    );
    const found = eventsAfter(log, { revision, term: { attribute, value } }, clock);
    // These arrive while the index is being built, and belong to later calls only.
    change(100);
    assert.deepEqual(
      (await found).map(({ resourceVersion }) => resourceVersion),
      expected.map(({ resourceVersion }) => resourceVersion),
    );
  });
  await Promise.all(watchers);
  assert.ok(reads <= 2 * log.length, `${reads} reads of ${log.length} events`);
});

it('only a large cache indexes fields in advance, and keeps those indexes while nobody lists', async () => {
  const { clock, state, change } = changingPods(4 * CACHE_LIMITS.largeObjects);
  const terms = [{ attribute: NODE, value: 'node-7' }];
  change(CACHE_LIMITS.largeObjects / 2);
  state.indexes.maintain([NODE]);
  await clock.advance(0);
  assert.equal(state.indexes.narrow(terms).size, state.objects.size);

  change(2 * CACHE_LIMITS.largeObjects);
  state.indexes.maintain([NODE]);
  await clock.advance(2 * CACHE_LIMITS.idleIndexMs);
  change(100);
  assert.deepEqual(
    state.indexes.narrow(terms).scan(''),
    state.objects.scan('').filter((pod) => NODE.of(pod) === 'node-7'),
  );
});
