import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { ObjectStore } from '../../apiserver/store/object-store.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { ApiRequest } from '../../kube-client/client.ts';
import { createCa, type KeyPair } from '../../pki/certificate.ts';
import { discardWrites } from '../../server/kubeadm/compare/discarding-store.ts';
import { compareHandshakes } from '../../server/kubeadm/compare/handshakes.ts';
import { compareObject } from '../../server/kubeadm/compare/one-object.ts';
import { Report } from '../../server/kubeadm/compare/report.ts';
import type { Answer, Server } from '../../server/kubeadm/compare/servers.ts';
import { Findings } from '../../server/kubeadm/findings.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

test('the store of a comparison counts the limit of a request, and stores nothing', async () => {
  const source = new MemoryKv();
  const { kv } = discardWrites(source, { maxRequestBytes: 1_000, quotaBytes: 0 });
  const store = new ObjectStore(kv, { clock: nodeClock });
  const call = { resource: { group: '', resource: 'events' } };
  const before = await store.get('/a', call);
  assert.equal((await store.create('/a', Buffer.alloc(800), 60, call)).done, true);
  await assert.rejects(store.create('/a', Buffer.alloc(1_000), 0, call), { code: 413 });
  await assert.rejects(kv.deleteRange({ key: '/a', rangeEnd: '', prevKv: false }), /read-only/);
  assert.deepEqual(await store.get('/a', call), before);
});

type Respond = (count: number) => Answer;
const ok = (fields: object = {}, resourceVersion = '1'): Answer => ({
  status: 200,
  body: { metadata: { resourceVersion }, ...fields } as object,
});
const denied: Answer = { status: 400, body: { message: 'admission webhook "a.test" denied the request: hunter2' } };

function serverOf(update: Respond, read: Respond = () => ok()): Server {
  let count = 0;
  return { ask: async ({ method }: ApiRequest) => (method === 'PATCH' ? update : read)(++count) } as unknown as Server;
}
const fine = (): Server => serverOf(() => ok());

const managedBy = (...operations: readonly string[]): Server =>
  serverOf(() =>
    ok({ metadata: { managedFields: operations.map((operation) => ({ operation, manager: operation })) } }),
  );

const CASES: readonly (readonly [name: string, real: Server, own: Server, verdict: string | undefined])[] = [
  ['null is an absent field', serverOf(() => ok({ time: null })), fine(), undefined],
  [
    'so are an empty list and status',
    serverOf(() => ok({ status: { conditions: [], time: null } })),
    fine(),
    undefined,
  ],
  [
    'an empty selector is not',
    serverOf(() => ok({ selector: {} })),
    fine(),
    'update: Keelson changes or drops selector',
  ],
  ['only Keelson keeps the managers of another version', fine(), managedBy('Update', 'Apply'), undefined],
  ['old updaters are merged differently', managedBy('Update', 'Apply'), managedBy('Apply'), undefined],
  [
    'a lost applier',
    managedBy('Apply'),
    managedBy('Update'),
    'update: Keelson changes or drops metadata.managedFields',
  ],
  ['different rules reject the update', serverOf(() => denied), serverOf(() => ({ status: 422, body: {} })), undefined],
  [
    'a busy object is deleted between two reads',
    fine(),
    serverOf(
      () => ok(),
      (n) => (n < 3 ? ok({}, '2') : { status: 404, body: {} }),
    ),
    'changing: it kept changing',
  ],
  ['both reject the update', serverOf(() => denied), serverOf(() => denied), undefined],
  ['a webhook writes a random value', serverOf((n) => ok({ id: n })), serverOf(() => ok({ id: 0 })), undefined],
  ['one concurrent change', serverOf((n) => (n === 2 ? { status: 409, body: {} } : ok())), fine(), undefined],
  [
    'constant changes',
    fine(),
    serverOf(
      () => ok(),
      () => ok({}, '2'),
    ),
    'changing: it kept changing',
  ],
  ['no answer', serverOf(() => ({ status: 500, body: {} })), fine(), "failed: the kube-apiserver's update gives 500"],
  [
    'a rejection',
    serverOf(() => denied),
    fine(),
    'update: the kube-apiserver gives 400 (webhook a.test), and Keelson 200',
  ],
  [
    'a changed value',
    serverOf(() => ok({ key: 'hunter2' })),
    serverOf(() => ok({ key: 'b' })),
    'update: Keelson changes or drops key',
  ],
  ['a new default', fine(), serverOf(() => ok({ key: 'hunter2' })), 'added: Keelson adds key'],
];
for (const [name, real, own, expected] of CASES)
  test(`the verdict on an object: ${name}`, async () => {
    const verdict = await compareObject({ real, own }, '/path');
    assert.equal(verdict && `${verdict.type}: ${verdict.text}`, expected);
  });

async function blockersOf(compare: (report: Report) => Promise<void>): Promise<string> {
  const findings = new Findings();
  await new Report(findings, { isSameRelease: true }).confirm(compare, 0);
  return findings.blockers.map(({ name }) => name).join();
}

// Each letter is a difference in one run.
for (const [runs, expected] of [
  [['a', ''], ''],
  [['a', 'b', ''], ''],
  [['a', 'a', ''], 'a'],
  [['ab', 'b', 'b'], 'b'],
  [['a', 'b', 'c', ''], 'c'],
] as const)
  test(`the blockers after the runs ${JSON.stringify(runs)}`, async () => {
    const left = [...runs];
    const compare = async (report: Report): Promise<void> => {
      for (const name of left.shift() ?? '') report.differ(name, 'differs');
    };
    assert.equal(await blockersOf(compare), expected);
  });

const [ecdsa, rsa] = [createCa('ecdsa', Date.now()), createCa('rsa', Date.now(), 'RSA-2048')];
for (const [name, real, own, ciphers, restrictsSuites, expected] of [
  ['an RSA loopback certificate', [ecdsa, rsa], [ecdsa], 'ECDHE+AESGCM', true, ''],
  ['another type of key', [ecdsa, rsa], [rsa], 'ECDHE+AESGCM', false, ''],
  ['another type of key with chosen suites', [rsa], [ecdsa], 'ECDHE+AESGCM', true, 'tls/cipher-suites,tls/key-type'],
  ['a lost suite', [ecdsa], [ecdsa], 'ECDHE+AESGCM:!AES128', false, 'tls/cipher-suites'],
] as const)
  test(`the blockers of handshakes: ${name}`, async (t) => {
    const serve = async (pairs: readonly KeyPair[], ciphers: string) => {
      const keys = { key: pairs.map(({ keyPem }) => keyPem), cert: pairs.map(({ certificatePem }) => certificatePem) };
      const server = createServer({ ...keys, ciphers }, (socket) => socket.on('error', () => undefined).resume());
      t.after(() => server.close());
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
    };
    const addresses = { real: await serve(real, 'ECDHE+AESGCM'), own: await serve(own, ciphers) };
    const compare = (report: Report) => compareHandshakes(addresses, { serverNames: [], restrictsSuites, report });
    assert.equal(await blockersOf(compare), expected);
  });
