import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { after, test } from 'node:test';
import type { Index, MemberId, Term } from '../../base/brand.ts';
import { crc32c } from '../../base/crc32c.ts';
import { Prng } from '../../base/prng.ts';
import { compressQuickly } from '../../io/compressible.ts';
import { AppendEncoder, encodeChunk } from '../../member/peers/append-encoder.ts';
import { FrameError, FrameReader, framed } from '../../member/peers/frames.ts';
import { fromWire, keptData, toWire } from '../../member/peers/message-codec.ts';
import { nextAddress } from '../../member/peers/peers.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { decodePeerFrame, encodePeerFrame, type PeerFrame } from '../../proto/gen/peer.ts';
import type { Entry, Message } from '../../raft/types.ts';
import { compressChunk } from '../../storage/snapshots/compression.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, freePort, RealCluster } from './kit.ts';

after(destroyClusters);

/** Returns a frame as 0.7.0 sends its hellos. */
function withCrc32c(payload: Uint8Array): readonly Uint8Array[] {
  const header = Buffer.alloc(8);
  header.writeUInt32LE(payload.length, 0);
  header.writeUInt32LE(crc32c(payload), 4);
  return [header, payload];
}

test('frames round-trip, however the stream is split', () => {
  const prng = new Prng(1);
  const payloads = Array.from({ length: 200 }, () =>
    Uint8Array.from({ length: prng.between(0, 300) }, () => prng.between(0, 255)),
  );
  // In one piece or in several, it is the same frame.
  const cut = (bytes: Uint8Array): readonly Uint8Array[] =>
    framed(bytes.subarray(0, bytes.length >> 1), bytes.subarray(bytes.length >> 1));
  const stream = Buffer.concat(payloads.flatMap((payload, i) => [withCrc32c, framed, cut][i % 3]?.(payload) ?? []));
  const reader = new FrameReader(1000);
  const out: Uint8Array[] = [];
  for (let at = 0; at < stream.length; ) {
    const end = Math.min(stream.length, at + prng.between(1, 700));
    out.push(...reader.read(stream.subarray(at, end)));
    at = end;
  }
  assert.deepEqual(
    out.map((bytes) => [...bytes]),
    payloads.map((bytes) => [...bytes]),
  );
});

test('a peer that may have moved is sought on the given hosts, until it announces its address', () => {
  const route = { addresses: ['[fd00::1]:7'], announced: undefined, attempt: 0 };
  const hosts = ['fd01::1', '192.0.2.1'];
  assert.deepEqual(
    [1, 2, 3].map(() => nextAddress(route, hosts)),
    ['[fd01::1]:7', '192.0.2.1:7', '[fd00::1]:7'],
  );
  assert.equal(nextAddress({ ...route, announced: ['m1:8'] }, hosts), 'm1:8');
});

test('a frame that is too long or damaged is rejected', () => {
  for (const frame of [withCrc32c, framed]) {
    assert.throws(
      () => new FrameReader(10).read(Buffer.concat(frame(new Uint8Array(11)))),
      (error) => error instanceof FrameError && error.code === 'TOO_LONG',
    );
    const damaged = Buffer.concat(frame(Uint8Array.of(1, 2, 3)));
    damaged[damaged.length - 1] = 9;
    assert.throws(
      () => new FrameReader(10).read(damaged),
      (error) => error instanceof FrameError && error.code === 'CHECKSUM',
    );
  }
});

