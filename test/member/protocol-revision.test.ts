import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId, Term } from '../../base/brand.ts';
import { utf8Bytes } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import { Random } from '../../base/random.ts';
import type { Connection } from '../../io/interfaces.ts';
import { Proposals } from '../../member/clients/proposals.ts';
import { type AcceptorOptions, serveConnection } from '../../member/peers/acceptor.ts';
import { FrameReader, framed } from '../../member/peers/frames.ts';
import { helloTo, PEER_PROTOCOL_REVISION, type PeerIdentity } from '../../member/peers/hello.ts';
import { createLinkChecks, PeerLink } from '../../member/peers/link.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { decodePeerFrame, encodePeerFrame, type PeerFrame } from '../../proto/gen/peer.ts';
import { HandClock } from './hand-clock.ts';

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const encoded = (frame: PeerFrame['frame']): Uint8Array => encodePeerFrame({ frame });
/** Reads the flag in the highest bit of a frame's length. */
const hasNewChecksum = (frame: Uint8Array): boolean => (frame[3] ?? 0) >= 0x80;

function identity(memberId: bigint, commandFormat: number): PeerIdentity {
  return {
    clusterId: 9n,
    memberId,
    serverVersion: '3.6.0',
    addresses: [],
    commandFormat,
    clusterFormat: () => 1,
  };
}

/** A connection whose other end is the test: the frames written to it, and a way to send more. */
function end() {
  const frames: Uint8Array[] = [];
  let print: (chunk: Uint8Array) => void = () => undefined;
  const connection: Connection = {
    remote: 'test',
    write: (parts) => {
      frames.push(Buffer.concat(parts));
      return true;
    },
    close: () => undefined,
    onData: (listener) => {
      print = listener;
    },
    onDrain: () => undefined,
    onClose: () => undefined,
  };
  return { connection, frames, print: (parts: readonly Uint8Array[]) => print(Buffer.concat(parts)) };
}

for (const [format, isNew] of [
  [1, false],
  [2, true],
] as const) {
  test(`a link to a member of command format ${format} sends ${isNew ? 'the newer' : 'the older'} frames after its hello`, async () => {
    const { connection, frames, print } = end();
    const link = new PeerLink({
      network: { connect: async () => connection, listen: () => Promise.reject(new Error('nobody listens')) },
      clock: new HandClock(),
      random: new Random(() => 0),
      checks: createLinkChecks(new HandClock(), 1000),
      address: () => 'there:1',
      hello: () => helloTo(identity(1n, 2), 2n),
      refusal: () => undefined,
      onFrame: () => undefined,
      onOpen: () => undefined,
      onDown: () => undefined,
    });
    await settled();
    print(framed(0, encoded({ case: 'hello', hello: helloTo(identity(2n, format), 1n) })));
    assert.ok(link.send(utf8Bytes('a message')));
    assert.deepEqual([frames.map(hasNewChecksum), link.revision], [[false, isNew], isNew ? PEER_PROTOCOL_REVISION : 0]);
    assert.deepEqual(new FrameReader(1000).read(frames[1] as Uint8Array), [Buffer.from('a message')]);
    link.close();
  });

  test(`a member of command format ${format} is answered in ${isNew ? 'the newer' : 'the older'} frames after the hello`, async () => {
    const { connection, frames, print } = end();
    const options: AcceptorOptions = {
      clock: new HandClock(),
      self: identity(1n, 2),
      isRemoved: () => false,
      onHello: () => undefined,
      onRaft: () => undefined,
      onCall: () => ({ case: 'propose', propose: { dropped: false, index: 7, term: 3 } }),
      onReceived: () => undefined,
      onRefused: (_, reason) => assert.fail(reason),
    };
    serveConnection(connection, options);
    print(framed(0, encoded({ case: 'hello', hello: helloTo(identity(2n, format), 1n) })));
    const call = { case: 'propose', propose: { type: 0, data: utf8Bytes('x'), term: 0 } } as const;
    print(framed(isNew ? 1 : 0, encoded({ case: 'call', call: { id: 1, call } })));
    assert.deepEqual(frames.map(hasNewChecksum), [false, isNew]);
    const [answer] = new FrameReader(1000).read(frames[1] as Uint8Array);
    const { frame } = decodePeerFrame(answer as Uint8Array);
    assert.equal(frame?.case === 'answer' && frame.answer.result?.case, 'propose');
  });
}

