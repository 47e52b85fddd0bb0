import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { utf8Bytes } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { MemberConfig } from '../../member/config.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Backend, BackendStore, KeyOrder } from '../../storage/backend/backend.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, RealCluster } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 60_000 };
const MIB = 1024 * 1024;

test('without a quorum, proposals beyond the bound are rejected; the others complete when it returns', TIMEOUT, () =>
  withCluster(3, { limits: { maxPendingProposals: 100, requestTimeoutMs: 30_000 } }, async (cluster) => {
    const { survivor, back } = await loseMajority(cluster);
    const outcomes = Promise.all(
      Array.from({ length: 150 }, (_, i) => outcomeOf(put(cluster.client(survivor), `k${i}`, 'v'))),
    );
    await back();
    const codes = await outcomes;
    // A proposal of the member itself may hold one of the places.
    const accepted = codes[99] === 'ok' ? 100 : 99;
    assert.deepEqual(codes, [
      ...new Array(accepted).fill('ok'),
      ...new Array(150 - accepted).fill('TOO_MANY_REQUESTS'),
    ]);
    await assertKept(cluster.client(survivor), codes);
    await put(cluster.client(survivor), 'later', 'v');
  }),
);

test('without a quorum, reads beyond the bound are rejected; the others complete when it returns', TIMEOUT, () =>
  withCluster(3, { limits: { maxWaitingReads: 100, requestTimeoutMs: 30_000 } }, async (cluster) => {
    await put(cluster.client('m1'), 'k', 'v');
    const { survivor, back } = await loseMajority(cluster);
    const read = () => outcomeOf(cluster.client(survivor).range({ ...EMPTY_RANGE_REQUEST, key: 'k' }));
    const outcomes = Promise.all(Array.from({ length: 150 }, read));
    await back();
    const codes = await outcomes;
    // One of them may be in flight while the others wait.
    const refused = codes.filter((code) => code === 'TOO_MANY_REQUESTS').length;
    assert.ok(refused === 49 || refused === 50, `${refused} refused`);
    assert.equal(codes.filter((code) => code === 'ok').length, 150 - refused);
    assert.equal(await read(), 'ok');
  }),
);

test('when applying is far behind, new proposals are rejected, and no accepted one is lost', TIMEOUT, async () => {
  const held = new HeldBackends();
  const limits = { maxApplyGap: 200, requestTimeoutMs: 30_000 };
  const setUp = (cluster: RealCluster): unknown => cluster.backends.set('m1', held);
  const body = async (cluster: RealCluster): Promise<void> => {
    const client = cluster.client('m1');
    held.hold();
    const { large, small } = await overwhelm(cluster).finally(() => held.release());
    const codes = await Promise.all(small);
    assert.ok(codes.indexOf('TOO_MANY_REQUESTS') >= 200, 'only beyond the bound');
    await assertKept(client, codes);
    assert.deepEqual(new Set(await Promise.all(large)), new Set(['ok']));
    await put(client, 'later', 'v');
  };
  await withCluster(1, { limits }, body, setUp);
});

/** Writes more than the backend may lag behind, then small puts until one is rejected. */
async function overwhelm(
  cluster: RealCluster,
): Promise<{ readonly large: readonly Promise<string>[]; readonly small: readonly Promise<string>[] }> {
  const client = cluster.client('m1');
  const { writer } = cluster.member('m1').replica;
  const large = Array.from({ length: 70 }, (_, i) => outcomeOf(put(client, `large${i}`, 'x'.repeat(MIB))));
  await until(() => writer.isFull);
  const small: Promise<string>[] = [];
  for (let refused: string | undefined; refused === undefined; ) {
    assert.ok(small.length < 10_000, 'refused at last');
    for (let i = 0; i < 20; i++) small.push(outcomeOf(put(client, `k${small.length}`, 'v')));
    await new Promise((resolve) => setTimeout(resolve, 10));
    refused = await Promise.race([...small.slice(-20), undefined]);
  }
  return { large, small };
}

async function withCluster(
  size: number,
  config: Partial<MemberConfig>,
  body: (cluster: RealCluster) => Promise<void>,
  setUp: (cluster: RealCluster) => unknown = () => undefined,
): Promise<void> {
  const cluster = await RealCluster.create(size, config);
  try {
    setUp(cluster);
    await cluster.start();
    await cluster.leader();
    // A member's own first proposal would count among those of the test.
    for (const events of cluster.events.values()) await until(() => events.some(({ type }) => type === 'published'));
    await body(cluster);
  } finally {
    await cluster.destroy();
  }
}

/** One member of three is left, and knows that it has no leader; `back` starts the others again. */
async function loseMajority(cluster: RealCluster): Promise<{ readonly survivor: string; back(): Promise<void> }> {
  const leader = await cluster.leader();
  const [survivor = ''] = cluster.names.filter((name) => name !== leader);
  const lost = cluster.names.filter((name) => name !== survivor);
  for (const name of lost) await cluster.kill(name);
  await until(() => cluster.member(survivor).leader === 0n);
  return { survivor, back: () => cluster.start(...lost) };
}

function put(client: KvClient, key: string, value: string): Promise<unknown> {
  return client.put({ ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(value) });
}

async function outcomeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work;
    return 'ok';
  } catch (error) {
    if (error instanceof StoreError) return error.code;
    throw error;
  }
}

/** Asserts that exactly the acknowledged puts are stored. */
async function assertKept(client: KvClient, codes: readonly string[]): Promise<void> {
  for (const [i, code] of codes.entries()) {
    const { kvs } = await client.range({ ...EMPTY_RANGE_REQUEST, key: `k${i}` });
    assert.equal(kvs.length, code === 'ok' ? 1 : 0, `k${i}: ${code}`);
  }
}

/** RocksDB whose writes can be held up, as a disk that hangs would. */
class HeldBackends implements BackendStore {
  readonly #inner = rocksStore(nodeDisk);
  readonly remove = this.#inner.remove;
  readonly rename = this.#inner.rename;
  #gate: Promise<void> = Promise.resolve();
  #release = (): void => undefined;

  hold(): void {
    this.#gate = new Promise((resolve) => {
      this.#release = resolve;
    });
  }

  release(): void {
    this.#release();
  }

  async open(path: string, order: KeyOrder): Promise<Backend> {
    const inner = await this.#inner.open(path, order);
    return {
      write: async (ops, options) => {
        await this.#gate;
        await inner.write(ops, options);
      },
      get: (space, key) => inner.get(space, key),
      getMany: (space, keys) => inner.getMany(space, keys),
      view: () => inner.view(),
      sync: () => inner.sync(),
      size: () => inner.size(),
      reclaim: (range) => inner.reclaim(range),
      clearRevisions: () => inner.clearRevisions(),
      seal: () => inner.seal(),
      extents: () => inner.extents(),
      unread: () => inner.unread(),
      close: () => inner.close(),
    };
  }
}
