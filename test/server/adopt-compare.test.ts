import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ObjectStore } from '../../apiserver/store/object-store.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { ApiRequest } from '../../kube-client/client.ts';
import { discardWrites } from '../../server/kubeadm/compare/discarding-store.ts';
import { compareObject } from '../../server/kubeadm/compare/one-object.ts';
import type { Answer, Server } from '../../server/kubeadm/compare/servers.ts';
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

const CASES: readonly (readonly [name: string, real: Server, own: Server, verdict: string | undefined])[] = [
  ['null is an absent field', serverOf(() => ok({ time: null })), fine(), undefined],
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
    'changing: it changed during each attempt',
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
