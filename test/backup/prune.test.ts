import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ages } from '../../backup/ages.ts';
import type { Archive } from '../../backup/archive.ts';
import { holesOf } from '../../backup/chains.ts';
import { archiveKey } from '../../backup/format/keys.ts';
import { baseName, filesName, type Point, segmentName } from '../../backup/format/names.ts';
import { planPruning, prune } from '../../backup/prune.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { pruneRetention } from '../../config/backup-command-options.ts';
import { BACKUP_PRUNE_FLAGS } from '../../config/backup-flags.ts';
import { parseFlags } from '../../config/values.ts';
import { withParents } from '../../history/archive/spans.ts';
import { pruneReport } from '../../server/backup/deletions.ts';
import { initialSettings } from '../../server/master/settings/convert.ts';
import { archiveOn } from './kit.ts';

/** Adds a heartbeat for each of the minutes after a point. A prune reads only their names. */
async function idle({ store }: Archive, point: Point, minutes: number, timeline = 1): Promise<void> {
  for (let minute = 1; minute <= minutes; minute++)
    await store.put(segmentName(timeline, point.index + 1, { ...point, timeMs: point.timeMs + minute * 60_000 }), []);
}

test('retention thins out with age, leaves no hole, and can be repeated', async () => {
  const archive = archiveOn(new MemoryStore());
  const timeline = await archive.claim({ number: 1, cluster: 'c', createdMs: 0, parent: 0 });
  // Two bases a day, from 1 January to 10 April. Only the last days have their heartbeats.
  for (let index = 1; index <= 200; index++) {
    const point = { index, revision: index, timeMs: Date.parse('2026-01-01T00:00Z') + (index - 1) * 43_200_000 };
    await archive.write(timeline, segmentName(1, index, point), []);
    await archive.write(timeline, baseName(1, point), []);
    await archive.write(timeline, filesName(1, point.timeMs + 1), []);
    if (index >= 197) await idle(archive, point, index === 200 ? 60 : 719);
  }
  const retention = { allMs: 86_400_000, daily: 3, monthly: 3 };
  const now = { nowMs: Date.parse('2026-04-10T13:00Z') };
  for (const pruning of await planPruning(archive, retention, now)) await prune(archive, pruning);
  const listing = await archive.list(timeline);
  assert.deepEqual(
    listing.bases.map(({ timeMs }) => new Date(timeMs).toISOString().slice(5, 13)),
    ['02-28T12', '03-31T12', '04-07T12', '04-08T12', '04-09T12', '04-10T00', '04-10T12'],
  );
  assert.deepEqual(
    listing.segments.flatMap(({ first, index }) => (first === index ? index : [])),
    [199, 200],
  );
  const uploads = (await archive.fileSets(timeline)).map(({ timeMs }) => timeMs - 1);
  assert.deepEqual([listing.bases.every(({ timeMs }) => uploads.includes(timeMs)), uploads.length], [true, 12]);
  assert.deepEqual(holesOf(listing), []);
  assert.deepEqual(await planPruning(archive, retention, now), []);
});

const HOUR_MS = 3_600_000;

/** Writes a timeline with one base for each hour that the cluster has run. Its clock was off by the given hours. */
async function runFor(archive: Archive, offsets: readonly number[], { number = 1, startMs = 100 * HOUR_MS } = {}) {
  const timeline = await archive.claim({ number, cluster: 'c', createdMs: startMs, parent: number - 1 });
  for (const [hour, offset] of offsets.entries()) {
    const point = { index: hour + 1, revision: hour + 1, timeMs: startMs + (hour + offset) * HOUR_MS };
    await archive.write(timeline, segmentName(number, point.index, point), []);
    await archive.write(timeline, baseName(number, point), []);
    await idle(archive, point, 59, number);
  }
  return timeline;
}

test('no wrong clock, of a server or of the caller, makes a prune delete more', async () => {
  const retention = { allMs: 2.5 * HOUR_MS, daily: 0, monthly: 0 };
  // The cluster has run from hour 100 to hour 105, so the right clock keeps the log from the third base.
  const rows: readonly (readonly [offsets: readonly number[], nowHours: number, anchor: number | undefined])[] = [
    [[0, 0, 0, 0, 0], 105, 3],
    [[0, 0, 0, 0, 0], 153, 3],
    [[0, 0, 0, 0, 0], 50, undefined],
    [[0, 0, 0, 48, 48], 153, 3],
    [[0, 0, 0, 48, 0], 153, 3],
    [[-48, -48, -48, -48, 0], 105, 3],
    [[0, 0, 0, -48, 0], 105, 3],
    [[10, 20, 30, 40, 50], 155, 3],
  ];
  for (const [offsets, nowHours, anchor] of rows) {
    const archive = archiveOn(new MemoryStore());
    await runFor(archive, offsets);
    const options = { nowMs: nowHours * HOUR_MS, ages: new Ages(archive) };
    for (const round of ['first', 'repeated'])
      assert.equal((await planPruning(archive, retention, options))[0]?.anchor.index, anchor, `${offsets} ${round}`);
  }
});

