import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../base/prng.ts';
import { OpenStreams } from '../../../net/http2/open-streams.ts';
import { Stream } from '../../../net/http2/stream.ts';

test('streams are found by their ids while others come and go', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Prng(seed);
    const streams = new OpenStreams();
    const expected = new Map<number, Stream>();
    let id = 1;
    for (let step = 0; step < 4_000; step++) {
      if (random.chance(step % 1_000 < 500 ? 0.6 : 0.4)) {
        const stream = new Stream(id, { send: 0, receive: 0 }, 0);
        id += 2 * random.between(1, 3);
        streams.add(stream);
        expected.set(stream.id, stream);
      } else if (expected.size > 0) {
        const stream = random.pick([...expected.values()]);
        streams.remove(stream);
        streams.remove(stream);
        expected.delete(stream.id);
      }
      assert.equal(streams.size, expected.size);
      const asked = random.between(1, id);
      assert.equal(streams.get(asked), expected.get(asked));
    }
    assert.deepEqual(
      streams.all().map((stream) => stream.id),
      [...expected.keys()],
    );
    for (const stream of streams.all()) assert.equal(streams.get(stream.id), stream);
  }
});

test('streams that stay are found after a burst', () => {
  const streams = new OpenStreams();
  const opened = Array.from({ length: 10_000 }, (_, i) => new Stream(2 * i + 1, { send: 0, receive: 0 }, 0));
  for (const stream of opened) streams.add(stream);
  const stay = opened.filter((_, i) => i % 1_000 === 0);
  for (const stream of opened) if (!stay.includes(stream)) streams.remove(stream);
  assert.deepEqual(streams.all(), stay);
  for (const stream of stay) assert.equal(streams.get(stream.id), stream);
});
