import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { after, mock, test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { PeerNetwork } from '../../fault-injection/peer-network.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { framed } from '../../member/peers/frames.ts';
import { helloTo } from '../../member/peers/hello.ts';
import { encodePeerFrame } from '../../proto/gen/peer.ts';
import { eventually } from '../kit/wait.ts';

/** A listener in place of a member: it records the data that it receives, and sends data on request. */
class Listener {
  readonly sockets: Socket[] = [];
  heard = Buffer.alloc(0);
  readonly #server = createServer((socket) => {
    this.sockets.push(socket);
    socket.on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => {
      this.heard = Buffer.concat([this.heard, bytes]);
    });
  });

  listen(port: number): Promise<void> {
    return new Promise((resolve) => this.#server.listen(port, '127.0.0.1', resolve));
  }

  close(): void {
    this.#server.close();
    for (const socket of this.sockets) socket.destroy();
  }
}

/** Returns the network, `b` behind it, and a connection from `a` that has sent its hello. */
async function scene(): Promise<{ network: PeerNetwork; b: Listener; a: Socket; replies(): string; heard(): string }> {
  const network = new PeerNetwork(new Prng(1));
  const b = new Listener();
  const [port = 0, own = 0] = await freePorts(2);
  await b.listen(own);
  await network.stand('b', port, own);
  network.learn(1n, 'a');
  const a = connect({ host: '127.0.0.1', port });
  a.on('error', () => undefined);
  const hello = helloTo(
    { clusterId: 9n, memberId: 1n, serverVersion: '3.6.0', addresses: [], commandFormat: 1, clusterFormat: () => 1 },
    2n,
  );
  const parts = framed(encodePeerFrame({ frame: { case: 'hello', hello } }));
  const helloBytes = Buffer.concat(parts);
  a.write(helloBytes);
  await eventually('the hello arrives', () => b.heard.length === helloBytes.length, {
    timeoutMs: 10_000,
  });
  let replies = '';
  a.on('data', (bytes: Buffer) => {
    replies += bytes.toString('latin1');
  });
  after(() => {
    a.destroy();
    b.close();
    network.close();
  });
  return { network, b, a, replies: () => replies, heard: () => b.heard.subarray(helloBytes.length).toString('latin1') };
}

/** Resolves when data that is sent now has crossed a healthy link of the network twice. */
async function roundTrip(network: PeerNetwork): Promise<void> {
  const [port = 0, own = 0] = await freePorts(2);
  const echo = createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(own, '127.0.0.1');
  await once(echo, 'listening');
  await network.stand('echo', port, own);
  const socket = connect({ host: '127.0.0.1', port });
  socket.write('marker');
  await once(socket, 'data');
  socket.destroy();
  echo.close();
}

const soon = { timeoutMs: 10_000, everyMs: 5 };
const untilIs = (text: () => string, wanted: string): Promise<true> =>
  eventually(`"${wanted}" arrives`, () => text() === wanted, soon);

test('bytes pass both ways', async () => {
  const { a, b, replies, heard } = await scene();
  a.write('ping');
  await untilIs(heard, 'ping');
  b.sockets[0]?.write('pong');
  await untilIs(replies, 'pong');
});

test('a partition holds bytes back in both directions, and delivers them in order when it heals', async () => {
  const { network, a, b, replies, heard } = await scene();
  const heal = network.part(['a'], ['b']);
  a.write('one');
  b.sockets[0]?.write('two');
  await roundTrip(network);
  assert.deepEqual([heard(), replies()], ['', '']);
  a.write(' more');
  heal();
  await untilIs(heard, 'one more');
  await untilIs(replies, 'two');
});

test('a one-way cut leaves the other direction open, and other members unaffected', async () => {
  const { network, a, b, replies, heard } = await scene();
  network.impair({ from: ['a'], to: ['b'], isCut: true });
  network.impair({ from: ['b'], to: ['c'], isCut: true });
  a.write('unheard');
  b.sockets[0]?.write('heard');
  await untilIs(replies, 'heard');
  await roundTrip(network);
  assert.equal(heard(), '');
});

test('two cuts must both be healed', async () => {
  const { network, a, heard } = await scene();
  const first = network.impair({ from: ['a'], to: ['b'], isCut: true });
  const second = network.part(['a'], ['b']);
  a.write('late');
  first();
  await roundTrip(network);
  assert.equal(heard(), '');
  second();
  await untilIs(heard, 'late');
});

/** Runs `send` while the network's clock stands still, and returns what has arrived when that clock is `ms` further. */
async function heardAfter(network: PeerNetwork, ms: number, send: () => void, heard: () => string): Promise<string> {
  let nowMs = performance.now();
  const clock = mock.method(performance, 'now', () => nowMs);
  send();
  await roundTrip(network);
  nowMs += ms;
  network.impair({ from: [], to: [] })(); // any change forwards the data that is due
  await roundTrip(network);
  clock.mock.restore();
  return heard();
}

test('delayed bytes come late and in order', async () => {
  const { network, a, heard } = await scene();
  network.impair({ from: ['a'], to: ['b'], delayMs: [150, 200] });
  assert.equal(await heardAfter(network, 149, () => a.write('1'), heard), '');
  for (const part of ['2', '3']) a.write(part);
  await untilIs(heard, '123');
});

test('lost segments are retransmitted, and later data waits for them', async () => {
  const { network, a, heard } = await scene();
  const heal = network.impair({ from: ['a'], to: ['b'], loss: 0.99 });
  assert.equal(await heardAfter(network, 199, () => a.write('x'), heard), '', 'the first wait of TCP');
  heal();
  a.write('y');
  await untilIs(heard, 'xy');
});

test('the close of a connection does not cross a cut before it is healed', async () => {
  const { network, a, b } = await scene();
  const heal = network.part(['a'], ['b']);
  a.destroy();
  await roundTrip(network);
  assert.equal(b.sockets[0]?.destroyed, false);
  heal();
  await eventually('b hears of the end', () => b.sockets[0]?.destroyed, soon);
});
