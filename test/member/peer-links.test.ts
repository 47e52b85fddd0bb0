import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId, Term } from '../../base/brand.ts';
import { utf8Bytes } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import { Random } from '../../base/random.ts';
import { type Connection, NetworkError } from '../../io/interfaces.ts';
import { Proposals } from '../../member/clients/proposals.ts';
import { type AcceptorOptions, serveConnection } from '../../member/peers/acceptor.ts';
import { PeerDialog } from '../../member/peers/dialog.ts';
import { FrameReader, framed } from '../../member/peers/frames.ts';
import { callsBack, helloTo, joiningIdentity, type PeerIdentity, refusalOf } from '../../member/peers/hello.ts';
import { createLinkChecks, PeerLink } from '../../member/peers/link.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import {
  decodePeerFrame,
  EMPTY_PEER_GENERATION,
  encodePeerFrame,
  type PeerFrame,
  type PeerHello,
} from '../../proto/gen/peer.ts';
import { HandClock } from './hand-clock.ts';

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const encoded = (frame: PeerFrame['frame']): Uint8Array => encodePeerFrame({ frame });

function identity(memberId: bigint): PeerIdentity {
  return { ...joiningIdentity('3.6.0'), clusterId: 9n, memberId, addresses: ['m:1'], clusterFormat: () => 2 };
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

const ignore = (): void => undefined;
const networkOf = (connection: Connection) => ({
  connect: async () => connection,
  listen: () => Promise.reject(new Error('the test does not listen')),
});
const TOO_OLD =
  /runs a release of Keelson before 0\.7\.0, .*\. Install 0\.7\.0 first on each member that has no leader/;
const JOINING = { clusterId: 0n, from: 0n, addresses: [] };

const HELLOS: readonly (readonly [string, Partial<PeerHello>, RegExp | undefined])[] = [
  ['a member of this release', {}, undefined],
  ['a member of a later release', { protocolRevision: 6 }, undefined],
  ['a member of 0.7.0', { protocolRevision: 4, generation: EMPTY_PEER_GENERATION }, undefined],
  ['a joining process of 0.7.0', { protocolRevision: 4, ...JOINING }, undefined],
  ['a member of 0.3.0 to 0.6.0', { protocolRevision: 4 }, TOO_OLD],
  ['a member of 0.2.0', { protocolRevision: 3 }, TOO_OLD],
  ['a joining process of 0.2.0', { protocolRevision: 3, ...JOINING }, TOO_OLD],
];

for (const [name, fields, refusal] of HELLOS) {
  const hello = framed(encoded({ case: 'hello', hello: { ...helloTo(identity(2n), 1n), ...fields } }));
  const question = { case: 'memberList', memberList: { linearizable: false } } as const;
  const result = { case: 'memberList', memberList: { header: undefined, members: [] } } as const;

  test(`${name} is ${refusal ? 'rejected' : 'served'} when it connects`, () => {
    const { connection, frames, print } = end();
    const reasons: string[] = [];
    const options: AcceptorOptions = {
      clock: new HandClock(),
      self: identity(1n),
      isRemoved: () => false,
      onHello: ignore,
      onRaft: ignore,
      onCall: () => result,
      onReceived: ignore,
      onCallBack: () => false,
      onRefused: (_, reason) => reasons.push(reason),
    };
    serveConnection(connection, options);
    print([...hello, ...framed(encoded({ case: 'call', call: { id: 1, call: question } }))]);
    const sent = new FrameReader(1000).read(Buffer.concat(frames)).map((each) => decodePeerFrame(each).frame?.case);
    assert.deepEqual(sent, refusal ? [] : ['hello', 'answer']);
    assert.match(reasons.join(), refusal ?? /^$/);
  });

  test(`the response of ${name} is ${refusal ? 'rejected' : 'accepted'}`, async () => {
    const { connection, print } = end();
    const io = { clock: new HandClock(), network: networkOf(connection) };
    const asked = (await PeerDialog.open('there:1', io, { self: identity(1n), to: 0n })).ask(question, 1000);
    print([...hello, ...framed(encoded({ case: 'answer', answer: { id: 1, result } }))]);
    if (refusal) await assert.rejects(asked, refusal);
    else assert.equal((await asked).case, 'memberList');
  });
}

test('a member that does not understand the commands of the cluster is rejected', () => {
  const hello = { ...helloTo(identity(2n), 1n), commandFormat: 1 };
  assert.match(refusalOf(identity(1n), hello) ?? '', /commands of format 1, the cluster writes format 2: upgrade it/);
});

test('proposals of one turn go to the leader together, up to a size', async () => {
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
    term: () => 1 as Term,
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
  assert.deepEqual(forwarded, [5, 1]);
});

for (const [name, frameBytes, bytesPerStep, expected] of [
  ['an idle link stays open', 0, 100, undefined],
  ['a slow link stays open in the middle of a large frame', 100_000, 1, undefined],
  ['a silent link is given up after three seconds', 0, 0, 3000],
] as const)
  test(name, async () => {
    const [near, far, clock] = [end(), end(), new HandClock()];
    let downMs: number | undefined;
    const link = new PeerLink({
      network: networkOf(near.connection),
      clock,
      random: new Random(() => 0),
      checks: createLinkChecks(clock, 1000),
      onFrame: ignore,
      onOpen: ignore,
      address: () => 'there:1',
      callBack: { canAsk: () => false, ask: () => assert.fail('the peer can be dialed') },
      hello: () => helloTo(identity(1n), 2n),
      refusal: () => undefined,
      onDown: () => {
        downMs ??= clock.nowMs();
      },
    });
    serveConnection(far.connection, {
      clock,
      self: identity(2n),
      onHello: ignore,
      onRaft: ignore,
      onReceived: ignore,
      onCallBack: () => false,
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

for (const [code, canAsk, expected] of [
  ['TIMEOUT', true, 'dial ask dial ask'],
  ['REFUSED', true, 'dial ask dial ask'],
  ['TIMEOUT', false, 'dial dial dial dial'],
  ['TLS', true, 'dial dial dial dial'],
] as const)
  test(`after ${code} from a peer that is ${canAsk ? 'heard' : 'silent'}, the attempts are: ${expected}`, async () => {
    const clock = new HandClock();
    const attempts: string[] = [];
    const failing = (attempt: string) => (): Promise<never> => {
      attempts.push(attempt);
      return Promise.reject(new NetworkError(code, 'there:1', 'no'));
    };
    const link = new PeerLink({
      network: { connect: failing('dial'), listen: failing('listen') },
      clock,
      random: new Random(() => 0),
      checks: createLinkChecks(clock, 1000),
      address: () => 'there:1',
      callBack: { canAsk: () => canAsk, ask: failing('ask') },
      hello: () => helloTo(identity(1n), 2n),
      refusal: () => undefined,
      onFrame: ignore,
      onOpen: ignore,
      onDown: ignore,
    });
    for (let i = 0; i < 3; i++) await settled().then(() => clock.pass(1000));
    link.close();
    assert.equal(attempts.join(' '), expected);
  });

test('only a running member of this release is asked to call back', () => {
  const hello = helloTo(identity(2n), 1n);
  assert.deepEqual([hello, { ...hello, protocolRevision: 4 }, { ...hello, ...JOINING }].map(callsBack), [
    true,
    false,
    false,
  ]);
});