test('every consensus message round-trips', () => {
  const address = { from: 1n as MemberId, to: 2n as MemberId, term: 3 as Term };
  const index = 7 as Index;
  const conf = {
    voters: [1n as MemberId, 2n as MemberId],
    votersOutgoing: [],
    learners: [3n as MemberId],
    learnersNext: [],
    autoLeave: true,
  };
  const meta = { index, term: 2 as Term, conf };
  const entries = [
    { index, term: 2 as Term, type: 'normal' as const, data: Uint8Array.of(1) },
    { index: 8 as Index, term: 3 as Term, type: 'conf' as const, data: Uint8Array.of(2, 3) },
  ];
  const messages: Message[] = [
    { ...address, type: 'pre-vote', lastIndex: index, lastTerm: 2 as Term, transfer: false },
    { ...address, type: 'vote', lastIndex: index, lastTerm: 2 as Term, transfer: true },
    { ...address, type: 'pre-vote-response', granted: true },
    { ...address, type: 'vote-response', granted: false },
    {
      ...address,
      type: 'append',
      prevIndex: 6 as Index,
      prevTerm: 2 as Term,
      entries,
      commit: 5 as Index,
      quiet: true,
    },
    { ...address, type: 'append-response', index, rejected: true, hintIndex: 4 as Index, hintTerm: 1 as Term },
    { ...address, type: 'heartbeat', commit: index, context: 2n ** 63n + 1n },
    { ...address, type: 'heartbeat-response', context: 5n },
    { ...address, type: 'snapshot-chunk', meta, offset: 1000, data: Uint8Array.of(9), done: true },
    { ...address, type: 'snapshot-chunk-response', index, nextOffset: 77, rejected: false },
    { ...address, type: 'propose', entries: [{ type: 'normal', data: Uint8Array.of(4) }] },
    { ...address, type: 'propose-response', dropped: true },
    { ...address, type: 'read-index', context: 11n },
    { ...address, type: 'read-index-response', context: 11n, index, rejected: false },
    { ...address, type: 'transfer-leader', transferee: 3n as MemberId },
    { ...address, type: 'timeout-now' },
  ];
  for (const message of messages) {
    const encoded =
      message.type === 'append'
        ? Buffer.concat(new AppendEncoder().encode(message))
        : message.type === 'snapshot-chunk'
          ? Buffer.concat(encodeChunk(message, { takesCompressed: true }))
          : encodePeerFrame({ frame: { case: 'raft', raft: toWire(message) } });
    const { frame } = decodePeerFrame(encoded);
    assert.ok(frame?.case === 'raft');
    assert.deepEqual(plain(fromWire(frame.raft)), plain(message));
  }
});

test('a snapshot chunk is compressed only if it shrinks, and only for a peer that reads that', () => {
  const conf = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const meta = { index: 7 as Index, term: 2 as Term, conf };
  const address = { from: 1n as MemberId, to: 2n as MemberId, term: 2 as Term };
  const data = Buffer.alloc(512 * 1024, 'apiVersion: v1');
  const chunk = { ...address, type: 'snapshot-chunk', meta, offset: 0, data, done: false } as const;
  const sent = (compressed: Uint8Array | undefined, takesCompressed: boolean) => {
    const encoded = Buffer.concat(encodeChunk({ ...chunk, ...(compressed && { compressed }) }, { takesCompressed }));
    const { frame } = decodePeerFrame(encoded);
    assert.deepEqual(plain(frame?.case === 'raft' && fromWire(frame.raft)), plain(chunk));
    return encoded.length;
  };
  assert.ok(sent(compressChunk(data), true) < data.length / 10);
  assert.equal(sent(compressChunk(data), false), sent(undefined, true));
  assert.equal(compressChunk(randomBytes(data.length)), undefined);
  for (const invalid of [Buffer.from('not Brotli'), compressQuickly(Buffer.alloc(5 * 1024 * 1024))])
    assert.throws(() => sent(invalid, true), { code: 'CORRUPT' });
});

