import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { planDescriptors } from '../../io/node/descriptors.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { start } from '../kit/process.ts';
import { until } from '../kit/wait.ts';

const LIMIT = 256;
const OPTIONS = { timeout: 120_000, skip: process.platform !== 'linux' && 'needs Linux' };

test("idle connections do not take the database's file descriptors", OPTIONS, async (t) => {
  const folder = await temporaryFolder();
  const [port = 0, peerPort] = await freePorts(2);
  const url = `http://127.0.0.1:${port}`;
  const flags = [`--listen-client-urls=${url}`, `--listen-peer-urls=http://127.0.0.1:${peerPort}`];
  const command = [process.execPath, KEELSON, 'member', `--data-dir=${join(folder.path, 'data')}`, ...flags];
  const member = start('sh', ['-c', `ulimit -n ${LIMIT} && exec "$@"`, 'sh', ...command]);
  const kv = connectKvClient({ endpoints: [url] });
  const idle: Socket[] = [];
  t.after(async () => {
    for (const socket of idle) socket.destroy();
    await kv.close();
    await member.stop('SIGKILL');
    await folder.remove();
  });
  await until(() => member.errors().includes('ready to serve client requests'), { timeoutMs: 60_000 });
  await kv.put({ ...EMPTY_PUT_REQUEST, key: 'first' });
  for (let i = 0; i < LIMIT; i++) {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    idle.push(socket.resume());
    await once(socket, 'connect');
  }
  await until(() => idle.filter(({ closed }) => !closed).length < planDescriptors(LIMIT).connections);
  // These fill more than one memtable.
  for (let i = 0; i < 20; i++) await kv.put({ ...EMPTY_PUT_REQUEST, key: `k${i}`, value: new Uint8Array(1_000_000) });
  assert.equal(member.child.exitCode, null);
});
