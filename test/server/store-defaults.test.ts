import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import { Settings } from '../../config/settings.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { readerOf } from '../../server/master/recovery/point.ts';
import { withRecordedRelease } from '../../server/master/settings/convert.ts';
import { SETTINGS_RECORD } from '../../server/master/state/settings/record.ts';
import { releaseIn } from '../../server/master/state/settings/release.ts';
import { commit, put } from '../../server/master/state/store.ts';
import { withStoreDefaults } from '../../server/store-defaults.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

type Rows = Readonly<Record<string, string>>;

const RECORD = '/keelson/registry/defaults';
const OBJECT = { '/registry/namespaces/default': '{}' };
const OF_KUBERNETES = { '/registry/namespaces/default': 'k8s\0', '/registry/leases/kube-system/apiserver-a': 'k8s\0' };
const logger = { info: () => undefined, warn: () => undefined };

async function write(kv: KvClient, rows: Rows): Promise<KvClient> {
  for (const [key, value] of Object.entries(rows)) await commit(kv, [put(key, value)]);
  return kv;
}

/** Returns the release with which `keelson apiserver` starts, and whether it allows privileged containers. */
async function start(kv: KvClient, flags: Rows = {}, signal = AbortSignal.timeout(60_000)): Promise<string> {
  const settings = await withStoreDefaults(Settings.of('apiserver', flags), kv, { clock: nodeClock, logger, signal });
  return `${settings.get('emulated-version')} ${settings.get('allow-privileged')}`;
}

/** Returns a client that calls `before` ahead of each write. */
function beforeWrites(kv: KvClient, before: () => unknown): KvClient {
  const txn: KvClient['txn'] = async (request, call) => {
    if (request.compare.length > 0) await before();
    return kv.txn(request, call);
  };
  return { txn } as KvClient;
}

const failing = (kv: KvClient, code: StoreErrorCode): KvClient =>
  beforeWrites(kv, () => Promise.reject(new StoreError(code)));

for (const [name, rows, expected] of [
  ['a new store', {}, '1.37 false'],
  ['a store with objects under another prefix', { '/registry2/namespaces/default': '{}' }, '1.37 false'],
  ['a store with objects and no record', OBJECT, '1.36 true'],
  ['a store of kube-apiserver', OF_KUBERNETES, '1.36 false'],
  [
    'such a store that 0.7.0 has served',
    { ...OF_KUBERNETES, '/registry/leases/kube-system/apiserver-b': '{}' },
    '1.36 true',
  ],
  ['a store with only its record, as after a crash', { [RECORD]: '{"release":"1.35"}' }, '1.35 false'],
  ['the store of masters that name no release', { ...OBJECT, [SETTINGS_RECORD.key]: '{}' }, '1.36 true'],
  [
    'a store that masters have taken over',
    { [RECORD]: '{"release":"1.35"}', [SETTINGS_RECORD.key]: '{"release":{"current":"1.37","next":"1.38"}}' },
    '1.38 true',
  ],
] as const)
  test(`${name} gets ${expected}, at every start`, async () => {
    const kv = await write(new MemoryKv(), rows);
    assert.equal(await start(kv), expected);
    assert.equal(await start(await write(kv, OBJECT)), expected);
  });

test('the release of a flag stays, and does not make an old store a new one', async () => {
  const kv = await write(new MemoryKv(), OBJECT);
  assert.equal(await start(kv, { 'emulated-version': '1.38', 'allow-privileged': 'false' }), '1.38 false');
  assert.equal(await start(kv), '1.38 true');
});

test('a server that finds the store empty follows one that writes first', async () => {
  for (const [other, expected] of [
    [(kv: KvClient) => start(kv, { 'emulated-version': '1.35' }), '1.35 false'],
    // The previous release writes objects without a record.
    [(kv: KvClient) => write(kv, OBJECT), '1.36 true'],
  ] as const) {
    const kv = new MemoryKv();
    assert.equal(await start(beforeWrites(kv, () => other(kv))), expected);
    assert.equal(await start(kv), expected);
  }
});

test('gates are checked against the release of the store, before anything is written', async () => {
  const flags = { 'feature-gates': 'SidecarContainers=true' };
  const kv = new MemoryKv();
  await assert.rejects(start(kv, flags), /1\.37 does not have this gate/);
  assert.equal(await start(await write(kv, OBJECT), flags), '1.36 true');
});

test('a record that is damaged or of a later Keelson stops the start, unless a flag replaces it', async () => {
  for (const record of ['{"release":"1.99"}', '{"rel', 'null']) {
    const kv = await write(new MemoryKv(), { [RECORD]: record });
    await assert.rejects(start(kv), /the store records the Kubernetes release .* --emulated-version$/);
    await start(kv, { 'emulated-version': '1.35' });
    assert.equal(await start(kv), '1.35 false');
  }
});

test('a store that rejects the record is still served', async () => {
  assert.equal(await start(failing(new MemoryKv(), 'AUTH_PERMISSION_DENIED')), '1.36 true');
  const full = failing(await write(new MemoryKv(), OBJECT), 'NO_SPACE');
  assert.equal(await start(full, { 'emulated-version': '1.38' }), '1.38 true');
});

test('a new store without a quorum is awaited, until the start is interrupted', async () => {
  let attempts = 0;
  const electing = beforeWrites(new MemoryKv(), () => ++attempts === 1 && Promise.reject(new StoreError('NO_LEADER')));
  assert.deepEqual([await start(electing), attempts], ['1.37 false', 2]);
  const interrupted = AbortSignal.abort(new Error('interrupted'));
  await assert.rejects(start(failing(new MemoryKv(), 'NO_LEADER'), {}, interrupted), /interrupted/);
});

test('masters that restore a store of other servers keep its release', async () => {
  const restored = async (kv: KvClient) => releaseIn(await withRecordedRelease({}, readerOf(kv)));
  const kv = new MemoryKv();
  await start(kv);
  assert.deepEqual([await restored(kv), await restored(await write(new MemoryKv(), OBJECT))], ['1.37', '1.36']);
});
