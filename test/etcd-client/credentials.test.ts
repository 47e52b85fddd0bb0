import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { startKeelson } from '../kit/etcd.ts';

test('a client with a user works before and after authentication is enabled', { timeout: 60_000 }, async () => {
  const folder = await temporaryFolder();
  const store = await startKeelson(folder.path, 1);
  const endpoints = store.clientUrls;
  const client = connectKvClient({ endpoints, user: { username: 'root', password: 'secret' } });
  const ask = async (path: string, body: object): Promise<void> => {
    const { status } = await fetch(`${endpoints[0]}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
    assert.equal(status, 200, path);
  };
  try {
    await client.put({ ...EMPTY_PUT_REQUEST, key: 'a' });
    await ask('user/add', { name: 'root', password: 'secret' });
    await ask('role/add', { name: 'root' });
    await ask('user/grant', { user: 'root', role: 'root' });
    await ask('enable', {});
    assert.equal((await client.range({ ...EMPTY_RANGE_REQUEST, key: 'a' })).count, 1);
  } finally {
    await client.close();
    await store.stop();
    await folder.remove();
  }
});
