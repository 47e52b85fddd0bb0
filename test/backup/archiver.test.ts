import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import { after, type TestContext, test } from 'node:test';
import { ORIGIN_ROW } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { chainsOf } from '../../backup/chains.ts';
import { type ArchiverLimits, CLOCK_LIMITS } from '../../backup/limits.ts';
import type { Pieces, StoredObject } from '../../backup/object-store.ts';
import { planPruning, prune } from '../../backup/prune.ts';
import { listArchive, planRestore } from '../../backup/read/plan.ts';
import { memoryBackend } from '../../backup/read/replay-space.ts';
import { fromAnyBase, restoreInto, stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { raiseRevision } from '../../member/clients/raise-revision.ts';
import { MemberBackup } from '../../server/archiver/archiver.ts';
import { nodeHost } from '../../server/host/node.ts';
import { findBackupLosses } from '../../server/master/settings/backup-losses.ts';
import { STATE_HASH_FORMAT } from '../../storage/machine/commands/cluster-format.ts';
import { until } from '../kit/wait.ts';
import { putOf } from '../kit/writers.ts';
import { destroyClusters, type RealCluster, runningCluster } from '../member/kit.ts';
import { archiveOn, FIXTURE_KEY, fixtureStore, keysOf } from './kit.ts';

after(destroyClusters);

const QUICK = { tickMs: 5, segmentMs: 5, retryMs: 5, baseRetryMs: 5, auditMs: 50, blockBytes: 1024 };
const quiet = (): void => undefined;

class FlakyStore extends MemoryStore {
  isDown = false;

  override async put(name: string, content: Pieces): Promise<void> {
    if (this.isDown) throw new ArchiveError('UNAVAILABLE', 'down');
    await super.put(name, content);
  }
}

/** A connection to shared objects that ignores conditional writes. Its requests can be held. */
class ReplacingStore extends MemoryStore {
  override readonly objects: Map<string, Buffer>;
  beforePut = async (): Promise<void> => undefined;
  /** Called before the listings of timelines. */
  beforeList = async (): Promise<void> => undefined;

  constructor(shared: MemoryStore) {
    super();
    this.objects = shared.objects;
  }

  override async put(name: string, content: Pieces): Promise<void> {
    await this.beforePut();
    const own = new MemoryStore();
    await own.put(name, content);
    for (const [key, object] of own.objects) this.objects.set(key, object);
  }

  override async list(prefix: string, after?: string, limit?: number): Promise<readonly StoredObject[]> {
    if (prefix === 'timelines/') await this.beforeList();
    return super.list(prefix, after, limit);
  }
}

function latch(): { readonly opened: Promise<void>; open(): void } {
  let open = quiet;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

/** Archives the only member of a cluster. `put` writes a key, and `archived` waits until all writes are restorable. */
function follow(t: TestContext, cluster: RealCluster, store: MemoryStore, limits: Partial<ArchiverLimits> = {}) {
  const member = cluster.member('m1');
  const logger = { info: quiet, warn: quiet, error: quiet };
  const archiver = new Archiver(member, { archive: archiveOn(store), logger, limits: { ...QUICK, ...limits } });
  t.after(() => archiver.close());
  return {
    archiver,
    put: (key: string, value: string) => cluster.client('m1').put(putOf(key, value)),
    archived: () => until(() => archiver.status().revision === member.machine.revision),
  };
}

const latest = async (store: MemoryStore, timeline?: number): Promise<string> =>
  keysOf((await stateAt(archiveOn(store), { type: 'latest' }, { timeline })).machine);

test('an outage leaves no gap while the tail suffices; then memory stays bounded and a base follows', async (t) => {
  const store = new FlakyStore();
  const { archiver, put, archived } = follow(t, await runningCluster(1), store, { tailBytes: 8192 });
  await archived();
  store.isDown = true;
  await put('a', '1');
  await until(() => archiver.status().isFailing && archiver.status().lagMs > 0);
  store.isDown = false;
  await archived();
  assert.equal(archiver.status().gaps, 0);

  store.isDown = true;
  for (let i = 0; i < 30; i++) await put('a', 'x'.repeat(900));
  await put('a', '2');
  assert.ok(archiver.status().tailBytes <= 8192);
  store.isDown = false;
  await archived();
  assert.equal(archiver.status().gaps, 1);
  assert.equal(await latest(store), 'a=2');
  await assert.rejects(stateAt(archiveOn(store), { type: 'revision', revision: 4 }), { code: 'OUT_OF_RANGE' });
  assert.deepEqual((await verifyArchive(archiveOn(store))).problems, []);
});

test('a base that has disappeared counts as damage when the leader locates its position, before any audit', async (t) => {
  const store = new FlakyStore();
  const { archiver, put, archived } = follow(t, await runningCluster(1), store, { auditMs: 3_600_000 });
  const relocate = async (): Promise<number> => {
    store.isDown = true;
    await put('a', '1');
    await until(() => archiver.status().isFailing);
    store.isDown = false;
    await archived();
    return archiver.status().repairs;
  };
  await archived();
  assert.equal(await relocate(), 0);
  for (const name of store.objects.keys()) if (name.includes('/base/')) store.objects.delete(name);
  assert.equal(await relocate(), 1);
  assert.equal(await latest(store), 'a=1');
});

test('damage that an audit and the leader both find counts once', async (t) => {
  const store = new FlakyStore();
  const { archiver, put, archived } = follow(t, await runningCluster(1), store);
  await archived();
  for (const name of store.objects.keys()) if (name.includes('/base/')) store.objects.delete(name);
  store.isDown = true;
  await until(() => archiver.status().isBroken);
  await put('a', '1');
  const { failures } = archiver.status();
  await until(() => archiver.status().failures > failures + 10);
  store.isDown = false;
  await archived();
  assert.equal(archiver.status().repairs, 1);
});

test('raises of the revision are replayed and verified', async (t) => {
  const [store, cluster] = [new MemoryStore(), await runningCluster(1)];
  const { put, archived } = follow(t, cluster, store);
  await archived();
  for (const revision of [1e13, 5e15]) {
    await raiseRevision(cluster.member('m1'), { revision, ifBelow: revision });
    await put('a', revision.toExponential());
  }
  await archived();
  assert.equal(await latest(store), 'a=5e+15');
  const { machine } = await stateAt(archiveOn(store), { type: 'revision', revision: 5e15 });
  assert.deepEqual([keysOf(machine), machine.compactRevision], ['a=1e+13', 5e15]);
  assert.deepEqual((await verifyArchive(archiveOn(store))).problems, []);
});

test('a store that never responds shows as lag, and delays neither writes nor the stop', async (t) => {
  const store = new MemoryStore();
  const { archiver, put, archived } = follow(t, await runningCluster(1), store, { closeMs: 10 });
  await archived();
  store.put = () => new Promise(() => undefined);
  await put('a', '1');
  await until(() => archiver.status().lagMs > 50);
  await put('a', '2');
  await archiver.close();
});

test('a second cluster at the same URL writes nothing, and an emptied archive is filled again', async (t) => {
  const store = new MemoryStore();
  const first = follow(t, await runningCluster(1), store);
  await first.put('owner', 'first');
  await first.archived();
  const second = follow(t, await runningCluster(1), store);
  await second.put('owner', 'second');
  await until(() => second.archiver.status().isConflict);
  await second.archiver.close();
  assert.equal((await listArchive(archiveOn(store))).length, 1);
  assert.equal(await latest(store), 'owner=first');

  store.objects.clear();
  assert.equal(await until(() => latest(store).catch(() => undefined)), 'owner=first');
});

test('a restored cluster and its source both report a conflict once the source writes again', async (t) => {
  const store = new MemoryStore();
  const source = follow(t, await runningCluster(1), store);
  await source.archived();
  const cluster = await runningCluster(1);
  const value = Buffer.from(await until(() => source.archiver.status().timelineId));
  await cluster.member('m1').replica.writer.backend.write([{ op: 'put', space: 'meta', key: ORIGIN_ROW, value }]);
  const restored = follow(t, cluster, store);
  await restored.archived();
  await until(() => source.archiver.status().isConflict);
  await source.put('a', '1');
  await until(() => restored.archiver.status().isConflict);
});

test('two clusters that claim one URL at once do not mix, even if the store ignores conditional writes', async (t) => {
  const store = new MemoryStore();
  const recorded = (): string => store.objects.get('timelines/00000001')?.toString('latin1') ?? '';
  // Both find the URL unused. The late one writes its record after the early one has read back its own.
  const [bothListed, earlyClaimed] = [latch(), latch()];
  const [early, late] = [new ReplacingStore(store), new ReplacingStore(store)];
  early.beforePut = () => bothListed.opened;
  late.beforePut = () => {
    bothListed.open();
    return earlyClaimed.opened;
  };
  early.beforeList = async () => {
    if (!recorded().includes('isReplaceable')) return;
    earlyClaimed.open();
    await until(() => second.archiver.status().revision > 0);
  };
  const [one, other] = await Promise.all([runningCluster(1), runningCluster(1)]);
  const first = follow(t, one, early, { claimMs: 1 });
  const second = follow(t, other, late, { claimMs: 1 });
  await Promise.all([first.put('owner', 'first'), second.put('owner', 'second')]);
  await until(() => first.archiver.status().isConflict);
  await second.archived();
  assert.equal(first.archiver.status().bytes, 0);
  assert.equal(await latest(store), 'owner=second');
  assert.deepEqual((await verifyArchive(archiveOn(store))).problems, []);
});

test('a cluster whose disk was rolled back starts a new timeline, and the old one stays restorable', async (t) => {
  const store = new MemoryStore();
  const cluster = await runningCluster(1);
  const { dataDir } = cluster.config('m1');
  await until(() => cluster.member('m1').machine.clusterFormat >= STATE_HASH_FORMAT);
  await cluster.member('m1').stop();
  await cp(dataDir, `${dataDir}-copy`, { recursive: true });
  await cluster.start();
  const before = follow(t, cluster, store);
  await before.archived();
  await before.put('a', 'lost');
  await cluster.member('m1').stop();
  await before.archiver.close();

  await rm(dataDir, { recursive: true });
  await cp(`${dataDir}-copy`, dataDir, { recursive: true });
  await cluster.start();
  const after = follow(t, cluster, store);
  await after.put('a', 'new');
  // Until it leads, the member takes the archive to be ahead of it in the old timeline.
  await until(() => after.archiver.status().timeline === 2);
  await after.archived();
  assert.deepEqual([await latest(store, 1), await latest(store, 2)], ['a=lost', 'a=new']);
});

const NAMED = { 'backup-url': 'file:///backups' };

test('a key file may lose only the keys that the archive does not need', async () => {
  const store = fixtureStore('format-3-encrypted');
  const host = { openArchive: ({ keys }: ArchiveSettings) => archiveOn(store, keys), clock: nodeClock };
  const withKeys = (...keys: readonly string[]) => ({
    ...NAMED,
    'backup-key-file': [{ content: keys.join('\n') }],
  });
  const unused = '8'.padStart(64, '0');
  const both = withKeys(unused, FIXTURE_KEY);
  assert.deepEqual(await findBackupLosses(both, withKeys(FIXTURE_KEY), host), []);
  assert.match((await findBackupLosses(both, withKeys(unused), host)).join(), /cannot decrypt/);
});

test('a restore avoids a damaged base, and pruning keeps an intact base for every retained point', async (t) => {
  const store = new MemoryStore();
  const archive = archiveOn(store);
  const cluster = await runningCluster(1);
  const { archiver, put, archived } = follow(t, cluster, store, { leastLogBytes: 0 });
  await archived();
  for (const value of ['1', '2', '3', '4']) {
    await put('a', value);
    await until(async () => (await listArchive(archive))[0]?.bases.at(-1)?.revision === Number(value) + 1);
  }
  await cluster.member('m1').stop();
  await archiver.close();
  for (let revision = 1; revision <= 5; revision++)
    assert.equal((await stateAt(archive, { type: 'revision', revision })).point.revision, revision);
  const { listing } = await planRestore(archive, { type: 'latest' });
  assert.ok(
    listing.segments.every(({ revision }) => revision > 2),
    'the old log is not listed for the latest point',
  );
  for (const name of store.objects.keys()) if (/\/base\/.*-5$/.test(name)) store.objects.set(name, Buffer.alloc(0));
  assert.equal(await latest(store), 'a=4');

  assert.deepEqual(await planPruning(archive, { allMs: 3_600_000, daily: 0, monthly: 0 }, { nowMs: Date.now() }), []);
  const lossesOf = (keepAll: string) =>
    findBackupLosses(NAMED, { ...NAMED, 'backup-keep-all': keepAll }, { openArchive: () => archive, clock: nodeClock });
  assert.deepEqual(await lossesOf('1h'), []);
  assert.match((await lossesOf('1ms')).join(), /^the new retention deletes \d+ objects/);
  const outdated = await listArchive(archive);
  const early = await planRestore(archive, { type: 'revision', revision: 2 });
  for (const pruning of await planPruning(archive, { allMs: 0, daily: 0, monthly: 0 }, { nowMs: Date.now() }))
    await prune(archive, pruning);
  const ranges = (await listArchive(archive)).flatMap(chainsOf).map(({ start, end }) => [start.revision, end.revision]);
  assert.deepEqual(ranges, [[4, 5]]);
  assert.equal(await latest(store), 'a=4');
  const options = { archive, backend: await memoryBackend(), raiseTo: undefined, dropAuth: false };
  await assert.rejects(
    fromAnyBase(early, (base) => restoreInto(early, base, options)),
    { code: 'OUT_OF_RANGE', message: /was pruned while it was read/ },
  );
  for (const problem of (await verifyArchive(archive, { listings: outdated })).problems)
    assert.match(problem, /\/base\/.*-5 is truncated/);
});

test('an idle master uploads within the time for which a restore watches', async (t) => {
  const member = (await runningCluster(1)).member('m1');
  const path = `${member.config.dataDir}-archive`;
  const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet, fatal: quiet };
  const settings = {
    url: '',
    target: { type: 'file', path },
    keys: [],
    certificates: { layout: 'master', path },
  } as const;
  const backup = new MemberBackup(member, settings, { logger, host: nodeHost });
  t.after(() => backup.close());
  await until(() => backup.status()?.revision === member.machine.revision);
  let skippedMs = 0;
  for (const name of ['nowMs', 'wallMs'] as const) {
    const read = nodeClock[name].bind(nodeClock);
    t.mock.method(nodeClock, name, () => read() + skippedMs);
  }
  // The first rounds may still upload the member's own entries.
  for (let round = 0; round < 4; round++) {
    const before = backup.status()?.segments;
    skippedMs += CLOCK_LIMITS.masterHeartbeatMs;
    await until(() => backup.status()?.segments !== before);
  }
});

/** Runs a member's backup on archives in memory, which are named by their paths. */
async function changingBackup(t: TestContext, first: Partial<ArchiveSettings> = {}) {
  const cluster = await runningCluster(1);
  const member = cluster.member('m1');
  const stores = { a: new FlakyStore(), b: new FlakyStore() };
  const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet, fatal: quiet };
  const at = (path: 'a' | 'b', more = {}) =>
    ({ url: path, target: { type: 'file', path }, keys: [], ...more }) as const;
  const host = { ...nodeHost, openArchive: ({ url }: ArchiveSettings) => archiveOn(stores[url as 'a' | 'b']) };
  const backup = new MemberBackup(member, at('a', first), { logger, host });
  t.after(() => backup.close());
  return {
    stores,
    backup,
    at,
    put: async (value: string) => (await cluster.client('m1').put(putOf('k', value))).header?.revision ?? 0,
    archived: () => until(() => backup.status()?.revision === member.machine.revision && !backup.isMoving),
    valueAt: async (path: 'a' | 'b', revision: number) =>
      keysOf((await stateAt(archiveOn(stores[path]), { type: 'revision', revision })).machine),
  };
}

