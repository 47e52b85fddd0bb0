import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { PieceReader } from '../../../net/websocket-pieces.ts';

const MASK = Buffer.of(1, 22, 133, 244);
const PING = frame(0x89, Buffer.from('ping'));

function frame(first: number, payload: Buffer): Buffer {
  const { length } = payload;
  const short = length < 126 ? [0x80 | length] : [0xfe, length >> 8, length];
  const size = length < 65_536 ? short : [0xff, 0, 0, 0, 0, 0, length >> 16, length >> 8, length];
  return Buffer.concat([Buffer.of(first, ...size), MASK, payload.map((byte, i) => byte ^ (MASK[i % 4] ?? 0))]);
}

/** Reads bytes in chunks whose sizes repeat `sizes`. */
function read(bytes: Buffer, sizes: readonly number[]) {
  const messages: Buffer[][] = [];
  const control: Buffer[] = [];
  const faults: number[] = [];
  const reader = new PieceReader(
    {
      maxMessageBytes: 300_000,
      onPiece: (piece, { isFirst }) => (isFirst ? messages.push([piece]) : messages.at(-1)?.push(piece)),
      onFault: (code) => faults.push(code),
    },
    (part) => control.push(part),
  );
  const input = Buffer.from(bytes);
  for (let at = 0, i = 0; at < input.length; i++) {
    let rest: Buffer = input.subarray(at, at + (sizes[i % sizes.length] ?? 1));
    at += rest.length;
    while (rest.length > 0) rest = reader.read(rest);
  }
  return { messages: messages.map((pieces) => Buffer.concat(pieces)), control: Buffer.concat(control), faults };
}

test('messages are read the same wherever their frames and bytes are split', () => {
  const fragment = fc.constantFrom(0, 1, 2, 125, 126, 65_536).map((size) => Buffer.alloc(size, 'abcde'));
  const messages = fc.array(fc.array(fragment, { minLength: 1, maxLength: 4 }), { maxLength: 4 });
  const check = (sent: readonly Buffer[][], sizes: readonly number[]): void => {
    const frames = sent.flatMap((parts) =>
      parts.map((part, i) => frame((i === 0 ? 2 : 0) | (i === parts.length - 1 ? 0x80 : 0), part)),
    );
    assert.deepEqual(read(Buffer.concat(frames.flatMap((one) => [one, PING])), [...sizes, 999]), {
      messages: sent.map((parts) => Buffer.concat(parts)).filter(({ length }) => length > 0),
      control: Buffer.concat(frames.map(() => PING)),
      faults: [],
    });
  };
  fc.assert(fc.property(messages, fc.array(fc.integer({ min: 1, max: 15 })), check));
});

test('any input has the same outcome byte by byte', () => {
  const part = fc.oneof(
    fc
      .tuple(fc.constantFrom(0, 1, 2, 0x80, 0x81, 0x82, 0x88, 0x89), fc.uint8Array({ maxLength: 3 }))
      .map(([first, payload]) => frame(first, Buffer.from(payload))),
    fc.uint8Array(),
  );
  const check = (parts: readonly Uint8Array[]): void =>
    assert.deepEqual(read(Buffer.concat(parts), [1]).faults, read(Buffer.concat(parts), [999]).faults);
  fc.assert(fc.property(fc.array(part), check), { numRuns: 500 });
});

test('the rules of a message apply across its frames', () => {
  const half = Buffer.alloc(200_000);
  for (const [frames, faults] of [
    [[frame(0x01, Buffer.of(0xc3)), frame(0x80, Buffer.of(0xa9))], []],
    [[frame(0x01, Buffer.of(0xc3)), frame(0x80, Buffer.of())], [1007]],
    [[frame(0x02, half), frame(0x82, Buffer.of(1))], [1002]],
    [[frame(0x02, half), frame(0x80, half)], [1009]],
  ] as const)
    assert.deepEqual(read(Buffer.concat(frames), [999]).faults, faults);
});
