// Creates ConfigMaps through the API servers in turn, and prints the name of each that was acknowledged.
// Arguments: a directory with ca.crt, admin.crt and admin.key, a prefix for the names, then the URLs.
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { IS_RELEASE_RUN } from '../kit/variants.ts';

const PAUSE_MS = IS_RELEASE_RUN ? 300 : 1000;

const [pki = '', prefix = '', ...urls] = process.argv.slice(2);
const read = (name: string): Buffer => readFileSync(join(pki, name));
const agent = new Agent({ keepAlive: true, ca: read('ca.crt'), cert: read('admin.crt'), key: read('admin.key') });
process.stdin.on('end', () => process.exit()).resume();

function create(url: string, name: string): Promise<boolean> {
  const options = {
    agent,
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    signal: AbortSignal.timeout(10_000),
  };
  return new Promise((resolve) => {
    request(`${url}/api/v1/namespaces/default/configmaps`, options, (response) => {
      response.on('error', () => undefined).resume();
      resolve(response.statusCode === 201);
    })
      .on('error', () => resolve(false))
      .end(JSON.stringify({ metadata: { name } }));
  });
}

await Promise.all(
  urls.map(async (url, writer) => {
    for (let i = 0; ; i++, await pause(PAUSE_MS)) {
      const name = `${prefix}-${writer}-${i}`;
      if (await create(url, name)) process.stdout.write(`${name}\n`);
    }
  }),
);
