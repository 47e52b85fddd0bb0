import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROTOBUF_CODEC, readEvents } from '../../bench/kube/codecs.ts';

const field = (number: number, bytes: Iterable<number>): number[] => [(number << 3) | 2, [...bytes].length, ...bytes];

function frameOf(type: string, name: string): number[] {
  const object = PROTOBUF_CODEC.encode({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name } });
  const event = [...field(1, Buffer.from(type)), ...field(2, field(1, object))];
  return [0, 0, 0, event.length, ...event];
}

test('the events of a protobuf watch are decoded wherever the stream is split', () => {
  const stream = Buffer.from([...frameOf('ADDED', 'a'), ...frameOf('DELETED', 'b')]);
  for (let at = 0; at < stream.length; at++) {
    const events: string[] = [];
    const read = readEvents<{ metadata: { name: string } }>((type, { metadata }) => events.push(type, metadata.name));
    read(stream.subarray(0, at));
    read(stream.subarray(at));
    assert.deepEqual(events, ['ADDED', 'a', 'DELETED', 'b']);
  }
});
