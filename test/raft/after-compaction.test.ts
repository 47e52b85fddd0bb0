import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Term } from '../../base/brand.ts';
import { RaftLog } from '../../raft/log.ts';
import { optimised } from '../kit/optimised.ts';

test('the first compaction of a log does not deoptimise the append code', () => {
  const start = { index: 0 as Index, term: 0 as Term };
  const log = new RaftLog(start, [], { commit: start.index, applied: start.index });
  const isOptimised = optimised(log.append, () => log.append(1 as Term, 'normal', new Uint8Array(1)));
  log.takeForDisk(1);
  log.persisted(1);
  log.commitTo(log.lastIndex);
  log.takeCommitted(Number.POSITIVE_INFINITY);
  log.appliedTo(log.lastIndex);
  log.compact((log.lastIndex - 1) as Index);
  log.append(1 as Term, 'normal', new Uint8Array(1));
  assert.equal(isOptimised(), true);
});
