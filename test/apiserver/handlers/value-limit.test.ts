import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import fc from 'fast-check';
import { podTemplates } from '../../../apiserver/api/core/pod-template.ts';
import { decodeBody, type MediaType } from '../../../apiserver/scheme/decode.ts';
import { encodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { SCHEME_LIMITS } from '../../../apiserver/scheme/limits.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { countJsonValues, countValues } from '../../../apiserver/scheme/value-count.ts';
import { writeYaml } from '../../../apiserver/scheme/yaml-write.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { PATCH_TYPES } from '../cases/case.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { type Answer, startWholeServer, type WholeServer } from '../kit/server.ts';

const { maxValues } = SCHEME_LIMITS;
const TEMPLATES = '/api/v1/namespaces/default/podtemplates';
const REFUSAL = [413, 'Request entity too large: limit is 100000 fields and list items'];

const kv = new MemoryKv();
let server: WholeServer;
before(async () => {
  server = await startWholeServer({ kv });
});
after(() => server.close());

const templateWith = (name: string, args: number) => ({
  kind: 'PodTemplate',
  apiVersion: 'v1',
  metadata: { name, namespace: 'default', finalizers: ['a.io/a', 'a.io/b'] },
  template: {
    metadata: {},
    spec: { containers: [{ name: 'a', image: 'a', resources: {}, args: Array<string>(args).fill('') }] },
  },
});
const patch = (type: keyof typeof PATCH_TYPES, name: string, body: unknown): Promise<Answer> =>
  server.send('PATCH', `${TEMPLATES}/${name}?fieldManager=test`, body, { 'content-type': PATCH_TYPES[type] });
const outcome = ({ code, body }: Answer): unknown[] => [code, body.message];

test('a text has as many values as its parsed form', () => {
  fc.assert(
    fc.property(fc.jsonValue(), fc.nat(2), (value, indent) => {
      assert.equal(countJsonValues(JSON.stringify(value, null, indent)), countValues(value as Json));
    }),
  );
});

test('every format counts values while it is decoded', () => {
  const object = templateWith('a', 100);
  const bodies: [MediaType, string | Uint8Array][] = [
    ['json', JSON.stringify(object)],
    ['yaml', JSON.stringify(object)],
    ['yaml', writeYaml(object) ?? ''],
    ['protobuf', encodeEnvelope(object, podTemplates.schema)],
  ];
  for (const [type, body] of bodies) {
    const decode = (limit: number) => finish(decodeBody(Buffer.from(body), type, podTemplates, limit));
    decode(countValues(object));
    assert.throws(() => decode(100), { code: 413 }, type);
  }
});

test('every write rejects a body with too many values', async () => {
  const large = JSON.stringify(templateWith('small', maxValues));
  assert.equal((await server.send('POST', TEMPLATES, templateWith('small', 1))).code, 201);
  const answers = [
    await server.send('POST', TEMPLATES, large),
    await server.send('PUT', `${TEMPLATES}/small`, large),
    await server.send('PUT', `${TEMPLATES}/absent`, large),
    await server.send('DELETE', `${TEMPLATES}/small`, large),
    ...(await Promise.all(
      (['json', 'merge', 'strategic', 'apply'] as const).map((type) => patch(type, 'small', large)),
    )),
  ];
  for (const answer of answers) assert.deepEqual(outcome(answer), REFUSAL);
});

test('a patch cannot grow an object beyond the limit', async () => {
  assert.equal((await server.send('POST', TEMPLATES, templateWith('half', maxValues / 2))).code, 201);
  const container = '/template/spec/containers/0';
  const copy = [{ op: 'copy', from: `${container}/args`, path: `${container}/command` }];
  assert.deepEqual(outcome(await patch('json', 'half', copy)), REFUSAL);
});

test('a larger stored object can be read, sent back, finalized and deleted, but cannot grow', async () => {
  const stored = templateWith('old', maxValues + 10);
  const value = Buffer.from(JSON.stringify({ ...stored, metadata: { ...stored.metadata, uid: 'u' } }));
  const call = { resource: { group: '', resource: 'podtemplates' } };
  await new ObjectStore(kv, { clock: nodeClock }).create('/registry/podtemplates/default/old', value, 0, call);
  const path = `${TEMPLATES}/old`;
  assert.deepEqual(outcome(await patch('merge', 'old', { metadata: { labels: { a: 'b' } } })), REFUSAL);
  assert.equal((await server.send('DELETE', path)).code, 200);
  const { body } = await server.send('GET', path);
  body.metadata.finalizers.pop();
  assert.equal((await server.send('PUT', path, body)).code, 200);
  assert.equal((await patch('merge', 'old', { metadata: { finalizers: null } })).code, 200);
  assert.equal((await server.send('GET', path)).code, 404);
});
