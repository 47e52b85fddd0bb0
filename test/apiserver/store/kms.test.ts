import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { withKeys } from '../../../apiserver/scheme/pending-key.ts';
import { encryptionOf } from '../../../apiserver/store/encryption/encryption.ts';
import { KmsProvider, nodeKms } from '../../../apiserver/store/encryption/kms.ts';
import { KMS_LIMITS } from '../../../apiserver/store/encryption/limits.ts';
import { EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import { findWorse, surveyObjects, valuesIn } from '../../../server/master/settings/encryption/survey.ts';
import { findHarm } from '../../../server/master/settings/harm.ts';
import { NO_KEYS } from '../../../server/master/state/settings/values.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { eventually } from '../../kit/wait.ts';
import { startApi } from '../kit/api.ts';
import { KmsPlugin } from '../kit/kms-plugin.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const KEY = '/registry/secrets/default/a';
const WORD = Buffer.from('keel');
const configOf = (...providers: readonly string[]): string =>
  `{ kind: EncryptionConfiguration, apiVersion: apiserver.config.k8s.io/v1, resources: [{ resources: [secrets, configmaps], providers: [${providers}] }] }`;
const write = (provider: KmsProvider) => withKeys(() => provider.toStorage(WORD, KEY));
const read = (provider: KmsProvider, stored: Buffer, key = KEY) => withKeys(() => provider.fromStorage(stored, key));

async function setUp(t: TestContext) {
  const folder = await temporaryFolder();
  const socket = join(folder.path, 'kms');
  const plugin = new KmsPlugin(socket);
  t.after(() => plugin.stop());
  t.after(() => folder.remove());
  await plugin.start();
  const time = { nowMs: 0 };
  const open = (timeoutMs = 30_000, other?: KmsProvider) => {
    const findSeed = other && (async (id: string) => other.knownSeed(id));
    return new KmsProvider(
      { name: 'vault', socket, timeoutMs },
      { ...nodeKms, findSeed, clock: { nowMs: () => time.nowMs } },
    );
  };
  return { plugin, time, open };
}

test('the plugin is called once per seed, and a value opens only under its own key', async (t) => {
  const { plugin, open } = await setUp(t);
  const [writer, reader] = [open(), open()];
  const stored = await Promise.all([write(writer), write(writer)]);
  assert.deepEqual(plugin.calls.splice(0), ['Status', 'Encrypt', 'Decrypt']);
  for (const { value } of await Promise.all(stored.map((one) => read(reader, one)))) assert.deepEqual(value, WORD);
  await assert.rejects(read(reader, stored[0], `${KEY}2`), /message authentication failed/);
  await assert.rejects(read(reader, stored[0].subarray(0, 9)), /envelope is malformed/);
  await assert.rejects(read(reader, Buffer.alloc(0)), /envelope is invalid/);
  assert.deepEqual(plugin.calls, ['Decrypt']);
});

test('a new key id makes earlier values stale', async (t) => {
  const { plugin, time, open } = await setUp(t);
  const provider = open();
  const old = await write(provider);
  assert.equal((await read(provider, old)).isStale, false);
  plugin.keyId = 'second';
  time.nowMs += KMS_LIMITS.statusMs;
  assert.equal(await provider.check(), undefined);
  assert.deepEqual(await read(provider, old), { value: WORD, isStale: true });
  assert.deepEqual(await read(provider, await write(provider)), { value: WORD, isStale: false });
});

test('during an outage, known seeds keep reading, and write for three minutes', async (t) => {
  const { plugin, time, open } = await setUp(t);
  const provider = open();
  const [own, foreign] = [await write(provider), await write(open())];
  plugin.stop();
  time.nowMs = 179_000;
  assert.match((await provider.check()) ?? '', /^KMS plugin vault is not healthy: 14 UNAVAILABLE/);
  await write(provider);
  time.nowMs = 181_000;
  await assert.rejects(write(provider), /is not healthy/);
  await assert.rejects(read(provider, foreign), /did not decrypt the key/);
  assert.deepEqual((await read(provider, own)).value, WORD);
  await plugin.start();
  time.nowMs += KMS_LIMITS.failureMs;
  for (const stored of [foreign, await write(provider)]) assert.deepEqual((await read(provider, stored)).value, WORD);
});

test('during an outage, a process reads exactly the values that another one can', async (t) => {
  const { plugin, open } = await setUp(t);
  const first = open();
  const second = open(undefined, first);
  const [own, seen, unseen] = [await write(first), await write(open()), await write(open())];
  await read(first, seen);
  plugin.stop();
  for (const provider of [first, second]) {
    await assert.rejects(read(provider, unseen), /did not decrypt the key/);
    for (const stored of [own, seen]) assert.deepEqual((await read(provider, stored)).value, WORD);
  }
});

test('a plugin that reports an error keeps the seed in use for as long as it names its key', async (t) => {
  const { plugin, time, open } = await setUp(t);
  const provider = open();
  await write(provider);
  plugin.faults = { Status: { healthz: 'down' }, Encrypt: { keyId: 'none' } };
  time.nowMs += 2 * KMS_LIMITS.writeMs;
  await write(provider);
  assert.match((await provider.check()) ?? '', /its status is "down"/);
  plugin.faults = { ...plugin.faults, Status: { healthz: 'down', keyId: 'next' } };
  time.nowMs += KMS_LIMITS.writeMs;
  await assert.rejects(write(provider), /its status is "down"/);
});

test('nothing is written through a plugin that misbehaves', async (t) => {
  const { plugin, open } = await setUp(t);
  const rows: readonly [KmsPlugin['faults'], RegExp][] = [
    [{ Status: { version: 'v1' } }, /API version is "v1"/],
    [{ Status: { healthz: 'sealed' }, Encrypt: { keyId: 'other' } }, /status is "sealed"/],
    [{ Status: 'hang' }, /DEADLINE_EXCEEDED/],
    [{ Encrypt: { keyId: 'other' } }, /different key ids/],
    [{ Encrypt: { ciphertext: Buffer.alloc(1025) } }, /Encrypt returned an invalid/],
    [{ Encrypt: { annotations: { plain: WORD } } }, /Encrypt returned an invalid/],
    [{ Decrypt: { plaintext: Buffer.alloc(32) } }, /does not reverse/],
    [{ Decrypt: { plaintext: WORD } }, /returned 4 bytes/],
  ];
  for (const [faults, message] of rows) {
    plugin.faults = faults;
    await assert.rejects(write(open(faults.Status === 'hang' ? 20 : undefined)), message);
  }
});

test("a server lists nothing without the plugin, and then follows other servers' seeds", async (t) => {
  const { plugin, time, open } = await setUp(t);
  const kv = new MemoryKv();
  const start = async () => {
    const api = await startApi(kv, { transformerOf: encryptionOf(configOf(plugin.provider), () => open()) });
    t.after(() => api.close());
    return api;
  };
  const path = '/api/v1/namespaces/default/configmaps';
  const map = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });
  await (await start()).call('POST', path, map('a'));
  plugin.stop();
  const api = await start();
  assert.equal((await api.call('GET', path)).status, 429);
  assert.match((await api.call('POST', path, map('b'))).json.message, /^Internal error occurred: KMS plugin vault/);
  await plugin.start();
  time.nowMs += KMS_LIMITS.failureMs;
  await eventually('the list is served', async () => (await api.call('GET', path)).json.items, { timeoutMs: 30_000 });
  const watch = await api.watch(`${path}?watch=true`);
  await (await start()).call('POST', path, map('c'));
  for (const name of ['a', 'c']) assert.equal((await watch.next()).object.metadata.name, name);
  watch.close();
});

