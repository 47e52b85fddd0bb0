import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Archive, Timeline } from '../../backup/archive.ts';
import { baseName, segmentName } from '../../backup/format/names.ts';
import { planPruning } from '../../backup/prune.ts';
import { locateTime } from '../../backup/read/locate-time.ts';
import { listArchive, listedProblems, planRestore } from '../../backup/read/plan.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { archiveOn } from './kit.ts';

const [START_S, DAY_S] = [1_800_000_000, 86_400];
const ms = (seconds: number): number => (START_S + seconds) * 1000;
const pointAt = (index: number, seconds: number) => ({ index, revision: index, timeMs: ms(seconds) });

/** Returns the last revision before a time. The writes are numbered from 1, and `times` are those that were recorded. */
function locate(times: readonly number[], seconds: number): number | undefined {
  const points = times.map((each, i) => pointAt(i + 1, each));
  return locateTime(points, ms(seconds))?.before.revision;
}

test('a clock that was wrong for a while spoils no time before or after', () => {
  for (const error of [DAY_S, -DAY_S, 3600, -3600]) {
    const times = [0, 10, 20 + error, 22 + error, 30, 40, 50];
    assert.deepEqual(
      [5, 35, 45, 50].map((seconds) => locate(times, seconds)),
      [1, 5, 6, 7],
      `${error}`,
    );
    assert.throws(() => locate(times, 21), /clock jumped.*between revision 2 .* and revision 5 /);
    assert.throws(() => locate(times, error / 2), /clock jumped/);
  }
});

test('a time that the clock showed twice is rejected with both places, and a small step is no jump', () => {
  assert.throws(() => locate([0, 10, 20, 5, 15, 25], 12), /between revision 2 .*, or between revision 4 /);
  assert.equal(locate([0, 10, 9.5, 11], 9.7), 1);
});

test('a time while the cluster was stopped gives the state before, and is marked', () => {
  const bracket = locateTime([pointAt(1, 0), pointAt(2, 5), pointAt(3, 7200)], ms(3600));
  assert.deepEqual([bracket?.before.revision, bracket?.isLoose], [2, true]);
  assert.equal(locate([0, 5], 6), undefined);
});

async function begin(archive: Archive, number: number, base: ReturnType<typeof pointAt>): Promise<Timeline> {
  const heads: Record<string, { index: number; timeMs: number }> = {};
  for (const earlier of await archive.timelines()) heads[earlier.id] = (await archive.head(earlier)) ?? base;
  const timeline = await archive.claim({ number, cluster: `c${number}`, createdMs: base.timeMs, parent: 0, heads });
  await archive.write(timeline, baseName(number, base), []);
  return timeline;
}

function extend(archive: Archive, timeline: Timeline, point: ReturnType<typeof pointAt>): Promise<void> {
  return archive.write(timeline, segmentName(timeline.number, point.index, point), []);
}

test('the latest point is never guessed once two clusters have written, however long ago', async () => {
  const archive = archiveOn(new MemoryStore());
  const latest = async (timeline?: number) => (await planRestore(archive, { type: 'latest' }, timeline)).end.revision;
  // The source's clock is ahead, which does not make it a rival.
  const source = await begin(archive, 1, pointAt(1, 500));
  const copy = await begin(archive, 2, pointAt(1000, 10));
  await extend(archive, copy, pointAt(1001, DAY_S));
  assert.equal(await latest(), 1001);
  await extend(archive, source, pointAt(2, 501));
  await assert.rejects(latest(), /two clusters wrote .* timelines 1 and 2: choose one with --timeline/);
  assert.deepEqual([await latest(1), await latest(2)], [2, 1001]);
});

test('two rivals are no problem once a third timeline has followed both', async () => {
  const archive = archiveOn(new MemoryStore());
  const problems = async () => (await listArchive(archive)).flatMap((each, _, all) => listedProblems(each, all)).join();
  const source = await begin(archive, 1, pointAt(1, 0));
  await begin(archive, 2, pointAt(1000, 10));
  await extend(archive, source, pointAt(2, 11));
  assert.match(await problems(), /timelines 1 and 2/);
  await begin(archive, 3, pointAt(2000, 20));
  assert.equal(await problems(), '');
  await extend(archive, source, pointAt(3, 21));
  assert.match(await problems(), /timelines 1 and 3/);
});

test('a revision that two timelines reached in different ways needs --timeline', async () => {
  const archive = archiveOn(new MemoryStore());
  await extend(archive, await begin(archive, 1, pointAt(1, 0)), pointAt(2, 1));
  await extend(archive, await begin(archive, 2, pointAt(1, 10)), pointAt(2, 11));
  await planRestore(archive, { type: 'revision', revision: 1 });
  await assert.rejects(planRestore(archive, { type: 'revision', revision: 2 }), /revision 2 occurs twice/);
});

test('a base with a wrong time neither deletes retained points nor stops pruning', async () => {
  const archive = archiveOn(new MemoryStore());
  const timeline = await begin(archive, 1, pointAt(1, 0));
  for (const [i, seconds] of [999, 1, 9, -999, 10].entries())
    await archive.write(timeline, baseName(1, pointAt(i + 2, seconds)), []);
  const [pruning] = await planPruning(archive, { allMs: 7000, daily: 0, monthly: 0 }, { nowMs: ms(10) });
  assert.equal(pruning?.anchor.index, 3);
});
