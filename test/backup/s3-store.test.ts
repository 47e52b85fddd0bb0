import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { S3_LIMITS } from '../../backup/limits.ts';
import { s3Settings } from '../../backup/stores/s3-settings.ts';
import { S3Store } from '../../backup/stores/s3-store.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { eventually } from '../kit/wait.ts';
import { LimitClock } from './limit-clock.ts';

/** The S3 store with fixed keys. test/conformance/s3-deployed.test.ts has roles, proxies and host names. */

const folder = await temporaryFolder();
after(() => folder.remove());

const ENVIRONMENT = { HOME: folder.path, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hunter2' };
const { stallMs, idleMs, stepBytes } = S3_LIMITS;

type Respond = (response: ServerResponse, request: IncomingMessage) => void;
interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly body: Buffer;
}

/** Returns a store on a server that gives these responses in turn: faults that a real server shows too rarely. */
async function scripted(t: TestContext, responses: Respond[], query = '') {
  const seen: Exchange[] = [];
  const server = createServer(async (request, response) => {
    seen.push({ request, response, body: await buffer(request) });
    responses.shift()?.(response, request);
  });
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`s3://b?endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}${query}`);
  const clock = new LimitClock();
  const store = new S3Store(s3Settings(url, ENVIRONMENT), { clock, random: nodeRandom });
  t.after(() => {
    store.close();
    server.close();
    assert.deepEqual([responses.length, clock.timers], [0, 0]);
  });
  const arrival = (index: number): Promise<Exchange> =>
    eventually(`request ${index}`, () => seen[index], { timeoutMs: 60_000, everyMs: 5 });
  return { store, seen, clock, arrival };
}

const ok: Respond = (response) => response.end();
const silence: Respond = () => undefined;
const xml =
  (text: string): Respond =>
  (response) =>
    response.end(text);
