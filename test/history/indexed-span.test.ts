import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { type Archive, collect, type Timeline } from '../../backup/archive.ts';
import { rootOf } from '../../backup/format/names.ts';
import { updateIndexes } from '../../backup/index/update.ts';
import { INDEX_LIMITS } from '../../backup/limits.ts';
import type { ByteRange, StoredObject } from '../../backup/object-store.ts';
import { planPruning, prune } from '../../backup/prune.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import { listSpans } from '../../history/archive/spans.ts';
import { keysUnder, oneKey, type Span } from '../../history/span.ts';
import { EMPTY_DELETE_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { archiveOn, fixtureKeys } from '../backup/kit.ts';
import { until } from '../kit/wait.ts';
import { putOf } from '../kit/writers.ts';
import { destroyClusters, runningCluster } from '../member/kit.ts';

after(destroyClusters);

const RANGES = [oneKey('old'), oneKey('a/1'), oneKey('b/3'), oneKey('a/'), keysUnder('a/'), keysUnder('b/')];
const quiet = (): void => undefined;

class WatchedStore extends MemoryStore {
  read: string[] = [];

  /** Makes the log look longer than a page. */
  override async list(prefix: string, after?: string, limit?: number): Promise<readonly StoredObject[]> {
    const found = await super.list(prefix, after, limit);
    if (limit !== INDEX_LIMITS.firstNames || prefix !== rootOf(1)) return found;
    const others = found.filter(({ name }) => !name.includes('/log/'));
    return Array.from({ length: limit }, (_, i) => others[i] ?? { name: `${prefix}log/`, sizeBytes: 0 });
  }

  override get(name: string, range?: ByteRange): AsyncGenerator<Uint8Array, void> {
    this.read.push(`${name.split('/')[1]}${range === undefined ? '' : ' part'}`);
    return super.get(name, range);
  }
}

/** Writes three spans. The second has several runs, and the last base is taken during writes. */
async function record(archive: Archive): Promise<Timeline> {
  const cluster = await runningCluster(1);
  const [member, client] = [cluster.member('m1'), cluster.client('m1')];
  const logger = { info: quiet, warn: quiet, error: quiet };
  const archiver = new Archiver(member, {
    archive,
    logger,
    cluster: 'recorded-c',
    limits: { tickMs: 1, segmentMs: 0 },
  });
  const archived = () => until(() => archiver.status().revision === member.machine.revision, { everyMs: 1 });
  const write = (i: number): Promise<unknown> =>
    i % 11 === 10
      ? client.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, ...keysUnder(i % 2 ? 'a/' : 'b/') })
      : client.put(putOf(`${'ab'[i % 2]}/${i % 7}`, `value ${i}`));
  try {
    await archived();
    await client.put(putOf('old', 'unchanged'));
    await archiver.takeBase();
    for (let i = 0; i < INDEX_LIMITS.runSegments + 20; i++) await write(i).then(archived);
    const base = archiver.takeBase();
    for (let i = 0; i < 30; i++) await write(i);
    await base;
    await client.put(putOf('a/1', 'last')).then(archived);
    return archiver.workingTimeline ?? assert.fail('no timeline');
  } finally {
    await archiver.close();
  }
}

/** Returns the responses of each span, newest first. */
async function readAll(archive: Archive, timeline: Timeline): Promise<readonly unknown[]> {
  const ending = new AbortController();
  const found: unknown[] = [];
  for (const entry of (await listSpans(archive, [timeline])).toReversed())
    found.push(await describe(await entry.open(ending.signal), entry.fromMs));
  ending.abort();
  return found;
}

async function describe(span: Span, fromMs: number): Promise<readonly unknown[]> {
  const found: unknown[] = [span.from, span.to, span.revisionAt(fromMs - 1)];
  for (const range of RANGES)
    found.push(await collect(span.changes(range)), await collect(span.changes(range, { deletionsOnly: true })));
  for (let revision = span.from; revision <= span.to; revision++) {
    found.push(span.timeOf(revision), span.revisionAt(span.timeOf(revision) ?? fromMs));
    for (const range of RANGES) found.push(await collect(span.read(range, revision)));
  }
  return found;
}

for (const kind of ['plain', 'encrypted'])
  test(`an index gives what a replay gives, whether it is stored, missing or damaged: ${kind}`, async () => {
    const store = new WatchedStore();
    const archive = archiveOn(store, fixtureKeys(kind));
    const timeline = await record(archive);
    const replayed = await readAll(archive, { ...timeline, cluster: 'a store' });
    assert.deepEqual(await readAll(archive, timeline), replayed);
    await updateIndexes(archive, timeline, { hasEnded: true });
    store.read = [];
    assert.deepEqual(await readAll(archive, timeline), replayed);
    assert.deepEqual(new Set(store.read), new Set(['index', 'base part', 'log']));

    store.read = [];
    const [, middle = assert.fail()] = await listSpans(archive, [timeline]);
    assert.equal(
      (await collect((await middle.open(new AbortController().signal)).read(oneKey('old'), middle.to))).length,
      1,
    );
    assert.ok(!store.read.includes('log'));

    const early = (await archive.indexes(timeline)).filter(({ first }) => first > 0)[1];
    await store.remove(early?.name ?? assert.fail());
    assert.deepEqual(await readAll(archive, timeline), replayed);
    await updateIndexes(archive, timeline, { hasEnded: true });
    assert.ok(store.objects.has(early?.name ?? ''));
    for (const { name } of await archive.indexes(timeline)) store.objects.get(name)?.fill(0, 80);
    assert.deepEqual(await readAll(archive, timeline), replayed);
    const none = { allMs: 0, daily: 0, monthly: 0 };
    for (const pruning of await planPruning(archive, none, { nowMs: Date.now() + 1000 })) await prune(archive, pruning);
    assert.deepEqual(
      (await archive.indexes(timeline)).map(({ first }) => first === 0),
      [true, false],
    );
  });

test('a reader reports a damaged segment that its index names', async () => {
  const store = new MemoryStore();
  const archive = archiveOn(store);
  const timeline = await record(archive);
  await updateIndexes(archive, timeline, { hasEnded: true });
  store.objects.get((await archive.segments(timeline, 0)).at(50)?.name ?? '')?.fill(0, 80);
  await assert.rejects(readAll(archive, timeline), { code: 'DAMAGED' });
});

test('an index may reach across a base that was uploaded after it', async () => {
  const store = new MemoryStore();
  const archive = archiveOn(store);
  const timeline = await record(archive);
  const replayed = await readAll(archive, { ...timeline, cluster: 'a store' });
  const name = (await archive.bases(timeline)).at(-1)?.name ?? '';
  const late = store.objects.get(name) ?? assert.fail();
  await store.remove(name);
  await updateIndexes(archive, timeline, { hasEnded: true });
  await store.put(name, [late]);
  assert.deepEqual(await readAll(archive, timeline), replayed);
});
