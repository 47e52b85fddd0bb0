import assert from 'node:assert/strict';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { withKeys } from '../../apiserver/scheme/pending-key.ts';
import type { KmsIo } from '../../apiserver/store/encryption/kms.ts';
import type { Fault } from '../../apiserver/store/unreadable.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { nodeHost } from '../../server/host/node.ts';
import {
  deleteObjects,
  findLosses,
  namesOf,
  withoutKms,
  withReplacement,
} from '../../server/master/settings/encryption/losses.ts';
import { findKeyObstacle, giveUpAtRestore } from '../../server/master/settings/encryption/restored.ts';
import { findOmitted, findWorse, surveyObjects, valuesIn } from '../../server/master/settings/encryption/survey.ts';
import { type Encrypting, kmsOn, transformersOf } from '../../server/master/settings/stored-secrets.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { NO_KEYS } from '../../server/master/state/settings/values.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

const KMS = { kms: { apiVersion: 'v2', name: 'vault', endpoint: 'unix:///kms' } };
const PLAIN = { identity: {} };
const aes = (name: string, secret = name) => ({ aesgcm: { keys: [{ name, secret: btoa(secret.padEnd(32)) }] } });

function settingsOf(...providers: readonly object[]): Encrypting {
  const resources = [{ resources: ['configmaps'], providers }];
  const content = JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources,
  });
  return { values: { 'encryption-provider-config': [{ content }] }, keys: NO_KEYS };
}

/** Returns a machine whose plugin always reports that it is healthy, and fails with `code` for other keys than these. */
const machineWith = (keyIds: readonly string[], code = status.UNKNOWN): KmsIo => ({
  clock: { nowMs: () => 0 },
  callKms: async (_, method, request) => {
    const { keyId = keyIds[0] ?? 'none', plaintext, ciphertext } = request as Record<string, never>;
    if (method !== 'Status' && !keyIds.includes(keyId)) throw Object.assign(new Error('failed'), { code });
    return {
      version: 'v2',
      healthz: 'ok',
      keyId,
      ciphertext: plaintext,
      plaintext: ciphertext,
      annotations: {},
    } as never;
  },
});

interface Writing {
  readonly settings: Encrypting;
  readonly keyId?: string;
  readonly apiVersion?: string;
  readonly isCut?: boolean;
}

const keyOf = (name: string): string => `/registry/configmaps/default/${name}`;

async function write(
  kv: MemoryKv,
  name: string,
  { settings, keyId = 'new', apiVersion = 'v1', isCut }: Writing,
): Promise<string> {
  const transformer = transformersOf(settings, kmsOn(machineWith([keyId])))({ group: '', resource: 'configmaps' });
  const object = Buffer.from(JSON.stringify({ apiVersion, kind: 'ConfigMap', metadata: { name } }));
  const value = await withKeys(() => transformer.toStorage(object, keyOf(name)));
  await kv.put({ ...EMPTY_PUT_REQUEST, key: keyOf(name), value: isCut ? value.subarray(0, -9) : value });
  return String(value);
}

const [kms, local, plain] = [settingsOf(KMS), settingsOf(aes('a'), aes('b')), settingsOf(PLAIN)];
const [working, busy] = [machineWith(['new']), machineWith(['new'], status.RESOURCE_EXHAUSTED)];

/** One healthy object is written with the reader's settings, and one as the row says. */
const CASES: readonly (readonly [
  string,
  Encrypting,
  KmsIo,
  Partial<Writing>,
  Fault,
  'loss' | 'kept',
  'starts' | 'stops',
])[] = [
  ['a KMS that fails behind its plugin', kms, machineWith([]), {}, 'unavailable', 'loss', 'stops'],
  ['a rate limit', kms, busy, { keyId: 'old' }, 'unavailable', 'loss', 'starts'],
  ['another KMS', kms, machineWith(['other']), {}, 'missing-key', 'loss', 'stops'],
  ['a retired key of the KMS', kms, working, { keyId: 'old' }, 'missing-key', 'loss', 'starts'],
  ['a cut envelope', kms, working, { isCut: true }, 'damaged', 'loss', 'starts'],
  ['a removed KMS', local, working, { settings: kms }, 'missing-key', 'loss', 'starts'],
  ['a removed key', local, working, { settings: settingsOf(aes('c')) }, 'missing-key', 'loss', 'starts'],
  ['a namesake of a key', local, working, { settings: settingsOf(aes('b', 'x')) }, 'missing-key', 'loss', 'starts'],
  ['a cut ciphertext', local, working, { isCut: true }, 'damaged', 'loss', 'starts'],
  ['a cut plain value', local, working, { settings: plain, isCut: true }, 'damaged', 'loss', 'starts'],
  ['an intact plain value', local, working, { settings: plain }, 'missing-key', 'kept', 'starts'],
  ['an unknown version', local, working, { apiVersion: 'v9' }, 'unsupported', 'kept', 'starts'],
];