test('an ended timeline expires when its successor has run for the retained period', async () => {
  for (const [hours, anchor] of [
    [1, 3],
    [3, 5],
  ] as const) {
    const archive = archiveOn(new MemoryStore());
    await runFor(archive, [0, 0, 0, 0, 0]);
    await runFor(archive, Array(hours).fill(0), { number: 2, startMs: 500 * HOUR_MS });
    const options = { nowMs: 900 * HOUR_MS, timeline: 1 };
    const [pruning] = await planPruning(archive, { allMs: 2.5 * HOUR_MS, daily: 0, monthly: 0 }, options);
    assert.equal(pruning?.anchor.index, anchor);
  }
});

test("a prune takes the masters' retention from their directory or archive, and exceeds it only with consent", async () => {
  const keeping = (period: string, version: number) => ({
    ...initialSettings({}),
    version,
    values: { 'backup-keep-all': period, 'backup-keep-daily': '0', 'backup-keep-monthly': '0' },
  });
  const rows = [
    [undefined, undefined, {}, /--keep-all is required/],
    [undefined, undefined, { 'keep-all': '30m', 'keep-daily': '0', 'keep-monthly': '0' }, 1],
    [keeping('150m', 1), undefined, {}, 3],
    [undefined, keeping('150m', 1), {}, 3],
    [keeping('30m', 1), keeping('150m', 2), {}, 3],
    [keeping('150m', 1), undefined, { 'keep-all': '210m' }, 4],
    [keeping('150m', 1), undefined, { 'keep-all': '30m' }, /retain\. Nothing was changed; --allow-data-loss/],
    [undefined, keeping('150m', 1), { 'keep-all': '30m' }, /retain\. Nothing was changed; --allow-data-loss/],
    [undefined, keeping('150m', 1), { 'keep-all': '30m', 'allow-data-loss': 'true' }, 1],
  ] as const;
  for (const [local, settings, given, expected] of rows) {
    const archive = archiveOn(new MemoryStore(), [archiveKey(new Uint8Array(32))]);
    const timeline = await runFor(archive, [0, 0, 0, 0, 0]);
    const copy = ['master/cluster.json', JSON.stringify({ settings })];
    await archive.write(
      timeline,
      filesName(1, 1),
      copy.map((text) => Buffer.from(text)),
    );
    const flags = parseFlags(BACKUP_PRUNE_FLAGS, given);
    const consent = {
      flag: '--allow-data-loss',
      isGiven: flags.get('allow-data-loss'),
      ask: undefined,
      warn: () => undefined,
    };
    const request = { timeline: undefined, isDryRun: false, local, consent };
    const pruned = pruneReport(archive, { ...request, choose: (ofCluster) => pruneRetention(flags, ofCluster) });
    await (typeof expected === 'number' ? pruned : assert.rejects(pruned, expected));
    assert.equal((await archive.bases(timeline)).length, typeof expected === 'number' ? expected : 5);
  }
});

test('the timelines of a recording age and thin out as one, so restarts do not grow the archive', async () => {
  const archive = archiveOn(new MemoryStore());
  const recorded = { cluster: 'recorded-c', createdMs: 0 };
  // A restart every eight hours, from 1 to 10 January. Each timeline runs for an hour.
  for (let number = 1; number <= 30; number++) {
    const timeline = await archive.claim({ number, ...recorded, generation: String(number), parent: number - 1 });
    const point = { index: 1, revision: number, timeMs: Date.parse('2026-01-01T00:00Z') + (number - 1) * 8 * HOUR_MS };
    await archive.write(timeline, baseName(number, point), []);
    await idle(archive, point, 60, number);
  }
  const retention = { allMs: 2.5 * HOUR_MS, daily: 3, monthly: 0 };
  const now = { nowMs: Date.parse('2026-01-10T17:00Z') };
  for (const pruning of await planPruning(archive, retention, now)) await prune(archive, pruning);
  const timelines = await archive.timelines();
  const listings = await Promise.all(timelines.map((timeline) => archive.list(timeline)));
  assert.deepEqual(
    listings.map(({ timeline, bases, segments }) => `${timeline.number}: ${bases.length} ${segments.length}`),
    ['24: 1 0', '27: 1 0', '28: 1 60', '29: 1 60', '30: 1 60'],
  );
  assert.deepEqual(listings.flatMap(holesOf), []);
  assert.deepEqual(withParents(timelines.at(-1) ?? assert.fail(), timelines), timelines.toReversed());
  assert.deepEqual(await planPruning(archive, retention, now), []);
});