const failure =
  (status: number, code: string): Respond =>
  (response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>hunter2</Message></Error>`);

test('S3 retries temporary failures, and reports others without their message', async (t) => {
  const { store } = await scripted(t, [
    failure(503, 'SlowDown'),
    (response) => response.destroy(),
    failure(200, 'InternalError'),
    (response) => response.end(),
    failure(403, 'SignatureDoesNotMatch'),
  ]);
  await store.put('a', [Buffer.from('x')]);
  await assert.rejects(store.put('a', []), /\/b\/a: S3 responded with 403 SignatureDoesNotMatch$/);
});

for (const [status, code] of [
  [501, 'NotImplemented'],
  [400, 'NotImplemented'],
  [400, 'InvalidArgument'],
  [400, 'UnsupportedHeader'],
  [400, ''],
] as const)
  test(`S3 gives up conditional writes after ${status} ${code}, but only if that helps`, async (t) => {
    const rejection = failure(status, code);
    const { store, seen } = await scripted(t, [rejection, rejection, rejection, ok, ok]);
    await assert.rejects(store.put('a', []), { status });
    for (const name of ['a', 'b']) await store.put(name, []);
    assert.deepEqual(
      seen.map(({ request }) => 'if-none-match' in request.headers),
      [true, false, true, false, false],
    );
  });

test('S3 resumes an interrupted download', async (t) => {
  const { store } = await scripted(t, [
    (response) => response.writeHead(200, { 'content-length': 6 }).write('abc', () => response.socket?.end()),
    (response, { headers: { range } }) =>
      response.writeHead(range === undefined ? 200 : 206).end('abcdef'.slice(Number(range?.slice(6, -1) ?? 0))),
  ]);
  assert.equal(String(await buffer(store.get('a'))), 'abcdef');
});

test('every upload has the checksum for Object Lock, and every new object the headers for encryption', async (t) => {
  const begun = xml('<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>');
  const { store, seen } = await scripted(t, [ok, begun, ok, ok, ok], '&sse-kms-key-id=alias/k');
  await store.put('small', [Buffer.from('a'), Buffer.from('b')]);
  await store.put('large', [Buffer.alloc(S3_LIMITS.partBytes + 1, 'xyz')]);
  assert.deepEqual(
    seen.map(({ request: { method, url, headers }, body }) => [
      `${method} ${url}`,
      headers['content-md5'] === createHash('md5').update(body).digest('base64'),
      headers['x-amz-server-side-encryption'],
      headers['x-amz-server-side-encryption-aws-kms-key-id'],
    ]),
    [
      ['PUT /b/small', true, 'aws:kms', 'alias/k'],
      ['POST /b/large?uploads=', false, 'aws:kms', 'alias/k'],
      ['PUT /b/large?partNumber=1&uploadId=u', true, undefined, undefined],
      ['PUT /b/large?partNumber=2&uploadId=u', true, undefined, undefined],
      ['POST /b/large?uploadId=u', false, undefined, undefined],
    ],
  );
});

const begun = xml('<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>');
const lost: Respond = (response) => response.destroy();
const listed = xml('<ListBucketResult><Contents><Key>large</Key><Size>1</Size></Contents></ListBucketResult>');
const unlisted = xml('<ListBucketResult></ListBucketResult>');
const always = (respond: Respond): Respond[] => Array.from({ length: S3_LIMITS.attempts }, () => respond);
const conflicts = always(failure(409, 'ConditionalRequestConflict'));

for (const [name, responses, error] of [
  ['outlasts an outage at a later part', [...always(lost), ok, ok], undefined],
  ['outlasts throttling', [...always(failure(503, 'SlowDown')), ok, ok], undefined],
  ['outlasts expired credentials', [ok, failure(400, 'ExpiredToken'), ok], undefined],
  ['counts if its object appears late', [ok, lost, failure(404, 'NoSuchUpload'), unlisted, listed], undefined],
  ['counts after a conflict if its object exists', [ok, ...conflicts, listed, ok], undefined],
  ['is aborted after another conflict', [ok, ...conflicts, unlisted, ok], /409/],
  ['is aborted if a part is denied', [failure(403, 'AccessDenied'), ok], /s3:PutObject/],
] as const)
  test(`an upload in parts ${name}`, async (t) => {
    const { store } = await scripted(t, [begun, ok, ...responses]);
    const put = store.put('large', [Buffer.alloc(S3_LIMITS.partBytes + 1)]);
    await (error === undefined ? put : assert.rejects(put, error));
  });

test("S3 moves to the bucket's region once per request, stays there, and ignores any location", async (t) => {
  const moved =
    (status: number, region: string): Respond =>
    (response) =>
      response.writeHead(status, { 'x-amz-bucket-region': region, location: '/elsewhere' }).end();
  const malformed: Respond = (response) =>
    response.writeHead(400).end('<Error><Code>AuthorizationHeaderMalformed</Code><Region>two</Region></Error>');
  const script = [moved(301, 'one'), ok, malformed, ok, moved(307, 'three'), moved(301, 'four'), moved(301, 'a.b/')];
  const { store, seen } = await scripted(t, script);
  await store.put('a', []);
  await store.put('a', []);
  for (let i = 0; i < 2; i++) await assert.rejects(store.put('a', []), /301 \(check AWS_REGION and the endpoint\)$/);
  assert.deepEqual(
    seen.map(({ request }) => `${request.url} ${request.headers.authorization?.split('/')[2]}`),
    ['us-east-1', 'one', 'one', 'two', 'two', 'three', 'three'].map((region) => `/b/a ${region}`),
  );
});

test('an object in cold storage is missing, and the store stays available', async (t) => {
  const { store } = await scripted(t, [failure(403, 'InvalidObjectState')]);
  await assert.rejects(buffer(store.get('a')), { code: 'MISSING', message: /^a is in cold storage; restore it/ });
});

test('if access to an object is denied, a listing decides whether it is missing', async (t) => {
  const denied = failure(403, 'AccessDenied');
  const having = (key: string): Respond =>
    xml(`<ListBucketResult><Contents><Key>${key}</Key><Size>1</Size></Contents></ListBucketResult>`);
  const rows: readonly [Respond[], string][] = [
    [[denied, having('ab')], 'MISSING'],
    [[denied, having('a'), denied, having('a')], 'UNAVAILABLE'],
    [[denied, denied, denied, denied], 'UNAVAILABLE'],
    [[denied, having('a'), xml('created meanwhile')], 'created meanwhile'],
  ];
  for (const [responses, expected] of rows) {
    const { store } = await scripted(t, responses);
    assert.equal(await buffer(store.get('a')).then(String, ({ code }) => code), expected);
  }
  const { store } = await scripted(t, [denied, having('ab'), denied, having('a')]);
  await store.remove('a');
  await assert.rejects(store.remove('a'), /403 AccessDenied/);
});

test('a denied request names its permission', async (t) => {
  const { store } = await scripted(t, new Array<Respond>(8).fill(failure(403, 'AccessDenied')));
  await assert.rejects(store.list(''), /AccessDenied \(it needs s3:ListBucket\)$/);
  await assert.rejects(store.put('a', []), /it needs s3:PutObject/);
  await assert.rejects(buffer(store.get('a')), /it needs s3:GetObject/);
  await assert.rejects(store.remove('a'), /it needs s3:DeleteObject/);
});

test('a listing is read as XML, and a truncated one is an error', async (t) => {
  const listing = `<?xml version="1.0"?>
    <ListBucketResult xmlns="n"><!-- <Contents> --><IsTruncated>false</IsTruncated>
      <Contents id="1"><Owner><Key>no</Key></Owner><Key>p/&lt;&#xFC;<![CDATA[&]]></Key><Size>3</Size></Contents>
      <Contents><Key>p/&#x1;</Key><Size>0</Size></Contents>
    </ListBucketResult>`;
  const { store } = await scripted(t, [xml(listing), xml(listing.slice(0, -30))]);
  assert.deepEqual(await store.list('p/'), [
    { name: 'p/<ü&', sizeBytes: 3 },
    { name: 'p/\ufffd', sizeBytes: 0 },
  ]);
  await assert.rejects(store.list('p/'), { code: 'UNAVAILABLE' });
});

const exists = failure(412, 'PreconditionFailed');

test('a stalled upload is repeated on a new connection, long before it would time out', async (t) => {
  const { store, seen, clock, arrival } = await scripted(t, [silence, ok, silence, silence, ok, exists, silence, ok]);
  const removals = Promise.all([store.remove('x'), store.remove('y')]);
  await arrival(1);
  seen[0]?.response.end();
  await removals; // Two connections are idle now.
  const put = store.put('a', []);
  for (const index of [2, 3]) {
    await arrival(index);
    clock.pass(stallMs);
  }
  await put;
  assert.equal(new Set(seen.slice(0, 5).map(({ request }) => request.socket)).size, 4);
  assert.equal(seen.length, 6, 'the object is written once more, in case an abandoned attempt removed it');
  const next = store.put('b', []);
  await arrival(6);
  clock.pass(stallMs);
  await next;
  assert.equal(seen.length, 8, 'which is needless on a server that keeps existing objects');
});

test('an upload on a slow link outlasts its repetitions, and the next one is given its time', async (t) => {
  const { store, seen, clock, arrival } = await scripted(t, []);
  const body = [Buffer.alloc(stepBytes)];
  const first = store.put('a', body);
  for (const [index, waitMs] of [stallMs, stallMs, 2 * stallMs, idleMs].entries()) {
    await arrival(index);
    clock.pass(waitMs);
  }
  seen[0]?.response.writeHead(200).end();
  const check = await arrival(4);
  exists(check.response, check.request);
  await first;

  const second = store.put('b', body);
  const { response } = await arrival(5);
  clock.pass(2 * idleMs);
  response.end();
  await second;
  assert.equal(seen.length, 6);
});

test('a server that never responds fails the request, and closing fails it at once', async (t) => {
  const { store, clock, arrival } = await scripted(t, []);
  const failed = assert.rejects(store.list('p/'), /the server did not respond in time$/);
  for (const [index, waitMs] of [stallMs, stallMs, 2 * stallMs, idleMs].entries()) {
    await arrival(index);
    clock.pass(waitMs);
  }
  await failed;
  const closed = assert.rejects(store.list('p/'), /the archive is closed/);
  await arrival(4);
  store.close();
  await closed;
});
