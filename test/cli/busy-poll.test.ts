import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { test } from 'node:test';
import { sampleIn } from '../../bench/metrics.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { start } from '../kit/process.ts';
import { rangeOf } from '../kit/writers.ts';

const OPTIONS = { timeout: 120_000, skip: availableParallelism() < 2 && 'a member with one core never polls' };

/** For how long a member process stays awake while one client reads in a loop. */
async function polledSeconds(command: 'member' | 'server', ...more: readonly string[]): Promise<number> {
  const folder = await temporaryFolder();
  const [apiPort, ...ports] = await freePorts(3);
  const [url = '', peerUrl] = ports.map((port) => `http://127.0.0.1:${port}`);
  const flags = [`--data-dir=${folder.path}/data`, `--listen-client-urls=${url}`, `--listen-peer-urls=${peerUrl}`];
  if (command === 'server') flags.push('--bind-address=127.0.0.1', `--secure-port=${apiPort}`);
  const member = start(process.execPath, [KEELSON, command, ...flags, ...more]);
  const kv = connectKvClient({ endpoints: [url] });
  try {
    await member.waitFor(/ready to serve client requests/, 60_000);
    for (let i = 0; i < 500; i++) await kv.range(rangeOf('a'));
    return sampleIn(await (await fetch(`${url}/metrics`)).text(), 'keelson_busy_poll_seconds_total');
  } finally {
    await kv.close();
    await member.stop();
    await folder.remove();
  }
}

test('a member polls for a client that reads in a loop, and counts that time', OPTIONS, async () => {
  // Within this window each read comes in time, on a busy machine too.
  assert.ok((await polledSeconds('member', '--busy-poll=1s')) > 0);
});

test('with --busy-poll=0 it does not', OPTIONS, async () => {
  assert.equal(await polledSeconds('member', '--busy-poll=0'), 0);
});

test('a member that shares its thread with an API server polls only when configured to', OPTIONS, async () => {
  assert.equal(await polledSeconds('server'), 0);
  assert.ok((await polledSeconds('server', '--busy-poll=1s')) > 0);
});