test('proposals of one turn go to the leader together, and one by one to a leader without batching', async () => {
  const sizes = async (takesMany: boolean): Promise<readonly number[]> => {
    const forwarded: number[] = [];
    const clock = new HandClock();
    const proposals = new Proposals({
      clusterFormat: () => 1,
      clock,
      maxPending: 100,
      maxApplyGap: 100,
      maxRequestBytes: 2 ** 21,
      quotaBytes: 0,
      firstId: 0n,
      leader: () => ({ id: 2n as MemberId, electedMs: 0 }),
      isSelf: () => false,
      connectedSinceMs: () => 0,
      applyGap: () => 0,
      append: () => assert.fail('this member does not lead'),
      forward: async (_, some) => {
        forwarded.push(some.length);
        return some.map((_each, i) => ({ index: (i + 1) as never, term: 1 as Term }));
      },
      onAsking: () => undefined,
      takesMany: () => takesMany,
      term: () => 1 as Term,
      checksTerm: () => takesMany,
      soon: queueMicrotask,
    });
    const prng = new Prng(1);
    const large = Uint8Array.from({ length: 300_000 }, () => prng.between(0, 255));
    for (const [i, value] of [utf8Bytes('a'), utf8Bytes('b'), large, large, large, large].entries())
      proposals
        .propose(
          { case: 'put', put: { ...EMPTY_PUT_REQUEST, key: `k${i}`, value } },
          { atMs: 1000, code: 'TIMEOUT', signal: undefined },
        )
        .catch(() => undefined);
    await settled();
    clock.pass(2000);
    return forwarded;
  };
  assert.deepEqual(await sizes(true), [5, 1]);
  assert.deepEqual(await sizes(false), [1, 1, 1, 1, 1, 1]);
});

for (const [name, format, frameBytes, bytesPerStep, expected] of [
  ['an idle link stays open', 2, 0, 100, undefined],
  ['a slow link stays open in the middle of a large frame', 2, 100_000, 1, undefined],
  ['a silent link is given up after three seconds', 2, 0, 0, 3000],
  ['a link to an older member, which sends no receipts, stays open', 1, 0, 100, undefined],
] as const)
  test(name, async () => {
    const [near, far, clock] = [end(), end(), new HandClock()];
    const ignore = (): void => undefined;
    let downMs: number | undefined;
    const link = new PeerLink({
      network: { connect: async () => near.connection, listen: () => Promise.reject(new Error('nobody listens')) },
      clock,
      random: new Random(() => 0),
      checks: createLinkChecks(clock, 1000),
      onFrame: ignore,
      onOpen: ignore,
      address: () => 'there:1',
      hello: () => helloTo(identity(1n, 2), 2n),
      refusal: () => undefined,
      onDown: () => {
        downMs ??= clock.nowMs();
      },
    });
    serveConnection(far.connection, {
      clock,
      self: identity(2n, format),
      onHello: ignore,
      onRaft: ignore,
      onReceived: ignore,
      isRemoved: () => false,
      onCall: () => assert.fail('no call was sent'),
      onRefused: (_, reason) => assert.fail(reason),
    });
    await settled();
    far.print(near.frames.splice(0));
    near.print(far.frames.splice(0));
    if (frameBytes > 0) link.send(new Uint8Array(frameBytes));
    for (let wire = Buffer.alloc(0); clock.nowMs() < 20_000; wire = wire.subarray(bytesPerStep)) {
      clock.pass(100);
      wire = Buffer.concat([wire, ...near.frames.splice(0)]);
      if (wire.length > 0 && bytesPerStep > 0) far.print([wire.subarray(0, bytesPerStep)]);
      if (far.frames.length > 0) near.print(far.frames.splice(0));
    }
    link.close();
    assert.equal(downMs, expected);
  });
