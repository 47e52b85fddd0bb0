import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { Mirror } from '../../backup/mirror.ts';
import { compareWithStore } from '../../backup/mirror-compare.ts';
import { MirrorSource } from '../../backup/mirror-source.ts';
import { copyName, findParent } from '../../backup/mirror-timelines.ts';
import { IN_MEMORY } from '../../backup/read/replay-space.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import { sleep } from '../../io/timers.ts';
import { storeOf } from '../../member/clients/planned-reads.ts';
import { until } from '../kit/wait.ts';
import { putOf } from '../kit/writers.ts';
import { destroyClusters, runningCluster } from '../member/kit.ts';
import { archiveOn, keysOf } from './kit.ts';

after(destroyClusters);

const quiet = (): void => undefined;
const logger = { info: quiet, warn: quiet, error: quiet };
const { signal } = new AbortController();

test('no revision is copied after one that failed', async () => {
  const [store, copy] = await Promise.all([
    runningCluster(1),
    runningCluster(1, { limits: { maxRequestBytes: 4096 } }),
  ]);
  const [kv, member] = [store.client('m1'), copy.member('m1')];
  await kv.put(putOf('a', '1'));
  await kv.put(putOf('large', 'x'.repeat(5000)));
  await kv.put(putOf('b', '1'));
  await kv.deleteRange({ key: 'b', rangeEnd: '', prevKv: false });
  await kv.put(putOf('c', '1'));
  const source = new MirrorSource([kv], { clock: member.io.clock, logger });
  const mirror = new Mirror(member, { source, clusterId: store.member('m1').clusterId, archivedRevision: 0, signal });
  assert.match((await mirror.run()) ?? '', /copying revision 3/);
  await member.readBarrier(member.deadline());
  await until(() => member.machine.revision >= 2);
  assert.equal(keysOf(member.machine), 'a=1');
});

test('a comparison covers every page, at the revision of the copy', async () => {
  const [store, copy] = await Promise.all([runningCluster(1), runningCluster(1)]);
  const [kv, own] = [store.client('m1'), copy.client('m1')];
  const compare = () => compareWithStore(storeOf(copy.member('m1')), kv, signal);
  const value = 'x'.repeat(MIRROR_LIMITS.pageBytes / 4);
  for (const key of 'abcde') await Promise.all([kv, own].map((each) => each.put(putOf(key, value))));
  await kv.put(putOf('z', 'theirs'));
  assert.equal(await compare(), undefined);
  await own.put(putOf('z', 'ours'));
  assert.match((await compare()) ?? '', /other keys or values at revision 7/);
});

test('a store that was rolled back to before the first base is recognized, and a stranger is not', async () => {
  const clusters = await Promise.all([runningCluster(1), runningCluster(1), runningCluster(1)]);
  const [original, rolledBack, stranger] = clusters;
  for (const cluster of clusters) await cluster.client('m1').put(putOf('kept', cluster === stranger ? 'other' : '1'));
  await original.client('m1').deleteRange({ key: 'kept', rangeEnd: '', prevKv: false });
  await original.client('m1').put(putOf('mistake', '1'));
  for (const key of 'abc')
    for (const cluster of [rolledBack, stranger]) await cluster.client('m1').put(putOf(key, '1'));
  const archive = archiveOn(new MemoryStore());
  const archiver = new Archiver(original.member('m1'), { archive, logger, cluster: copyName(1n, 2n) });
  await until(() => archiver.status().revision === 4);
  await archiver.close();
  const find = (cluster: typeof original) =>
    findParent(archive, { store: storeOf(cluster.member('m1')), clusterId: 1n, space: IN_MEMORY });
  assert.deepEqual([(await find(rolledBack))?.number, await find(stranger)], [1, undefined]);
});

test('a paused archiver writes nothing, not even a heartbeat or its last entries', async () => {
  const cluster = await runningCluster(1);
  const [member, store] = [cluster.member('m1'), new MemoryStore()];
  let checks = 0;
  let isHeld = false;
  const isPaused = (): boolean => isHeld && ++checks > 0;
  const limits = { tickMs: 5, segmentMs: 5, heartbeatMs: 5 };
  const archiver = new Archiver(member, { archive: archiveOn(store), logger, isPaused, limits });
  await until(() => archiver.status().revision === 1);
  isHeld = true;
  await until(() => checks > 0);
  const before = store.objects.size;
  await sleep(member.io.clock, 50);
  await cluster.client('m1').put(putOf('a', '1'));
  await archiver.close();
  assert.equal(store.objects.size, before);
});
