import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Transcript } from './transcript.ts';

function recorded(output: string): string | undefined {
  const unused = () => assert.fail('no store runs');
  const transcript = new Transcript({ clientUrls: [], peerUrls: [], processes: [], restart: unused, stop: unused }, '');
  transcript.note('', output);
  return transcript.entries[0]?.output;
}

test('an id has one name in every notation, also with leading zeros or without letters', () => {
  for (const id of [
    0x694d_d6e7_6678_0065n,
    0xa_d6e7_6678_0065n,
    0xd6e7_6678_0065n,
    0x1234_5678_9012n,
    2n ** 63n + 1n,
  ]) {
    const hex = id.toString(16);
    const notations = [hex, hex.padStart(16, '0'), id, BigInt.asIntN(64, id)];
    assert.equal(recorded(`lock/${notations.join(' ')} ${id + 5n}`), 'lock/#1 #1 #1 #1 #2');
  }
});

test('hashes and encoded messages are compared as they are', () => {
  const output = '4294967295 ffffffff 0x12050a03666f6f';
  assert.equal(recorded(output), output);
});
