import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { LogCompactor, type LogCompactorOptions } from '../../member/log/log-compactor.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Applies 40,000 entries to a store of `liveBytes` and returns the most bytes and entries of them that the log had. */
async function longestLog(liveBytes: number, entryBytes: number): Promise<{ bytes: number; entries: number }> {
  let index = 0;
  let released = 0;
  const parts = {
    raft: { firstIndex: 1, termOf: () => 1, compact: (to: number) => (released = to) },
    wal: { append: async () => undefined },
    replica: {
      writer: {
        get writtenIndex() {
          return index;
        },
        sync: async () => undefined,
      },
      machine: { size: () => ({ keys: 0, liveBytes, usedBytes: liveBytes }), conf: () => ({}) },
    },
    limits: MEMBER_LIMITS,
    logBytes: () => Number.POSITIVE_INFINITY,
    onCompacted: () => undefined,
    onFailure: (error: unknown) => assert.fail(String(error)),
  };
  const compactor = new LogCompactor(parts as unknown as LogCompactorOptions);
  let most = 0;
  while (index < 40_000) {
    index++;
    compactor.applied(entryBytes);
    compactor.check();
    most = Math.max(most, index - released);
    if (index % 50 === 0) await new Promise(setImmediate);
  }
  await compactor.stop();
  return { bytes: most * entryBytes, entries: most };
}

test('the log of a small store stays small, and that of a large one may be larger', async () => {
  const small = await longestLog(20 * MIB, 28 * KIB);
  assert.ok(small.bytes < 9 * MIB, `${small.bytes} bytes`);
  assert.ok(small.bytes > 4 * MIB, 'members that are a little behind are served from it');
  const large = await longestLog(1024 * MIB, 28 * KIB);
  assert.ok(large.bytes > 64 * MIB && large.bytes < 100 * MIB, `${large.bytes} bytes`);
});

test('with small entries, the log keeps as many as followers are promised', async () => {
  const { entries } = await longestLog(20 * MIB, 300);
  assert.ok(entries >= 15_000 && entries < 15_100, `${entries} entries`);
});
