import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { FileStore } from '../../backup/stores/file-store.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { type Environment, s3Settings } from '../../backup/stores/s3-settings.ts';
import { S3Store } from '../../backup/stores/s3-store.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { checkStore } from './store-suite.ts';

const folder = await temporaryFolder();
after(() => folder.remove());

const ENVIRONMENT = { HOME: folder.path, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hunter2' };

test('the memory store keeps the contract', () => checkStore(new MemoryStore()));
test('the file store keeps the contract', () => checkStore(new FileStore(join(folder.path, 'new', 'archive'))));

test('S3 addresses come from the URL and the variables', () => {
  const cases: readonly (readonly [string, Environment, string])[] = [
    ['s3://b', {}, 'https://b.s3.us-east-1.amazonaws.com/'],
    ['s3://b.c//x/y%20z/', { AWS_DEFAULT_REGION: 'eu-west-1' }, 'https://s3.eu-west-1.amazonaws.com/b.c/x/y z/'],
    ['s3://b/x', { AWS_ENDPOINT_URL: 'http://a:1', AWS_ENDPOINT_URL_S3: 'http://s3:2/' }, 'http://s3:2/b/x/'],
    ['s3://b/x?endpoint=https://own:3', { AWS_ENDPOINT_URL: 'http://a:1' }, 'https://own:3/b/x/'],
  ];
  for (const [url, environment, address] of cases) {
    const { bucketUrl, prefix } = s3Settings(new URL(url), { ...ENVIRONMENT, ...environment });
    assert.equal(bucketUrl + prefix, address);
  }
});

test('S3 profiles are read from files in common text encodings, and again after a rotation', async () => {
  const home = join(folder.path, 'home');
  const environment = { HOME: home, AWS_PROFILE: 'prod' };
  assert.throws(() => s3Settings(new URL('s3://b'), environment), /no S3 credentials.*profile "prod"/);
  await mkdir(join(home, '.aws'), { recursive: true });
  const save = (secret: string): Promise<void> =>
    writeFile(
      join(home, '.aws', 'credentials'),
      `\ufeff[prod]\r\nAWS_ACCESS_KEY_ID=id\r\naws_secret_access_key = "${secret}" # rotated daily\r\n\r\n[default]\r\naws_access_key_id=no`,
    );
  await save('one/+=');
  await writeFile(join(home, '.aws', 'config'), '[default]\nregion=no\n[profile prod]\n# x\nregion = eu-north-1\n');
  const { region, credentials } = s3Settings(new URL('s3://b'), environment);
  assert.deepEqual([region, credentials()], ['eu-north-1', { accessKeyId: 'id', secretAccessKey: 'one/+=' }]);
  await save('two');
  assert.equal(credentials().secretAccessKey, 'two');
  const named = { ...environment, AWS_SHARED_CREDENTIALS_FILE: '~/.aws/credentials' };
  assert.equal(s3Settings(new URL('s3://b'), named).credentials().secretAccessKey, 'two');
  assert.throws(() => s3Settings(new URL('s3://b'), { ...environment, AWS_ACCESS_KEY_ID: 'other' }), /incomplete/);
});

type Respond = (response: ServerResponse, request: IncomingMessage) => void;

/** Returns a store on a server that gives these responses in turn: faults that a real server shows too rarely. */
async function scripted(t: TestContext, responses: Respond[]): Promise<S3Store> {
  const server = createServer((request, response) => {
    request.resume().on('end', () => responses.shift()?.(response, request));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`s3://b?endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const store = new S3Store(s3Settings(url, ENVIRONMENT), { clock: nodeClock, random: nodeRandom });
  t.after(() => {
    store.close();
    server.close();
    assert.equal(responses.length, 0);
  });
  return store;
}

const failure =
  (status: number, code: string): Respond =>
  (response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>hunter2</Message></Error>`);

test('S3 retries temporary failures, and reports others without their message', async (t) => {
  const store = await scripted(t, [
    failure(503, 'SlowDown'),
    (response) => response.destroy(),
    failure(200, 'InternalError'),
    (response) => response.end(),
    failure(403, 'SignatureDoesNotMatch'),
  ]);
  await store.put('a', [Buffer.from('x')]);
  await assert.rejects(store.put('a', []), /\/b\/a: S3 responded with 403 SignatureDoesNotMatch$/);
});

test('S3 works without conditional writes where they are not implemented', async (t) => {
  const conditions: unknown[] = [];
  const store = await scripted(t, [
    failure(501, 'NotImplemented'),
    (response, { headers }) => {
      conditions.push(headers['if-none-match']);
      response.end();
    },
  ]);
  await store.put('a', []);
  assert.deepEqual(conditions, [undefined]);
});

test('S3 resumes an interrupted download', async (t) => {
  const store = await scripted(t, [
    (response) => response.writeHead(200, { 'content-length': 6 }).write('abc', () => response.socket?.end()),
    (response, { headers: { range } }) =>
      response.writeHead(range === undefined ? 200 : 206).end('abcdef'.slice(Number(range?.slice(6, -1) ?? 0))),
  ]);
  assert.equal(String(await buffer(store.get('a'))), 'abcdef');
});
