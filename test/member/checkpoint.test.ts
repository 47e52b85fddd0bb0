import assert from 'node:assert/strict';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { utf8Bytes } from '../../base/bytes.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { MemberLimits } from '../../member/config.ts';
import { type Member, startMember } from '../../member/member.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, RealCluster, realIo } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 60_000 };
/** One member that keeps a checkpoint however small it is. */
class One {
  readonly cluster: RealCluster;
  #written = 0;

  private constructor(cluster: RealCluster) {
    this.cluster = cluster;
  }

  static async running(limits: Partial<MemberLimits> = {}): Promise<One> {
    const cluster = await RealCluster.create(1, { limits: { checkpointKeys: 1, ...limits } });
    const one = new One(cluster);
    await one.start();
    return one;
  }

  get member(): Member {
    return this.cluster.member('m1');
  }

  get client(): KvClient {
    return this.cluster.client('m1');
  }

  has(type: string): boolean {
    return this.cluster.events.get('m1')?.some((event) => event.type === type) === true;
  }

  get path(): string {
    return join(this.cluster.config('m1').dataDir, 'checkpoint');
  }

  async start(): Promise<void> {
    await this.cluster.start();
    await this.cluster.leader();
  }

  stop(): Promise<void> {
    return this.cluster.member('m1').stop();
  }

  /** Whether the latest start loaded the checkpoint. */
  get tookIt(): boolean | undefined {
    const started = this.cluster.events.get('m1')?.findLast((event) => event.type === 'started');
    return started?.type === 'started' ? started.fromCheckpoint : undefined;
  }

  async write(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const value = utf8Bytes(`value ${this.#written++}`);
      await this.cluster.client('m1').put({ ...EMPTY_PUT_REQUEST, key: `k${i}`, value });
    }
  }

  /** All keys as they are, and the hash of the store. */
  async state(): Promise<unknown> {
    const { kvs, count } = await this.cluster
      .client('m1')
      .range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0', limit: 0 });
    const { hash, compactRevision, hashRevision } = await this.cluster.member('m1').hashKv(0);
    return { kvs: kvs.map((kv) => Buffer.from(kv).toString('latin1')), count, hash, compactRevision, hashRevision };
  }
}

test('a start loads the checkpoint and the later rows, and fills its cache', TIMEOUT, async () => {
  const one = await One.running();
  await one.write(50);
  await one.write(20);
  const before = await one.state();
  await one.stop();
  await one.start();
  assert.equal(one.tookIt, true);
  await until(() => one.member.machine.cacheState().uncachedBytes === 0 && one.has('storeVerified'));
  assert.deepEqual(await one.state(), before);
  await one.write(30);
  await one.client.deleteRange({ key: 'k2', rangeEnd: 'k3', prevKv: false });
  const later = await one.state();
  await one.cluster.kill('m1');
  await one.start();
  assert.equal(one.tookIt, true);
  assert.deepEqual(await one.state(), later);
});

for (const [how, limits] of [
  ['deleted in place', {}],
  ['deleted in place from a small store', { checkpointKeys: 45 }],
] as const)
  test(`a key stays deleted when its tombstone after the checkpoint is ${how}`, TIMEOUT, async () => {
    const one = await One.running(limits);
    await one.write(50);
    await one.stop();
    await one.start();
    await one.client.deleteRange({ key: 'k2', rangeEnd: 'k3', prevKv: false });
    await one.write(1);
    await one.client.compact({ revision: one.member.machine.revision, physical: true });
    const state = await one.state();
    await one.cluster.kill('m1');
    await one.start();
    assert.equal(one.tookIt, how === 'deleted in place');
    assert.deepEqual(await one.state(), state);
  });

test('a running member saves checkpoints, and one that fails stops nothing', TIMEOUT, async () => {
  const one = await One.running({ checkpointEveryBytes: 10_000 });
  await one.write(30);
  await until(() => one.has('checkpointSaved'));
  await one.cluster.kill('m1');
  one.cluster.disks.set('m1', {
    ...nodeDisk,
    open: (path, mode) =>
      path.endsWith('checkpoint.new')
        ? Promise.reject(new DiskError('NO_SPACE', path, 'full'))
        : nodeDisk.open(path, mode),
  });
  await one.start();
  assert.equal(one.tookIt, true);
  await one.write(50);
  await until(() => one.has('checkpointFailed'));
  await one.write(60);
  const state = await one.state();
  await one.stop();
  await one.start();
  assert.deepEqual([one.tookIt, await one.state()], [true, state]);
});

