import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findProperty } from '../../../apiserver/scheme/json-bytes.ts';
import { decodeContinue, encodeContinue } from '../../../apiserver/store/continue.ts';
import { objectKey, parseObjectPath, resourcePrefix } from '../../../apiserver/store/keys.ts';
import { LeasePool } from '../../../apiserver/store/lease-pool.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import {
  encodeStored,
  labelsIn,
  metadataSpan,
  metadataWithoutManagers,
  replaceApiVersion,
  replaceResourceVersion,
  spliceResourceVersion,
} from '../../../apiserver/store/served-bytes.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

describe('continue tokens', () => {
  it('match those of kube-apiserver', () => {
    const token = encodeContinue({ start: 'ns/name\0', revision: 42 });
    assert.equal(Buffer.from(token, 'base64url').toString(), '{"v":"meta.k8s.io/v1","rv":42,"start":"ns/name\\u0000"}');
    assert.deepEqual(decodeContinue(token), { start: 'ns/name\0', revision: 42 });
    assert.deepEqual(decodeContinue(encodeContinue({ start: 'ä\0'.normalize(), revision: -1 })).revision, -1);
  });
  const token = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const bad: [what: string, token: string][] = [
    ['no base64', '***'],
    ['no JSON', Buffer.from('x').toString('base64url')],
    ['another version', token({ v: 'v2', rv: 1, start: 'a' })],
    ['no revision', token({ v: 'meta.k8s.io/v1', start: 'a' })],
    ['no start', token({ v: 'meta.k8s.io/v1', rv: 1, start: '' })],
    ['a way out', token({ v: 'meta.k8s.io/v1', rv: 1, start: '../secrets/a' })],
    ['a way out in the middle', token({ v: 'meta.k8s.io/v1', rv: 1, start: 'a/../../secrets' })],
    ['too long', token({ v: 'meta.k8s.io/v1', rv: 1, start: 'a'.repeat(5000) })],
  ];
  for (const [what, text] of bad) it(`reject ${what}`, () => assert.throws(() => decodeContinue(text), { code: 400 }));
});

describe('keys', () => {
  const maps = { storagePath: 'configmaps', scope: 'Namespaced' } as const;
  const roles = { storagePath: 'clusterroles', scope: 'Cluster' } as const;
  it('are stored under prefix, resource and namespace', () => {
    assert.equal(objectKey('/registry', maps, 'default', 'a'), '/registry/configmaps/default/a');
    assert.equal(objectKey('/registry', roles, '', 'system:node'), '/registry/clusterroles/system:node');
    assert.equal(resourcePrefix('/registry', maps, 'ns'), '/registry/configmaps/ns/');
  });
  it('are read back, beyond ASCII too', () => {
    assert.deepEqual(parseObjectPath(maps, 'ns/name'), { namespace: 'ns', name: 'name' });
    const key = objectKey('/r', roles, '', 'größe');
    assert.deepEqual(parseObjectPath(roles, key.slice('/r/clusterroles/'.length)), { namespace: '', name: 'größe' });
  });
});

describe('bytes of objects', () => {
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'x', labels: { a: '1', 'b"': 'ü"\\' }, resourceVersion: '3' },
    data: { metadata: '"metadata":{' },
  };
  const stored = encodeStored(object);
  it('are stored without a version and served with one', () => {
    assert.ok(!stored.includes('resourceVersion'));
    const served = spliceResourceVersion(stored, 77);
    const expected = structuredClone(object);
    expected.metadata.resourceVersion = '77';
    assert.deepEqual(JSON.parse(served.toString()), expected);
    assert.equal(JSON.parse(replaceResourceVersion(served, 123456).toString()).metadata.resourceVersion, '123456');
    assert.equal(JSON.parse(replaceApiVersion(served, 'apps/v2').toString()).apiVersion, 'apps/v2');
  });
  it('take a version even with empty metadata', () => {
    const served = spliceResourceVersion(encodeStored({ apiVersion: 'v1', kind: 'X', metadata: {} }), 5);
    assert.deepEqual(JSON.parse(served.toString()).metadata, { resourceVersion: '5' });
  });
  it('give metadata and labels without being decoded', () => {
    const served = spliceResourceVersion(stored, 77);
    const { start, end } = metadataSpan(served);
    assert.equal(JSON.parse(served.subarray(start, end).toString()).name, 'x');
    assert.deepEqual({ ...labelsIn(served) }, object.metadata.labels);
    assert.deepEqual({ ...labelsIn(encodeStored({ apiVersion: 'v1', kind: 'X', metadata: { name: 'a' } })) }, {});
  });
  it('give metadata without managedFields, wherever those are', () => {
    const [name, uid, managedFields] = ['a}', 'u', [{ manager: '"]}' }]];
    for (const metadata of [
      { name, uid },
      { managedFields, name, uid },
      { name, managedFields, uid },
      { name, uid, managedFields },
    ]) {
      const served = spliceResourceVersion(encodeStored({ apiVersion: 'v1', kind: 'X', metadata, spec: {} }), 5);
      assert.deepEqual(JSON.parse(metadataWithoutManagers(served)), { resourceVersion: '5', name, uid });
    }
  });
  it('let properties be found among nested and quoted values', () => {
    const bytes = Buffer.from('{"a":"x\\\\\\"}","b":[{"c":1},"]"],"d":-1.5,"e":{}}');
    const text = (name: string) => {
      const span = findProperty(bytes, 0, name);
      return span === undefined ? undefined : bytes.subarray(span.start, span.end).toString();
    };
    assert.deepEqual(['a', 'b', 'c', 'd', 'e'].map(text), ['"x\\\\\\"}"', '[{"c":1},"]"]', undefined, '-1.5', '{}']);
  });
});

describe('leases', () => {
  it('are shared by objects that are created close together', async () => {
    const clock = new ManualClock(0);
    const pool = new LeasePool(new MemoryKv(), clock);
    const first = await pool.leaseFor(3600);
    assert.equal(await pool.leaseFor(3600), first);
    assert.notEqual(await pool.leaseFor(60), first);
    await clock.advance(61_000);
    assert.notEqual(await pool.leaseFor(3600), first);
  });
  it('are not shared for longer when the wall clock is set back', async () => {
    const clock = new ManualClock(0);
    const pool = new LeasePool(new MemoryKv(), clock);
    const first = await pool.leaseFor(15);
    clock.wallSetMs = -3_600_000;
    await clock.advance(20_000);
    assert.notEqual(await pool.leaseFor(15), first);
  });
  it('are replaced when the store does not have them any more', async () => {
    const [kv, clock] = [new MemoryKv(), new ManualClock(0)];
    const store = new ObjectStore(kv, { clock });
    const call = { resource: { group: '', resource: 'events' } };
    assert.ok((await store.create('/registry/a', Buffer.from('1'), 3600, call)).done);
    const lease = kv.leaseOf('/registry/a');
    await kv.leaseRevoke({ ID: lease });
    assert.ok((await store.create('/registry/b', Buffer.from('2'), 3600, call)).done);
    assert.notEqual(kv.leaseOf('/registry/b'), lease);
  });
});
