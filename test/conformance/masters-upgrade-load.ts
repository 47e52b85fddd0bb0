// Creates, updates and reads Secrets from several writers until standard input ends, and prints each name. It never
// retries: the first failed request ends it. Arguments: a directory with ca.crt, admin.crt and admin.key, and the URL.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Connections } from '../../kube-client/connections.ts';
import { WAIT } from '../kit/masters.ts';
import { IS_RELEASE_RUN, variants } from '../kit/variants.ts';

const SECRETS = '/api/v1/namespaces/default/secrets';
const WRITERS = variants(['a', 'b', 'c', 'd'], 2);
/** At the full rate, the load costs more CPU time than the upgrade. */
const PAUSE_MS = IS_RELEASE_RUN ? 100 : 1000;
const [pki = '', url = ''] = process.argv.slice(2);
const read = (name: string): string => readFileSync(join(pki, name), 'utf8');
const connections = new Connections({ ca: read('ca.crt'), cert: read('admin.crt'), key: read('admin.key') });

async function send(method: string, path: string, body?: unknown) {
  const { status, text } = await connections.send({ url: url + path, method, body, timeoutMs: WAIT.timeoutMs });
  assert.ok(status < 300, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

process.stdin.resume();
await Promise.all(
  WRITERS.map(async (writer) => {
    for (let i = 0; !process.stdin.readableEnded; i++, await pause(PAUSE_MS)) {
      const name = `${writer}-${i}`;
      const created = await send('POST', SECRETS, { metadata: { name } });
      await send('PUT', `${SECRETS}/${name}`, { ...created, data: { a: 'Yg==' } });
      assert.deepEqual((await send('GET', `${SECRETS}/${name}`)).data, { a: 'Yg==' });
      process.stdout.write(`${name}\n`);
    }
  }),
);
connections.close();
