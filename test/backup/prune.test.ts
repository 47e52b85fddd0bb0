import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holesOf } from '../../backup/chains.ts';
import { baseName, filesName, segmentName } from '../../backup/format/names.ts';
import { planPruning, prune } from '../../backup/prune.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { archiveOn } from './kit.ts';

test('retention thins out with age, leaves no hole, and can be repeated', async () => {
  const archive = archiveOn(new MemoryStore());
  const timeline = await archive.claim({ number: 1, cluster: 'c', createdMs: 0, parent: 0 });
  // Two bases a day, from 1 January to 10 April.
  for (let index = 1; index <= 200; index++) {
    const point = { index, revision: index, timeMs: Date.parse('2026-01-01T00:00Z') + (index - 1) * 43_200_000 };
    await archive.write(timeline, segmentName(1, index, point), []);
    await archive.write(timeline, baseName(1, point), []);
    await archive.write(timeline, filesName(1, point.timeMs + 1), []);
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
    listing.segments.map(({ index }) => index),
    [199, 200],
  );
  const uploads = (await archive.fileSets(timeline)).map(({ timeMs }) => timeMs - 1);
  assert.deepEqual([listing.bases.every(({ timeMs }) => uploads.includes(timeMs)), uploads.length], [true, 12]);
  assert.deepEqual(holesOf(listing), []);
  assert.deepEqual(await planPruning(archive, retention, now), []);
});
