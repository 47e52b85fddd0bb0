import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { newestFiles } from '../../backup/files.ts';
import { type ArchiveKey, archiveKey } from '../../backup/format/keys.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { Archiver, type ArchiverOptions } from '../../backup/write/archiver.ts';
import { until } from '../kit/wait.ts';
import { putOf } from '../kit/writers.ts';
import { destroyClusters, type RealCluster, runningCluster } from '../member/kit.ts';
import { archiveOn, keysOf } from './kit.ts';

after(destroyClusters);

const LIMITS = { tickMs: 5, segmentMs: 5, retryMs: 5, baseRetryMs: 5, auditMs: 20, filesMs: 20, pruneMs: 20 };
const [OLD, NEW] = [archiveKey(Buffer.alloc(32, 1)), archiveKey(Buffer.alloc(32, 2))];
const quiet = (): void => undefined;

/** Archives the only member of a cluster, with one file. `put` returns when its write is restorable. */
function follow(t: TestContext, cluster: RealCluster, options: Pick<ArchiverOptions, 'archive' | 'retention'>) {
  const member = cluster.member('m1');
  const files = async () => new Map([['ca.key', Buffer.from('the CA')]]);
  const logger = { info: quiet, warn: quiet, error: quiet };
  const archiver = new Archiver(member, { ...options, logger, files, limits: LIMITS });
  t.after(() => archiver.close());
  const put = async (value: string): Promise<void> => {
    await cluster.client('m1').put(putOf('a', value));
    await until(() => archiver.status().revision === member.machine.revision);
  };
  return { archiver, put };
}

/** Waits until a restore gives the value of `a` and the file. */
async function awaitRestore(store: MemoryStore, keys: readonly ArchiveKey[], value: string): Promise<void> {
  const archive = archiveOn(store, keys);
  const restore = async (): Promise<string> => {
    const { listing } = await planRestore(archive, { type: 'latest' });
    const files = await newestFiles(archive, listing.timeline);
    return `${keysOf((await stateAt(archive, { type: 'latest' })).machine)} ${files.get('ca.key')}`;
  };
  await until(async () => (await restore().catch(String)) === `a=${value} the CA`);
}

const HARMS: Readonly<Record<string, (objects: Map<string, Buffer>, name: string) => void>> = {
  removed: (objects, name) => objects.delete(name),
  emptied: (objects, name) => objects.set(name, Buffer.alloc(0)),
  'changed in place': (objects, name) => objects.get(name)?.fill(0xaa, 70, 74),
};

test('any needed object that is lost or damaged is reported, and a complete new chain follows', async (t) => {
  const store = new MemoryStore();
  const { archiver, put } = follow(t, await runningCluster(1), { archive: archiveOn(store, [OLD]) });
  await put('first');
  for (const kind of ['base', 'log', 'files']) {
    for (const [how, harm] of Object.entries(HARMS)) {
      const value = `${kind} ${how}`;
      await put('before');
      const needed = (await store.list(`00000001/${kind}/`)).at(-1)?.name;
      await put(value);
      await awaitRestore(store, [OLD], value);
      const { repairs, bases } = archiver.status();
      harm(store.objects, (kind === 'log' ? needed : (await store.list(`00000001/${kind}/`)).at(-1)?.name) ?? '');
      await until(() => archiver.status().bases > bases && !archiver.status().isBroken);
      assert.ok(archiver.status().repairs > repairs, value);
      await awaitRestore(store, [OLD], value);
    }
  }
});

test('a broken chain is unhealthy until its replacement is complete', async (t) => {
  const store = new MemoryStore();
  const { archiver, put } = follow(t, await runningCluster(1), { archive: archiveOn(store, [OLD]) });
  await put('1');
  const original = store.put.bind(store);
  store.put = (name, content) =>
    name.includes('/base/') ? Promise.reject(new Error('denied')) : original(name, content);
  for (const { name } of await store.list('00000001/base/')) store.objects.delete(name);
  await until(() => archiver.status().isBroken && archiver.status().lagMs > 0);
  assert.equal(archiver.status().revision, 0);
  await assert.rejects(archiver.takeBase(), /denied/);
  store.put = original;
  await until(() => !archiver.status().isBroken);
  await awaitRestore(store, [OLD], '1');
});