test("the masters' settings keep a provider that values need, also while its plugin is down", async (t) => {
  const { plugin, open } = await setUp(t);
  const settingsOf = (...providers: readonly string[]) => ({
    values: { 'encryption-provider-config': [{ content: configOf(...providers) }] },
    keys: NO_KEYS,
  });
  const [none, kms] = ['{ identity: {} }', plugin.provider];
  const [plain, reading, writing] = [settingsOf(none), settingsOf(none, kms), settingsOf(kms, none)];
  assert.match(findHarm(plain, writing.values)?.effect ?? '', /first add that key in second place/);
  assert.match(findHarm(writing, plain.values)?.effect ?? '', /would be unreadable/);
  assert.equal(findHarm(reading, writing.values), undefined);
  const kv = new MemoryKv();
  const value = Buffer.concat([Buffer.from('k8s:enc:kms:v2:vault:'), await write(open())]);
  await kv.put({ ...EMPTY_PUT_REQUEST, key: KEY, value });
  plugin.stop();
  const source = { under: valuesIn([kv]), host: nodeKms };
  const countWorse = async (next: typeof plain) =>
    (await findWorse(await surveyObjects(next, source), reading, source)).length;
  assert.deepEqual([await countWorse(plain), await countWorse(writing)], [1, 0]);
  assert.equal(findHarm(writing, plain.values, { lost: ['vault'] }), undefined);
});
