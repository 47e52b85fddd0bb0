import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameReader } from '../../../net/http2/frame-reader.ts';

test('a reader that stops after some frames loses none, wherever the input is split', () => {
  // Each frame has its number as its one byte of payload.
  const numbers = [0, 1, 2, 3, 4, 5, 6];
  const input = Buffer.from(numbers.flatMap((number) => [0, 0, 1, 0, 0, 0, 0, 0, 1, number]));
  for (let split = 0; split <= input.length; split++) {
    const seen: (number | undefined)[] = [];
    const reader = new FrameReader(
      { isClosed: false, onFrame: (bytes, _, end) => seen.push(bytes[end - 1]) },
      'server',
    );
    for (const chunk of [input.subarray(0, split), input.subarray(split)])
      for (let rest: Buffer | undefined = chunk; rest !== undefined; ) {
        const before = seen.length;
        rest = reader.push(rest, 2);
        assert.ok(seen.length - before <= 3, 'two frames, and one that was split');
      }
    assert.deepEqual(seen, numbers, `split at ${split}`);
  }
});