test('the newest base and what follows it suffice, in a timeline whose predecessors have expired too', async (t) => {
  const store = new MemoryStore();
  // What a lifecycle rule leaves of a first timeline.
  store.objects.set('00000002/log/000000000000/0000000000000009-0000000000009-9-9', Buffer.alloc(9));
  const { archiver, put } = follow(t, await runningCluster(1), { archive: archiveOn(store, [OLD]) });
  await put('1');
  await awaitRestore(store, [OLD], '1');
  const expired = [...store.objects.keys()];
  assert.deepEqual(await archiver.takeBase().then(({ timeline, revision }) => [timeline, revision]), [3, 2]);
  await until(async () => (await store.list('00000003/files/')).some(({ name }) => !expired.includes(name)));
  await put('2');
  await archiver.close();
  for (const name of expired) store.objects.delete(name);
  await awaitRestore(store, [OLD], '2');
  const { problems } = await verifyArchive(archiveOn(store, [OLD]));
  assert.deepEqual(problems, ['timelines/00000003 is missing; the copy in a base is used']);
});

test('after a change of key, a restore needs only the new one', async (t) => {
  const [store, cluster] = [new MemoryStore(), await runningCluster(1)];
  const before = follow(t, cluster, { archive: archiveOn(store, [OLD]) });
  await before.put('1');
  await before.archiver.close();
  const during = follow(t, cluster, { archive: archiveOn(store, [NEW, OLD]) });
  await awaitRestore(store, [NEW], '1');
  assert.equal(during.archiver.status().repairs, 0);
  await during.archiver.close();
  await follow(t, cluster, { archive: archiveOn(store, [NEW]) }).put('2');
  await awaitRestore(store, [NEW], '2');
});

test('with a retention, the leader deletes what the newest base makes needless', async (t) => {
  const store = new MemoryStore();
  const retention = { allMs: 1, daily: 0, monthly: 0 };
  const { archiver, put } = follow(t, await runningCluster(1), { archive: archiveOn(store, [OLD]), retention });
  await put('1');
  await put('2');
  await archiver.takeBase();
  await until(async () => (await store.list('00000001/base/')).length === 1);
  await assert.rejects(stateAt(archiveOn(store, [OLD]), { type: 'revision', revision: 2 }), { code: 'OUT_OF_RANGE' });
  await awaitRestore(store, [OLD], '2');
});

test('an empty mount point does not become a new archive, also after a restart', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-mount-'));
  t.after(() => rm(folder, { recursive: true }));
  const [root, receipt] = [join(folder, 'mount'), join(folder, 'receipt')];
  const store = new FileStore(root, receipt);
  await store.put('timelines/00000001', []);
  assert.equal((await store.list('timelines/')).length, 1);
  await rename(root, `${root}-away`);
  await mkdir(root);
  for (const each of [store, new FileStore(root, receipt)]) {
    await assert.rejects(each.put('timelines/00000001', []), /no longer holds the archive: mount it/);
    await assert.rejects(each.list('timelines/'), { code: 'UNAVAILABLE' });
  }
  await new FileStore(join(folder, 'other'), receipt).put('timelines/00000001', []);
  await mkdir(join(root, 'timelines'));
  await store.put('timelines/00000001', []);
});

test('a chain is repaired when the only base with the current key is damaged', async (t) => {
  const [store, cluster] = [new MemoryStore(), await runningCluster(1)];
  for (const keys of [[OLD], [NEW, OLD]]) {
    const { archiver, put } = follow(t, cluster, { archive: archiveOn(store, keys) });
    await put('1');
    await awaitRestore(store, keys.slice(0, 1), '1');
    await archiver.close();
  }
  await follow(t, cluster, { archive: archiveOn(store, [NEW]) }).put('2');
  for (const { name } of await store.list('00000001/base/')) store.objects.set(name, Buffer.alloc(0));
  await awaitRestore(store, [NEW], '2');
});
