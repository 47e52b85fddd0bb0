// Creates, updates and reads Secrets from four writers until standard input ends, and prints the name of each. It never
// retries: the first failed request ends it. Arguments: a directory with ca.crt, admin.crt and admin.key, and the URL.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { sendTo } from '../apiserver/kit/server.ts';

const SECRETS = '/api/v1/namespaces/default/secrets';
const [pki = '', url = ''] = process.argv.slice(2);
const read = (name: string): Buffer => readFileSync(join(pki, name));
const agent = new Agent({ keepAlive: true, ca: read('ca.crt'), cert: read('admin.crt'), key: read('admin.key') });

async function send(method: string, path: string, body?: unknown) {
  const reply = await sendTo(url, agent, { method, path, body, headers: undefined });
  assert.ok(reply.code < 300, `${method} ${path}: ${JSON.stringify(reply.body)}`);
  return reply.body;
}

process.stdin.resume();
await Promise.all(
  [...'abcd'].map(async (writer) => {
    for (let i = 0; !process.stdin.readableEnded; i++, await pause(100)) {
      const name = `${writer}-${i}`;
      const created = await send('POST', SECRETS, { metadata: { name } });
      await send('PUT', `${SECRETS}/${name}`, { ...created, data: { a: 'Yg==' } });
      assert.deepEqual((await send('GET', `${SECRETS}/${name}`)).data, { a: 'Yg==' });
      process.stdout.write(`${name}\n`);
    }
  }),
);
agent.destroy();
