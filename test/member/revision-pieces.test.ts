import assert from 'node:assert/strict';
import { test } from 'node:test';
import { divideRevisions } from '../../member/background/revision-pieces.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';

test('pieces have similar sizes although the revision was raised', async () => {
  const backend = await new MemoryBackends({ isVolatile: true }).open('backend');
  const revisions = [1, 1e13, 5e15].flatMap((first) => Array.from({ length: 200 }, (_, i) => first + i));
  const keys = revisions.map((revision) => encodeRevisionKey(revision, 0, false));
  await backend.write(keys.map((key) => ({ op: 'put', space: 'revision', key, value: new Uint8Array(100) })));
  const ends = await divideRevisions(backend, { end: 5e15 + 200, count: 6, pause: () => Promise.resolve() });
  const hundreds = ends.map((end) => Math.round(revisions.filter((revision) => revision < end).length / 100));
  assert.deepEqual(hundreds, [1, 2, 3, 4, 5, 6]);
});
