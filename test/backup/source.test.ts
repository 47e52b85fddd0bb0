import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Timeline } from '../../backup/archive.ts';
import { baseName, segmentName } from '../../backup/format/names.ts';
import { CLOCK_LIMITS } from '../../backup/limits.ts';
import { findRunningSource } from '../../backup/read/source.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import type { Clock } from '../../io/interfaces.ts';
import { archiveOn } from './kit.ts';

const START_MS = 1_800_000_000_000;
const { watchMs, pollMs } = CLOCK_LIMITS;
const pointAt = (index: number) => ({ index, revision: index, timeMs: START_MS });

interface Write {
  readonly cluster: 'own' | 'other';
  readonly type: 'segment' | 'timeline';
  readonly atMs: number;
}

/** Watches an archive with a timeline of each cluster, which gets one write. Returns the reported cluster. */
async function watch(write: Write, includes: (timeline: Timeline) => boolean): Promise<string | undefined> {
  const archive = archiveOn(new MemoryStore());
  const begin = (number: number, cluster: string): Promise<Timeline> =>
    archive.claim({ number, cluster, createdMs: START_MS, parent: 0, heads: {} });
  const timelines = { own: await begin(1, 'own'), other: await begin(2, 'other') };
  for (const each of Object.values(timelines)) await archive.write(each, baseName(each.number, pointAt(1)), []);
  const extended = timelines[write.cluster];
  const perform = (): Promise<unknown> =>
    write.type === 'timeline'
      ? begin(3, write.cluster)
      : archive.write(extended, segmentName(extended.number, 2, pointAt(2)), []);
  let nowMs = 0;
  const clock: Clock = {
    nowMs: () => nowMs,
    // This machine's date is wrong.
    wallMs: () => START_MS + 400 * 86_400_000 + nowMs,
    turn: () => Promise.resolve(),
    after(delayMs, fire) {
      nowMs += delayMs;
      void (nowMs === write.atMs ? perform() : Promise.resolve()).then(fire);
      return () => undefined;
    },
  };
  const found = await findRunningSource(archive, { clock, quietMs: watchMs, includes });
  return (await archive.timelines()).find(({ number }) => number === found)?.cluster;
}

for (const type of ['segment', 'timeline'] as const)
  test(`a new ${type} at any time of the watch shows a running cluster, if that cluster is watched`, async () => {
    for (let atMs = pollMs; atMs <= watchMs + pollMs; atMs += pollMs)
      for (const cluster of ['own', 'other'] as const) {
        const write = { cluster, type, atMs };
        const isSeen = atMs <= watchMs;
        assert.equal(await watch(write, () => true), isSeen ? cluster : undefined, JSON.stringify(write));
        const ofOwn = await watch(write, (timeline) => timeline.cluster === 'own');
        assert.equal(ofOwn, isSeen && cluster === 'own' ? 'own' : undefined, JSON.stringify(write));
      }
  });
