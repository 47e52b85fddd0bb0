import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { StoreError } from '../../../base/store-error.ts';
import { startCluster } from '../../../embed/start-cluster.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { machineClock } from '../../../server/process/machine.ts';

const CALL = { resource: { group: '', resource: 'things' } };
const bytes = (text: string): Buffer => Buffer.from(text);

/** Returns a store whose first transaction loses its response. `meanwhile` decides what has happened by then. */
function interrupted(kv: KvClient, meanwhile: (apply: () => Promise<unknown>) => Promise<unknown>): ObjectStore {
  let isFirst = true;
  const txn: KvClient['txn'] = async (request, options) => {
    if (!isFirst) return kv.txn(request, options);
    isFirst = false;
    await meanwhile(() => kv.txn(request, options));
    throw new StoreError('TIMEOUT_CONNECTION_LOST');
  };
  const flaky = {
    txn,
    range: kv.range.bind(kv),
    watch: kv.watch.bind(kv),
    put: kv.put.bind(kv),
    leaseGrant: kv.leaseGrant.bind(kv),
  } as KvClient;
  return new ObjectStore(flaky, { clock: machineClock });
}

it('a write whose response is lost is applied once and reported as it happened', { timeout: 120_000 }, async (t) => {
  const cluster = await startCluster({ nodes: 0, flags: { controllers: '' } });
  const kv = connectKvClient({ endpoints: cluster.etcdEndpoints });
  t.after(() => kv.close().then(() => cluster.stop()));
  const other = new ObjectStore(kv, { clock: machineClock });
  const current = async (key: string) => (await other.get(key, CALL)).value;
  const revisionOf = async (key: string): Promise<number> => (await current(key))?.revision ?? 0;
  const actions = {
    overwrite: async (key: string) => other.update(key, bytes('other'), await revisionOf(key), 0, CALL),
    same: async (key: string) => other.update(key, bytes('own'), await revisionOf(key), 0, CALL),
    remove: async (key: string) => other.delete(key, await revisionOf(key), CALL),
  };
  const writes = {
    create: (store: ObjectStore, key: string) => store.create(key, bytes('own'), 0, CALL),
    update: (store: ObjectStore, key: string, at: number) => store.update(key, bytes('own'), at, 0, CALL),
    patch: (store: ObjectStore, key: string, at: number) =>
      store.update(key, bytes('own'), at, 0, { ...CALL, isIdempotent: true }),
    delete: (store: ObjectStore, key: string, at: number) => store.delete(key, at, CALL),
  };
  const rows = [
    ['create', [], 'done', 'own'],
    ['create', ['apply'], 'done', 'own'],
    ['create', ['apply', 'overwrite'], 'done', 'other'],
    ['create', ['apply', 'remove'], 'done', undefined],
    ['create', ['overwrite'], 'conflict', 'other'],
    ['update', [], 'done', 'own'],
    ['update', ['overwrite'], 'conflict', 'other'],
    ['update', ['overwrite', 'same'], 'conflict', 'own'],
    ['update', ['remove'], 'conflict', undefined],
    // These two look alike in the history, and a compare-and-swap must not succeed twice.
    ['update', ['apply'], 'unknown', 'own'],
    ['update', ['same'], 'unknown', 'own'],
    ['patch', ['apply'], 'done', 'own'],
    ['patch', ['apply', 'overwrite'], 'done', 'other'],
    ['delete', [], 'done', undefined],
    // Two deletions of one object must not both succeed either.
    ['delete', ['apply'], 'unknown', undefined],
    ['delete', ['remove'], 'unknown', undefined],
    ['delete', ['apply', 'overwrite'], 'unknown', 'other'],
    ['delete', ['overwrite'], 'conflict', 'other'],
  ] as const;
  for (const [i, [write, steps, outcome, left]] of rows.entries()) {
    const key = `/things/${i}`;
    if (write !== 'create') await actions.overwrite(key);
    const store = interrupted(kv, async (apply) => {
      for (const step of steps) await (step === 'apply' ? apply() : actions[step](key));
    });
    const found = await writes[write](store, key, await revisionOf(key)).then(
      ({ done }) => (done ? 'done' : 'conflict'),
      (error: unknown) => (/did not confirm the write/.test(String(error)) ? 'unknown' : error),
    );
    assert.deepEqual([found, (await current(key))?.value.toString()], [outcome, left], `${write} after [${steps}]`);
  }

  // A frozen member processes the first copy of a creation after the second one has succeeded and been deleted.
  const key = '/registry/things/late';
  let late: (() => Promise<unknown>) | undefined;
  const store = interrupted(kv, async (apply) => {
    late = apply;
  });
  assert.equal((await writes.create(store, key)).done, true);
  await actions.remove(key);
  await (late ?? assert.fail)();
  assert.equal(await current(key), undefined);
  // Another server that has seen the same revision has the same fence key, and can still create the object.
  assert.equal((await writes.create(new ObjectStore(kv, { clock: machineClock }), key)).done, true);
});
