import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { secret } from '../../../apiserver/api/core/secret.ts';
import type { ApiClient } from '../../../apiserver/client/api-client.ts';
import { THREAD_LIMITS } from '../../../apiserver/controllers/thread/limits.ts';
import { STORE_LIMITS } from '../../../apiserver/store/limits.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { RangeRequest, RangeResponse, TxnRequest, TxnResponse } from '../../../proto/gen/etcd.ts';
import { workloads } from '../../../workloads/workloads.ts';
import { eventually } from '../../kit/process.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer } from '../kit/server.ts';
import { sharedThread } from '../kit/thread.ts';

const SETS = '/apis/apps/v1/namespaces/default/replicasets';
const SECRETS = '/registry/secrets/default/';
const WAIT = { timeoutMs: 60_000, everyMs: 10 };

function addSecrets(kv: MemoryKv, count: number): void {
  for (let i = 0; i < count; i++) {
    const metadata = { name: `s${i}`, namespace: 'default', uid: `uid-${i}` };
    kv.put1(`${SECRETS}s${i}`, Buffer.from(JSON.stringify({ kind: 'Secret', apiVersion: 'v1', metadata })));
  }
}

/** Starts a server with the ReplicaSet controller. `clients` gets one entry whenever that starts on the other thread. */
async function start(t: TestContext, kv: MemoryKv, isAlwaysUsed = false) {
  const controllers = ['replicaset'];
  const clients: ApiClient[] = [];
  const spawn = () =>
    sharedThread({
      controllers: (client) => {
        clients.push(client);
        return workloads({ controllers, simulatedNodes: 0 }).controllers(client);
      },
    });
  const server = await startWholeServer({ kv, controllers, thread: { spawn, isAlwaysUsed } });
  t.after(() => server.close());
  const replicate = async (name: string): Promise<void> => {
    const template = { metadata: { labels: { name } }, spec: { containers: [{ name, image: 'x' }] } };
    const spec = { replicas: 3, selector: { matchLabels: { name } }, template };
    await server.send('POST', SETS, { metadata: { name }, spec });
    const isDone = async () => (await server.send('GET', `${SETS}/${name}`)).body.status.replicas === 3 || undefined;
    await eventually(`${name} has its Pods`, isDone, WAIT);
  };
  const count = async (series: string): Promise<number> =>
    (await server.send('GET', '/metrics')).body.split('\n').filter((line: string) => line.startsWith(series)).length;
  return { server, clients, replicate, count };
}

it('controllers move to their thread when the cluster grows, and continue their work', async (t) => {
  const kv = new MemoryKv();
  const { server, clients, replicate, count } = await start(t, kv);
  const depth = 'workqueue_depth{name="replicaset"}';
  await replicate('small');
  assert.deepEqual([clients.length, await count(depth)], [0, 1]);
  addSecrets(kv, THREAD_LIMITS.largeObjects);
  await eventually('they run on the thread', async () => clients[0], WAIT);
  await replicate('large');
  const pods = await server.send('GET', '/api/v1/pods');
  assert.deepEqual([clients.length, pods.body.items.length], [1, 6]);
  assert.equal(await eventually('the queue is exported', async () => (await count(depth)) || undefined, WAIT), 1);
});

it('a write that hangs does not keep the controllers from moving, and its controller writes no more', async (t) => {
  const waiting: (() => void)[] = [];
  let creations = 0;
  class HangingKv extends MemoryKv {
    override async txn(request: TxnRequest): Promise<TxnResponse> {
      const isPod = request.success.some(
        ({ request: op }) => op?.case === 'requestPut' && op.requestPut.key.startsWith('/registry/pods/'),
      );
      if (isPod && ++creations === 1) await new Promise<void>((resolve) => waiting.push(resolve));
      return super.txn(request);
    }
  }
  const kv = new HangingKv();
  const { server, replicate } = await start(t, kv);
  const replicated = replicate('late');
  const release = await eventually('the first creation hangs', async () => waiting[0], WAIT);
  addSecrets(kv, THREAD_LIMITS.largeObjects);
  await replicated;
  release();
  const events = '/api/v1/events?fieldSelector=reason=SuccessfulDelete';
  await eventually('the late Pod is surplus', async () => (await server.send('GET', events)).body.items[0], WAIT);
  assert.equal(creations, 4);
});

it('controllers of a cluster that is already large start on their thread', async (t) => {
  const kv = new MemoryKv();
  addSecrets(kv, THREAD_LIMITS.largeObjects);
  const { clients, replicate } = await start(t, kv);
  await replicate('first');
  assert.equal(clients.length, 1);
});

for (const isBroken of [false, true])
  it(`the thread has exactly the stored objects if the cache's first fill ${isBroken ? 'fails' : 'is slow'}`, async (t) => {
    const total = 2 * STORE_LIMITS.pageObjects + 1;
    let release = (): void => undefined;
    let hold: Promise<void> | undefined = new Promise((resolve) => {
      release = resolve;
    });
    /** Holds the second page of the first read of the Secrets. */
    class SlowKv extends MemoryKv {
      override async range(request: RangeRequest): Promise<RangeResponse> {
        const held = request.key.startsWith(SECRETS) && request.key.endsWith('\0') ? hold : undefined;
        if (held === undefined) return super.range(request);
        hold = undefined;
        await held;
        if (isBroken) throw new StoreError('DEADLINE_EXCEEDED');
        return super.range(request);
      }
    }
    const kv = new SlowKv();
    addSecrets(kv, total);
    const { clients } = await start(t, kv, true);
    await eventually('the first page has been read', async () => hold === undefined || undefined, WAIT);
    kv.delete1(`${SECRETS}s0`);
    release();
    const secrets = (await eventually('the controllers start', async () => clients[0], WAIT)).informers.of(secret);
    await eventually(
      'the deletion has arrived',
      async () => secrets?.get('default', 's0') === undefined || undefined,
      WAIT,
    );
    assert.equal(secrets?.list().length, total - 1);
  });
