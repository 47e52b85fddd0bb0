import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { Prng } from '../../base/prng.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { archiveGeneration, NO_TIMELINE, readArchived } from '../../server/master/generation/archived.ts';
import { Scout } from '../../server/master/generation/scout.ts';
import {
  beginGeneration,
  FIRST,
  type Generation,
  isGeneration,
  merge,
  overtake,
  reconcile,
  resumeGeneration,
  supersedes,
} from '../../server/master/state/generation/generation.ts';
import { GENERATION_LIMITS } from '../../server/master/state/generation/limits.ts';

const random = new Prng(1);
const after = (...known: readonly Generation[]): Generation =>
  beginGeneration(known, { nowMs: 1, random, formerUrls: [] });
const sealKey = '1'.repeat(64);

test('a generation replaces exactly those that it names', () => {
  const [second, sibling] = [after(FIRST), after(FIRST)];
  const third = after(second);
  const resumed = overtake(FIRST, [third], 2);
  const all = Object.entries({ FIRST, second, sibling, third, resumed });
  const replaced = all.map(
    ([name, later]) => `${name}:${all.flatMap(([its, each]) => (supersedes(later, each) ? its : []))}`,
  );
  assert.deepEqual(replaced, ['FIRST:', 'second:FIRST', 'sibling:FIRST', 'third:FIRST,second', 'resumed:second,third']);
});

test('the store corrects a lost or outdated copy, but not that of a generation which has just begun', () => {
  const second = after(FIRST);
  for (const [stored, copy] of [
    [second, undefined],
    [second, FIRST],
    [FIRST, second],
  ] as const)
    assert.deepEqual(reconcile(stored, copy), second);
});

test('masters agree on a bounded record, which always names the first generation', () => {
  let latest = FIRST;
  for (let i = 0; i < 2 * GENERATION_LIMITS.ids; i++) latest = after(latest);
  assert.equal(latest.predecessors.length, GENERATION_LIMITS.ids);
  assert.ok(supersedes(latest, FIRST));
  const [a, b] = [
    { ...FIRST, outlived: latest.predecessors },
    overtake({ ...FIRST, outlived: ['0', 'f'] }, [latest], 5),
  ];
  assert.deepEqual(merge(a, b), merge(b, a));
});

test('a resume replaces a generation that began beside its own, and only once', () => {
  const [kept, other] = [after(FIRST), after(FIRST)];
  const resumed = resumeGeneration(kept, [FIRST, other], 2);
  assert.ok(supersedes(resumed, other) && resumed.id === kept.id);
  assert.deepEqual(resumeGeneration(resumed, [FIRST, other, kept], 3), resumed);
});

test('malformed generations are ignored', () => {
  const changes = [{ id: 1 }, { number: '2' }, { startedMs: 1e300 }, { outlived: null }, { formerUrls: [1] }];
  assert.deepEqual([null, 1, {}, ...changes.map((change) => ({ ...FIRST, ...change }))].filter(isGeneration), []);
});

test("only an intact object with the masters' key announces a generation in the archive", async () => {
  const store = new MemoryStore();
  await store.put('timelines/00000002', []);
  const [foreign, damaged, intact] = [after(), after(), after()];
  await archiveGeneration({ store, sealKey: '2'.repeat(64) }, { generation: foreign, timeline: 2 });
  for (const generation of [damaged, intact]) await archiveGeneration({ store, sealKey }, { generation, timeline: 2 });
  store.objects.get('00000002/succession/00000002')?.fill('A', 40, 50);
  await store.put('00000002/succession/plain', [Buffer.from(JSON.stringify(after()))]);
  assert.deepEqual(
    await readArchived({ store, sealKey }),
    new Map([
      [NO_TIMELINE, []],
      [2, [intact]],
    ]),
  );
});

test('a hung archive is given up, and gets no second request', async () => {
  const store = new MemoryStore();
  let requests = 0;
  store.list = () => new Promise(() => requests++);
  const clock = { ...nodeClock, after: (_: number, fire: () => void) => nodeClock.after(0, fire) };
  const scout = new Scout({ clock, connect: () => assert.fail(), openArchive: () => ({ store, sealKey }) });
  assert.deepEqual([await scout.readArchive(), await scout.readArchive(), requests], [undefined, undefined, 1]);
});

test('an archive without a timeline counts as unreachable', async () => {
  const store = new MemoryStore();
  const scout = new Scout({ clock: nodeClock, connect: () => assert.fail(), openArchive: () => ({ store, sealKey }) });
  assert.equal(await scout.readArchive(), undefined);
  await store.put('timelines/00000001', []);
  assert.deepEqual((await scout.readArchive())?.get(1), []);
});
