import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Term } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { BackendWriter } from '../../member/apply/backend-writer.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { createMachine } from '../../storage/machine/create.ts';
import { META, readApplied } from '../../storage/machine/rows.ts';
import { HandClock } from './hand-clock.ts';

const { maxUnsyncedOps, maxUnsyncedBytes, maxUnwrittenOps, maxUnwrittenBytes } = MEMBER_LIMITS;

interface Load {
  readonly entryBytes: number;
  readonly changedKeys: number;
}

/**
 * Applies entries as a replica does, and returns the most that a power failure would have lost at any time. If
 * `isWritten`, the backend keeps up. Otherwise it writes only while applying waits for it.
 */
async function longestReplay(load: Load, run: { entries: number; isWritten: boolean }): Promise<number> {
  const backends = new MemoryBackends();
  const machine = createMachine();
  const writer = new BackendWriter(await backends.open('/db'), machine, {
    clock: new HandClock(),
    persisted: Number.MAX_SAFE_INTEGER as Index,
    onWritten: () => undefined,
    onDamage: () => undefined,
    onFailure: (error) => assert.fail(String(error)),
  });
  let longest = 0;
  let durable = 0;
  for (let index = 1 as Index; index <= run.entries; index++) {
    if (writer.isFull) {
      await writer.waitForCapacity();
      durable = await durableIndex(backends);
    }
    machine.apply({ index, term: 1 as Term, type: 'normal', data: EMPTY_BYTES });
    writer.applied(load.entryBytes, load.changedKeys);
    if (run.isWritten) {
      await writer.reached(index);
      durable = await durableIndex(backends);
    }
    longest = Math.max(longest, index - durable);
  }
  return longest;
}

async function durableIndex(backends: MemoryBackends): Promise<number> {
  const image = new MemoryBackends();
  image.copyFrom(backends);
  image.crash();
  const row = await (await image.open('/db')).get('meta', META.applied);
  return (row && readApplied(row)?.index) ?? 0;
}

const MIB = 1024 * 1024;

for (const [what, load, unsynced, unwritten] of [
  ['large transactions', { entryBytes: 1000, changedKeys: 500 }, maxUnsyncedOps / 500, maxUnwrittenOps / 500],
  ['large values', { entryBytes: MIB, changedKeys: 1 }, maxUnsyncedBytes / MIB, maxUnwrittenBytes / MIB],
  ['deletions of a million keys', { entryBytes: 20, changedKeys: 1e6 }, 1, maxUnwrittenOps / maxUnsyncedOps],
] as const)
  test(`a start after a crash replays a bounded number of ${what}`, async () => {
    const entries = 4 * (unsynced + unwritten);
    assert.equal(await longestReplay(load, { entries, isWritten: true }), unsynced - 1);
    const behind = await longestReplay(load, { entries, isWritten: false });
    assert.ok(behind > unwritten && behind <= unsynced + unwritten, `${behind} entries`);
  });

test('entries that change no key count too', async () => {
  const most = maxUnsyncedOps + maxUnwrittenOps;
  const behind = await longestReplay({ entryBytes: 1, changedKeys: 0 }, { entries: most + 1000, isWritten: false });
  assert.ok(behind <= most, `${behind} entries`);
});