test('a change of the settings leaves no revision out, even one that waits for the archive', async (t) => {
  const { stores, backup, at, put, archived, valueAt } = await changingBackup(t);
  await archived();
  stores.a.isDown = true;
  const waiting = await put('1');
  await backup.use(at('a', { retention: { allMs: 86_400_000, daily: 1, monthly: 1 } }));
  await put('2');
  stores.a.isDown = false;
  await archived();
  assert.equal(await valueAt('a', waiting), 'k=1');

  // The old archive continues while the new one fails, whether the move is reverted or completed.
  stores.b.isDown = true;
  for (const end of ['a', 'b'] as const) {
    await backup.use(at('b'));
    const during = await put(end);
    await put('later');
    stores.b.isDown = end === 'a';
    await backup.use(at(end));
    await archived();
    assert.equal(await valueAt('a', during), `k=${end}`);
  }
});

test('without a key, an archive is continued but not begun', async (t) => {
  const { stores, backup, at, put, archived, valueAt } = await changingBackup(t, { needsKey: true });
  await assert.rejects(backup.watchForFailure(), /a new archive needs a key/);
  assert.equal(stores.a.objects.size, 0);
  await backup.use(at('a'));
  await archived();
  assert.equal(backup.status()?.lacksKey, false);
  await backup.use(at('a', { needsKey: true }));
  const revision = await put('1');
  await archived();
  assert.deepEqual([await valueAt('a', revision), backup.status()?.lacksKey], ['k=1', true]);
});

test('an idle archiver waits for an entry or a request, and not for its next look', async (t) => {
  const cluster = await runningCluster(1);
  const member = cluster.member('m1');
  const logger = { info: quiet, warn: quiet, error: quiet };
  // Each look for work asks whether uploads are paused.
  const isPaused = t.mock.fn(() => false);
  const limits = { tickMs: 1, segmentMs: 3_600_000, heartbeatMs: 3_600_000 };
  const archiver = new Archiver(member, { archive: archiveOn(new MemoryStore()), logger, limits, isPaused });
  t.after(() => archiver.close());
  const isLooking = async (): Promise<boolean> => {
    const looks = isPaused.mock.callCount();
    for (let tick = 0; tick < 20; tick++) await sleep(nodeClock, limits.tickMs);
    return isPaused.mock.callCount() > looks;
  };
  // The member's own entries may follow a base, and wait for the next segment.
  const takeBaseAndRest = () =>
    until(async () => {
      assert.equal((await archiver.takeBase()).revision, member.machine.revision);
      return !(await isLooking());
    });
  await takeBaseAndRest();
  await cluster.client('m1').put(putOf('a', '1'));
  assert.ok(await isLooking());
  await takeBaseAndRest();
  await takeBaseAndRest();
});
