import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../base/prng.ts';
import { SimDisk } from '../../../chaos/sim/disk.ts';
import type { Entry } from '../../../raft/types.ts';
import { createWal, openWal } from '../../../storage/wal/open.ts';
import { segmentName } from '../../../storage/wal/prologue.ts';
import type { Wal } from '../../../storage/wal/wal.ts';
import { conf, entry, index } from './kit.ts';

const DIRECTORY = '/data/wal';
const SIZES = { segmentBytes: 1024, allocateStepBytes: 1024 };

/** Writes a log of many segments, whose tail is replaced now and then. Returns its final entries. */
async function written(seed: number): Promise<{ disk: SimDisk; wal: Wal; log: Entry[] }> {
  const prng = new Prng(seed);
  const disk = new SimDisk({ prng });
  const wal = await createWal(disk, DIRECTORY, Buffer.from('member-1'), SIZES);
  const log: Entry[] = [];
  for (let term = 1; log.length < 300; ) {
    if (prng.chance(0.1)) [log.length, term] = [Math.max(0, log.length - prng.between(1, 20)), term + 1];
    const entries = Array.from({ length: prng.between(1, 6) }, (_, i) => entry(log.length + 1 + i, term));
    log.push(...entries);
    await wal.append({ entries }, { sync: true });
  }
  return { disk, wal, log };
}

async function assertReads(wal: Wal, log: readonly Entry[]): Promise<void> {
  const text = (each: Entry): string => `${each.index}/${each.term} ${Buffer.from(each.data).toString('hex')}`;
  for (const [position, first] of log.entries()) {
    const entries = await wal.read(first.index);
    assert.deepEqual(entries.map(text), log.slice(position, position + Math.max(1, entries.length)).map(text));
  }
}

test('entries are read back as last written, also after a restart', async () => {
  for (const seed of [1, 2, 3]) {
    const { disk, wal, log } = await written(seed);
    await assertReads(wal, log);
    await wal.close();
    await assertReads((await openWal(disk, DIRECTORY, SIZES)).wal, log);
  }
});

test('compacted entries are readable until they are released, and a start does not read them', async () => {
  const { disk, wal, log } = await written(4);
  const { term } = log[249] as Entry;
  await wal.append({ snapshot: { index: index(250), term, conf: conf([1n]) } }, { sync: true });
  for (let i = 0; i < 30; i++) {
    log.push(entry(log.length + 1, 1000));
    await wal.append({ entries: log.slice(-1) }, { sync: true });
  }
  await wal.releaseTo(index(50));
  await assertReads(wal, log.slice(50));
  await assert.rejects(wal.read(index(1)), /has no entry 1/);
  assert.ok(wal.bytesBetween(50, 250) > 200 * 24);

  const [oldest = ''] = await disk.list(DIRECTORY);
  const kept = `${DIRECTORY}/${segmentName(Number.parseInt(oldest, 16) + 2)}`;
  await disk.writeFileAtomically(kept, Buffer.alloc(1024, 1));
  await assert.rejects(assertReads(wal, log.slice(50)), /is damaged/);
  await wal.close();
  const opened = await openWal(disk, DIRECTORY, SIZES);
  assert.equal(opened.content.entries.length, log.length - 250);
  await opened.wal.releaseTo(index(250));
  assert.equal(await disk.exists(kept), false);
});
