import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { start } from '../kit/process.ts';
import { putOf, rangeOf } from '../kit/writers.ts';

test('clients reach a member by a Unix socket, after a crash, too', { timeout: 120_000 }, async () => {
  const folder = await temporaryFolder();
  const url = `unix://${join(folder.path, 'client.sock')}`;
  const [peer] = await freePorts(1);
  const args = [
    KEELSON,
    'member',
    `--data-dir=${join(folder.path, 'data')}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
  ];
  try {
    for (const last of [false, true]) {
      const member = start(process.execPath, args);
      await member.waitFor(/ready to serve client requests/, 60_000);
      const kv = connectKvClient({ endpoints: [url] });
      if (last) assert.equal((await kv.range(rangeOf('a'))).count, 1);
      else await kv.put(putOf('a', '1'));
      await kv.close();
      if (last) assert.equal(await member.stop(), 0);
      else {
        const gone = new Promise((resolve) => member.child.once('exit', resolve));
        member.child.kill('SIGKILL');
        await gone;
      }
    }
  } finally {
    await folder.remove();
  }
});