for (const [title, settings, host, writing, ...expected] of CASES)
  test(`${title}: ${expected.join(', ')}`, async () => {
    const kv = new MemoryKv();
    await write(kv, 'healthy', { settings });
    await write(kv, 'odd', { settings, ...writing });
    const source = { under: valuesIn([kv]), host, pki: '/pki', flags: {}, original: settings };
    const survey = await surveyObjects(settings, source);
    const isLoss = (await findLosses(settings, [kv], host)).flatMap(namesOf).includes(keyOf('odd'));
    const obstacle = await findKeyObstacle(survey, source);
    assert.deepEqual(
      [survey.unreadable.at(-1)?.fault, isLoss ? 'loss' : 'kept', obstacle ? 'stops' : 'starts'],
      expected,
    );
    if (obstacle) assert.match(obstacle.message, /default\/odd; .* add --give-up-lost-keys$/);
  });

test('a restore without the keys stops although --secrets-encryption is off', async () => {
  const kv = new MemoryKv();
  await write(kv, 'a', { settings: local });
  const flags = { 'secrets-encryption': null };
  const source = { under: valuesIn([kv]), host: working, pki: '/pki', flags, original: undefined };
  const obstacle = await findKeyObstacle(await surveyObjects({ values: {}, keys: NO_KEYS }, source), source);
  assert.match(obstacle?.message ?? '', /no key opens them.*\/default\/a; .* add --give-up-lost-keys$/);
});

test("a provider stays although this machine's plugin rejects its objects", async () => {
  const kv = new MemoryKv();
  await write(kv, 'a', { settings: kms, keyId: 'old' });
  const source = { under: valuesIn([kv]), host: working };
  assert.equal((await findWorse(await surveyObjects(plain, source), settingsOf(PLAIN, KMS), source)).length, 1);
});

test("a master's own file stops its start only if it omits the provider", async () => {
  const kv = new MemoryKv();
  await write(kv, 'a', { settings: kms });
  const own = settingsOf({ kms: { ...KMS.kms, endpoint: 'unix:///own' } });
  for (const faulty of [machineWith([]), machineWith(['other'])]) {
    const callKms: KmsIo['callKms'] = (to, ...call) => (to.socket === '/own' ? faulty : working).callKms(to, ...call);
    const source = { under: valuesIn([kv]), host: { ...working, callKms } };
    assert.equal((await findWorse(await surveyObjects(own, source), kms, source)).length, 1);
    assert.deepEqual(await findOmitted(own, kms, source), []);
    assert.equal((await findOmitted(plain, kms, source)).length, 1);
  }
});

test('an object that was repaired after the list is not deleted', async () => {
  const kv = new MemoryKv();
  for (const name of ['a', 'b']) await write(kv, name, { settings: kms });
  const [loss] = await findLosses(local, [kv], working);
  await write(kv, 'a', { settings: local });
  assert.equal(await deleteObjects(loss?.objects ?? []), 1);
});

test('the key that replaces a KMS encrypts, and the masters of the previous step read it', async () => {
  for (const before of [kms, settingsOf(KMS, PLAIN), settingsOf(KMS, aes('retired'))]) {
    const kv = new MemoryKv();
    const between = { ...before, values: withReplacement(before, 'vault') };
    const settings = { ...before, values: withoutKms(between, 'vault') };
    assert.match(await write(kv, 'a', { settings }), /^k8s:enc:aesgcm:v1:replaces-vault:/);
    assert.deepEqual(await findLosses(between, [kv], working), []);
  }
});

test('a restore that gives up all keys names the objects, and keeps encrypting', async () => {
  const kv = new MemoryKv();
  const lines: string[] = [];
  await write(kv, 'a', { settings: local });
  const machine = machineAt({ ...nodeHost, print: (line) => void lines.push(line) }, '/absent');
  const values = await giveUpAtRestore({ values: {}, keys: NO_KEYS }, { kv, machine, flags: {} });
  assert.deepEqual([values, lines.at(-1)], [{ 'secrets-encryption': 'true' }, `  deleting ${keyOf('a')}`]);
});
