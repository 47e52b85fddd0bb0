import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST, EMPTY_WATCH_CREATE_REQUEST } from '../../proto/gen/etcd.ts';
import { connectStore } from '../../server/master-process/store-link/client.ts';
import { LINK_LIMITS } from '../../server/master-process/store-link/limits.ts';
import { serveStore } from '../../server/master-process/store-link/server.ts';
import { kvClientSuite } from '../etcd-client/suite.ts';
import { destroyClusters, RealCluster } from '../member/kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 60_000 };

async function startLinked() {
  const cluster = await RealCluster.create(1);
  await cluster.start();
  const listener = createServer({ noDelay: true }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const socket = connect({ host: '127.0.0.1', port: (listener.address() as AddressInfo).port, noDelay: true });
  const [served] = (await once(listener, 'connection')) as [Socket];
  listener.close();
  const local = cluster.client('m1');
  serveStore(local, served);
  const client = connectStore(socket);
  return { client, local, socket, served, stop: () => client.close().then(() => cluster.destroy()) };
}

kvClientSuite('link to a member', startLinked);

test('a page ends at its size, and any other Range is complete', TIMEOUT, async (t) => {
  const { client, stop } = await startLinked();
  t.after(stop);
  const value = new Uint8Array(LINK_LIMITS.pageBytes / 4);
  for (const key of 'abcde') await client.put({ ...EMPTY_PUT_REQUEST, key, value });
  const request = { ...EMPTY_RANGE_REQUEST, key: 'a', rangeEnd: 'z', limit: 100 };
  const { kvs, more, count } = await client.range(request, { isPage: true });
  assert.deepEqual([kvs.length, more, count], [4, true, 5]);
  assert.equal((await client.range(request)).kvs.length, 5);
});

test('a watch that is not read holds one window, delays no call, and loses nothing', TIMEOUT, async (t) => {
  const { client, socket, stop } = await startLinked();
  t.after(stop);
  const stream = client.watch();
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: 'a' });
  await stream.next();
  const value = new Uint8Array(LINK_LIMITS.watchWindowBytes / 4);
  for (let i = 0; i < 20; i++) await client.put({ ...EMPTY_PUT_REQUEST, key: 'a', value });
  assert.ok(socket.bytesRead < 2 * LINK_LIMITS.watchWindowBytes, `${socket.bytesRead} bytes`);
  let count = 0;
  while (count < 20) count += (await stream.next())?.flatMap(({ events }) => events).length ?? Number.NaN;
  assert.equal(count, 20);
});

test('responses are not encoded for a client that does not read', TIMEOUT, async (t) => {
  const { client, local, socket, served, stop } = await startLinked();
  t.after(stop);
  await client.put({ ...EMPTY_PUT_REQUEST, key: 'a', value: new Uint8Array(LINK_LIMITS.batchBytes) });
  socket.pause();
  const reads = Array.from({ length: 40 }, () => client.range({ ...EMPTY_RANGE_REQUEST, key: 'a' }));
  await once(served, 'data');
  await local.put({ ...EMPTY_PUT_REQUEST, key: 'b' });
  assert.ok(served.writableLength < 2 * LINK_LIMITS.batchBytes, `${served.writableLength} bytes`);
  socket.resume();
  for (const { count } of await Promise.all(reads)) assert.equal(count, 1);
});

test('a small read overtakes the pages of lists', TIMEOUT, async (t) => {
  const { client, stop } = await startLinked();
  t.after(stop);
  await client.put({ ...EMPTY_PUT_REQUEST, key: 'a', value: new Uint8Array(LINK_LIMITS.batchBytes) });
  const order: string[] = [];
  const read = (key: string, isPage: boolean) =>
    client.range({ ...EMPTY_RANGE_REQUEST, key, serializable: true }, { isPage }).then(() => order.push(key));
  await Promise.all([read('a', true), read('a', true), read('a', true), read('health', false)]);
  assert.deepEqual(order, ['health', 'a', 'a', 'a']);
});

test('a malformed frame ends the link, and not the member', TIMEOUT, async (t) => {
  const { client, local, socket, stop } = await startLinked();
  t.after(stop);
  const stream = client.watch();
  socket.write(Buffer.alloc(5));
  await assert.rejects(stream.next(), { code: 'STOPPED' });
  await assert.rejects(client.status(), { code: 'STOPPED' });
  await local.put({ ...EMPTY_PUT_REQUEST, key: 'a' });
});