/** A message in a form that is compared quickly: bytes as text, fields in one order. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, plain(inner)]));
}

test('entries for several followers are encoded once; only the differing fields are encoded for each', () => {
  const encoder = new AppendEncoder();
  const appendTo = (to: bigint, entries: readonly Entry[], quiet = false) => ({
    from: 1n as MemberId,
    to: to as MemberId,
    term: 3 as Term,
    type: 'append' as const,
    entries,
    quiet,
    prevIndex: (6 + Number(to)) as Index,
    prevTerm: 2 as Term,
    commit: 5 as Index,
  });
  const entry = (at: number, sizeBytes: number): Entry => ({
    index: at as Index,
    term: 3 as Term,
    type: 'normal' as const,
    data: new Uint8Array(sizeBytes).fill(at),
  });
  // Lengths at which the varints in front of them grow.
  for (const sizeBytes of [0, 1, 100, 127, 128, 16_000, 16_384, 300_000, 2_097_152]) {
    const entries = [entry(7, sizeBytes), entry(8, 3)];
    const sent = [2n, 3n, 4n].map((to) => encoder.encode(appendTo(to, to === 4n ? entries.slice(1) : [...entries])));
    assert.equal(sent[0]?.[1], sent[1]?.[1]);
    for (const [i, parts] of sent.entries()) {
      const { frame } = decodePeerFrame(Buffer.concat(parts));
      const expected = appendTo(BigInt(i + 2), i === 2 ? entries.slice(1) : entries);
      assert.deepEqual(plain(frame?.case === 'raft' && fromWire(frame.raft)), plain(expected));
    }
    encoder.forget();
  }
});

test('entries retain their receive buffer only when they are at least a sixteenth of it', () => {
  const received = Uint8Array.from({ length: 64 * 1024 }, (_, i) => i % 251);
  for (const [sizeBytes, isKeptAlive] of [
    [2048, true],
    [2047, false],
  ] as const) {
    const views = [received.subarray(0, sizeBytes), received.subarray(5000, 5000 + sizeBytes)];
    const kept = keptData(views.map((data) => ({ data })));
    assert.deepEqual(kept, views);
    for (const { buffer } of kept) assert.equal(buffer === received.buffer, isKeptAlive);
  }
});

test('garbage on the peer port ends its connection and nothing else', { timeout: 30_000 }, async () => {
  const cluster = await RealCluster.create(1);
  await cluster.start();
  const member = cluster.member('m1');
  const hello = {
    clusterId: member.clusterId,
    from: 99n,
    to: member.id,
    protocolVersion: 1,
    serverVersion: '',
    removed: false,
    commandFormat: 2,
    addresses: [],
    protocolRevision: 5,
    incarnation: 0n,
    generation: undefined,
    quorum: undefined,
  };
  const frame = (inner: PeerFrame['frame']): Buffer => Buffer.concat(framed(encodePeerFrame({ frame: inner })));
  const prng = new Prng(5);
  const attacks = [
    Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'),
    Buffer.alloc(64, 0xff),
    Buffer.from(Uint8Array.from({ length: 4096 }, () => prng.between(0, 255))),
    Buffer.concat(framed(Uint8Array.of(0xff, 0xff, 0xff))),
    Buffer.concat(framed(Uint8Array.of(0x08, 1))),
    frame({ case: 'hello', hello: { ...hello, clusterId: 1n } }),
    frame({ case: 'hello', hello: { ...hello, to: 5n } }),
    frame({ case: 'hello', hello: { ...hello, protocolVersion: 2 } }),
    frame({ case: 'callBack', callBack: { token: 1n, isBulk: false, from: 99n } }),
    frame({ case: 'raft', raft: { from: 99n, to: member.id, term: 1, body: undefined } }),
    Buffer.concat([
      frame({ case: 'hello', hello }),
      frame({ case: 'raft', raft: { from: 98n, to: member.id, term: 1, body: undefined } }),
    ]),
  ];
  const [host = '', port = ''] = member.peerAddresses[0]?.split(':') ?? [];
  for (const attack of attacks) {
    await new Promise<void>((resolve) => {
      const socket = connect(Number(port), host, () => socket.write(attack));
      socket.on('error', () => undefined);
      socket.on('data', () => undefined);
      socket.on('close', () => resolve());
    });
  }
  const refusals = await until(() => {
    const refused = (cluster.events.get('m1') ?? []).filter((event) => event.type === 'refused');
    return refused.length >= attacks.length ? refused : undefined;
  });
  assert.equal(refusals.length, attacks.length);
  await cluster.client('m1').put({ ...EMPTY_PUT_REQUEST, key: 'still', value: Uint8Array.of(1) });
});

test('members listen at every address that they are given', {
  timeout: 20_000,
}, async () => {
  const cluster = await RealCluster.create(3);
  for (const [i, { name, peerUrls }] of [...cluster.initial].entries())
    cluster.initial[i] = { name, peerUrls: [...peerUrls, `http://127.0.0.1:${await freePort()}`] };
  await cluster.start();
  await cluster.leader();
  for (const member of cluster.members.values()) {
    assert.equal(member.peerAddresses.length, 2);
    for (const address of member.peerAddresses) assert.equal(await accepts(address), true, address);
  }
  await cluster.client('m1').put({ ...EMPTY_PUT_REQUEST, key: 'a' });
});

test('members connect at the first attempt when all of them listen', { timeout: 20_000 }, async () => {
  const cluster = await RealCluster.create(2);
  await cluster.start();
  await cluster.leader();
  const last = cluster.events.get('m2') ?? [];
  assert.deepEqual(
    last.filter(({ type }) => type === 'disconnected'),
    [],
  );
});

test('an address that cannot be bound is an error, and no other is left listening', { timeout: 20_000 }, async () => {
  const [cluster, other] = [await RealCluster.create(1), await RealCluster.create(1)];
  await other.start();
  const [first = '', taken = ''] = [cluster.initial[0]?.peerUrls[0], other.initial[0]?.peerUrls[0]];
  cluster.initial[0] = { name: 'm1', peerUrls: [first, taken] };
  await assert.rejects(cluster.start(), /EADDRINUSE/);
  assert.equal(await accepts(new URL(first).host), false);
  // Nothing of the first try is left open: the same directory can be started again.
  cluster.initial[0] = { name: 'm1', peerUrls: [first] };
  await cluster.start();
  await cluster.leader();
});

function accepts(address: string): Promise<boolean> {
  const [host = '', port = ''] = address.split(':');
  return new Promise((resolve) => {
    const socket = connect(Number(port), host, () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}
