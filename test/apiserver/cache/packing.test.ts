import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { it } from 'node:test';
import fc from 'fast-check';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { CachedState } from '../../../apiserver/cache/cached-state.ts';
import { applyDelta, DeltaEncoder, MAX_DELTA_BYTES } from '../../../apiserver/cache/delta.ts';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import { FormCache } from '../../../apiserver/handlers/form-cache.ts';
import { formFor } from '../../../apiserver/handlers/forms.ts';
import { listReply } from '../../../apiserver/handlers/list-reply.ts';
import { markPartial } from '../../../apiserver/store/served-bytes.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const restored = (model: Buffer, bytes: Buffer): Buffer =>
  applyDelta(model, new DeltaEncoder(model).encode(bytes), bytes.length);

it('a delta restores any mixture of new bytes and parts of its model', () => {
  const parts = fc.array(fc.oneof(fc.uint8Array(), fc.tuple(fc.nat(300), fc.nat(300))));
  fc.assert(
    fc.property(fc.array(fc.jsonValue({ stringUnit: 'grapheme' })), parts, (value, pieces) => {
      const model = Buffer.from(JSON.stringify(value)).subarray(0, MAX_DELTA_BYTES);
      const bytes = Buffer.concat(
        pieces.map((one) => (one instanceof Uint8Array ? one : model.subarray(one[0], one[0] + one[1]))),
      );
      assert.deepEqual(restored(model, bytes), bytes);
    }),
    { numRuns: 1_000 },
  );
});

it('a delta restores documents of the smallest and largest size', () => {
  const largest = ['"', 'x', '"0123456789abcdef', '"0123456789abcde_'].map((text) =>
    Buffer.alloc(MAX_DELTA_BYTES, text),
  );
  const all = [Buffer.alloc(0), ...largest];
  for (const model of all) for (const bytes of all) assert.ok(restored(model, bytes).equals(bytes));
});

const newData = (): object => Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [`größe-${i}`, randomUUID()]));
const DATA = newData();

function served(name: string, data = DATA): Buffer {
  const metadata = { resourceVersion: '1', name, uid: randomUUID(), labels: { name } };
  return Buffer.from(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata, data }));
}

function newCache() {
  const limits = { ...CACHE_LIMITS, wholeBytes: 1024 * 1024 };
  const state = new CachedState(new ManualClock(0), limits);
  const put = (name: string, bytes: Buffer, namespace = 'default'): Entry => {
    const entry = new Entry({ namespace, name }, 1, bytes);
    state.apply({ place: entry, entry, revision: 1 });
    return entry;
  };
  const filler = served('filler');
  /** Writes as many bytes as stay whole. */
  const fill = (nameOf = (i: number): string => `filler-${i}`): void => {
    for (let i = 0; i < limits.wholeBytes / filler.length; i++) put(nameOf(i), filler);
  };
  return { put, fill };
}

it('only a large cache packs, and only objects that resemble a sibling in their namespace', () => {
  const { put, fill } = newCache();
  const entries = [
    put('web-a', served('web-a')),
    put('web-b', served('web-b')),
    put('web-c', served('web-c'), 'other'),
    put('web-d', served('web-d', newData())),
  ];
  const packed = (): readonly string[] => entries.filter(({ isPacked }) => isPacked).map(({ name }) => name);
  fill(() => 'rewritten');
  assert.deepEqual(packed(), []);
  fill();
  assert.deepEqual(packed(), ['web-b']);
});

it('a packed object outlives its model, and is still known to lack stored fields', () => {
  const { put, fill } = newCache();
  const bytes = served('web-b');
  markPartial(bytes);
  put('web-a', served('web-a'));
  const entry = put('web-b', bytes);
  fill();
  put('web-a', served('web-a', newData()));
  assert.deepEqual([entry.isPacked, entry.isComplete, entry.labels], [true, false, { name: 'web-b' }]);
  assert.ok(entry.bytes.equals(bytes));
});

it('packing changes neither the bytes of a list nor its announced size', async () => {
  const { put, fill } = newCache();
  const entries = Array.from({ length: 40 }, (_, i) => put(`web-${i}`, served(`web-${i}`)));
  const [configMaps, clock] = [KINDS.find(({ plural }) => plural === 'configmaps'), new ManualClock(0)];
  assert.ok(configMaps !== undefined);
  const services = { clock, formCache: new FormCache(clock, new AbortController().signal) };
  const list = async (builtIn: boolean): Promise<Buffer> => {
    const output = { mediaType: 'application/json', as: undefined, metaVersion: 'v1' } as const;
    const form = formFor({ ...configMaps, builtIn }, output, 'None', services);
    const reply = await listReply(form, {}, entries, { ...output, pretty: false, schema: configMaps.schema, services });
    assert.ok(reply.type === 'chunks');
    const body = Buffer.concat((await Readable.from(reply.chunks).toArray()).flat());
    assert.equal(reply.sizeBytes, body.length);
    return body;
  };
  const before = Buffer.concat([await list(true), await list(false)]);
  fill();
  assert.equal(entries.filter(({ isPacked }) => isPacked).length, 39);
  assert.ok(Buffer.concat([await list(true), await list(false)]).equals(before));
});