test('writes continue while a slow disk saves the index, and a start continues from it', TIMEOUT, async () => {
  const one = await One.running({ checkpointEveryBytes: 10_000 });
  await one.stop();
  let release: (() => void) | undefined;
  one.cluster.disks.set('m1', {
    ...nodeDisk,
    open: async (path, mode) => {
      const file = await nodeDisk.open(path, mode);
      if (!path.endsWith('checkpoint.new')) return file;
      const write = file.write.bind(file);
      const held: typeof write = async (offset, parts) => {
        if (release === undefined) await new Promise<void>((resolve) => (release = resolve));
        return write(offset, parts);
      };
      return Object.assign(file, { write: held });
    },
  });
  await one.start();
  while (release === undefined) await one.write(5);
  await one.write(100);
  release();
  await until(() => one.has('checkpointSaved'));
  const state = await one.state();
  await one.cluster.kill('m1');
  await one.start();
  assert.deepEqual([one.tookIt, await one.state()], [true, state]);
});

test('a start whose index exceeds the memory names the limit, and changes nothing', TIMEOUT, async () => {
  const one = await One.running();
  await one.write(500);
  const state = await one.state();
  await one.stop();
  await assert.rejects(startMember(one.cluster.config('m1'), { ...realIo(), memoryLimitBytes: 100_000 }), {
    message:
      /the index of the store's keys and history needs more than .* the memory limit of .* The data is unchanged/,
  });
  await one.start();
  assert.deepEqual(await one.state(), state);
});

test('a damaged checkpoint is ignored', TIMEOUT, async () => {
  const one = await One.running();
  await one.write(50);
  await one.stop();
  const aside = `${one.path}-aside`;
  await copyFile(one.path, aside);
  await one.start();
  await one.write(10);
  const state = await one.state();
  const flipped =
    (at: (sizeBytes: number) => number) =>
    (whole: Buffer): Buffer => {
      const place = at(whole.length);
      return Buffer.concat([
        whole.subarray(0, place),
        Buffer.of((whole[place] as number) ^ 1),
        whole.subarray(place + 1),
      ]);
    };
  const earlier = await readFile(aside);
  const cases: readonly (readonly [string, (whole: Buffer) => Buffer, boolean])[] = [
    ['as it was written', (whole) => whole, true],
    ['of an earlier state', () => earlier, true],
    ['a bit of a number', flipped(() => 0), false],
    ['a bit of the index', flipped((sizeBytes) => Math.floor(sizeBytes / 2)), false],
    ['a bit of the table', flipped((sizeBytes) => sizeBytes - 20), false],
    ['a bit of the foot', flipped((sizeBytes) => sizeBytes - 1), false],
    ['cut off', (whole) => whole.subarray(0, -100), false],
    ['empty', () => Buffer.alloc(0), false],
  ];
  for (const [what, change, isTaken] of cases) {
    await one.stop();
    await writeFile(one.path, change(await readFile(one.path)));
    await one.start();
    assert.equal(one.tookIt, isTaken, what);
    assert.deepEqual(await one.state(), state, what);
  }
});

test('a checkpoint of another member is ignored', TIMEOUT, async () => {
  const [one, other] = [await One.running(), await One.running()];
  await one.write(10);
  await other.write(10);
  const state = await one.state();
  await Promise.all([one.stop(), other.stop()]);
  await copyFile(other.path, one.path);
  await one.start();
  assert.equal(one.tookIt, false);
  assert.deepEqual(await one.state(), state);
});

test(
  "a user's file with the checkpoint's name is kept, also if it appears while the member runs",
  TIMEOUT,
  async () => {
    const one = await One.running();
    await one.write(3);
    await writeFile(one.path, 'first');
    await one.stop();
    await writeFile(one.path, 'a snapshot of the owner');
    await one.start();
    assert.equal(await readFile(`${one.path}.foreign-1`, 'utf8'), 'first');
    assert.equal(await readFile(`${one.path}.foreign-2`, 'utf8'), 'a snapshot of the owner');
  },
);
