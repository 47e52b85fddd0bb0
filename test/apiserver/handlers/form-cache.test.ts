import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { FormCache } from '../../../apiserver/handlers/form-cache.ts';
import { formFor } from '../../../apiserver/handlers/forms.ts';
import { HANDLER_LIMITS } from '../../../apiserver/handlers/limits.ts';
import { listReply } from '../../../apiserver/handlers/list-reply.ts';
import { type OutputForm, PLAIN_JSON } from '../../../apiserver/handlers/negotiation.ts';
import { entryOf } from '../../../apiserver/handlers/object-reply.ts';
import { PROTOBUF } from '../../../apiserver/handlers/protobuf.ts';
import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const configMaps = KINDS.find(({ plural }) => plural === 'configmaps') as ResourceDefinition;
const objects = Array.from({ length: 100 }, (_, i) =>
  entryOf({
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: `m${i}`, creationTimestamp: '1970-01-01T00:00:00Z' },
    data: { a: String(i).repeat(100 * i) },
  }),
);

function setUp(budgetBytes?: number) {
  const [clock, stopping] = [new ManualClock(0), new AbortController()];
  const services = { clock, formCache: new FormCache(clock, stopping.signal, budgetBytes) };
  const list = (form: Partial<OutputForm>, definition = configMaps) => {
    const output = { ...PLAIN_JSON, ...form };
    const layout = { ...output, pretty: false, schema: definition.schema, services };
    return listReply(formFor(definition, output, 'Metadata', services), {}, objects, layout);
  };
  return { ...services, stopping, list };
}

test('a list that exceeds the budget reuses the part that fits, until the cache expires or stops', async () => {
  const { clock, formCache, stopping } = setUp(305_000);
  const countEncoded = (): number => {
    let count = 0;
    for (const object of objects) formCache.bytes('form', object, () => Buffer.alloc(10_000, ++count));
    return count;
  };
  assert.deepEqual([countEncoded(), countEncoded(), countEncoded()], [100, 70, 70]);
  await clock.advance(HANDLER_LIMITS.formCacheLifetimeMs);
  assert.deepEqual([countEncoded(), countEncoded()], [100, 70]);
  stopping.abort();
  assert.deepEqual([countEncoded(), countEncoded()], [100, 100]);
});

test('a protobuf list has the same bytes with any budget, also if the cache expires while it is sent', async () => {
  const bodies = new Set<string>();
  for (const budgetBytes of [0, 100_000, undefined]) {
    const { clock, list } = setUp(budgetBytes);
    for (const delayMs of [0, 0, HANDLER_LIMITS.formCacheLifetimeMs]) {
      const reply = await list({ mediaType: PROTOBUF });
      assert.ok(reply.type === 'chunks');
      await clock.advance(delayMs);
      const body = Buffer.concat((await Readable.from(reply.chunks).toArray()).flat());
      assert.equal(body.length, reply.sizeBytes);
      bodies.add(body.toString('latin1'));
    }
  }
  assert.equal(bodies.size, 1);
});

test('cached table rows show the current age and the current columns', async () => {
  const { clock, list } = setUp();
  const cells = async (definition = configMaps): Promise<unknown> =>
    JSON.parse(String((await list({ as: 'Table' }, definition)).document)).rows[0].cells;
  assert.deepEqual(await cells(), ['m0', 1, '0s']);
  await clock.advance(7_000);
  assert.deepEqual(await cells(), ['m0', 1, '7s']);
  assert.deepEqual(await cells({ ...configMaps, columns: configMaps.columns.slice(1) }), [1, '7s']);
});
