import assert from 'node:assert/strict';
import { it } from 'node:test';
import { coalesce } from '../../../apiserver/handlers/encode.ts';
import { HANDLER_LIMITS } from '../../../apiserver/handlers/limits.ts';

it('events are gathered in chunks, and none is split', () => {
  const { chunkBytes } = HANDLER_LIMITS;
  const event = (sizeBytes: number): readonly Buffer[] => [
    Buffer.from('<'),
    Buffer.alloc(sizeBytes - 2, 'a'),
    Buffer.from('>'),
  ];
  const sizes = [chunkBytes / 2, chunkBytes / 2, 10, chunkBytes - 9, chunkBytes * 2, 10];
  const chunks = [...coalesce(sizes.map(event))].map((parts) => parts.join(''));
  assert.deepEqual(
    chunks.map((chunk) => chunk.length),
    [chunkBytes, chunkBytes + 1, chunkBytes * 2, 10],
  );
  for (const chunk of chunks) assert.match(chunk, /^(<a+>)+$/);
  assert.deepEqual([...coalesce([])], []);
});

it('the bytes of an event are not copied', () => {
  const object = Buffer.from('{}');
  assert.equal([...coalesce([[object]])][0]?.[0], object);
});
