import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Archive, recordOf, type Timeline } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { FileUploader, newestFiles } from '../../backup/files.ts';
import { baseName, segmentName } from '../../backup/format/names.ts';
import { encodeRecord, markOf } from '../../backup/format/records.ts';
import { ARCHIVER_LIMITS } from '../../backup/limits.ts';
import type { Pieces } from '../../backup/object-store.ts';
import type { Target } from '../../backup/read/plan.ts';
import { memoryBackend } from '../../backup/read/replay-space.ts';
import { stateAt } from '../../backup/read/restore.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { baseChunks } from '../../backup/write/base-reader.ts';
import { Tail } from '../../backup/write/tail.ts';
import type { Index, Term } from '../../base/brand.ts';
import { Prng } from '../../base/prng.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { encodeLogCommand } from '../../proto/command.ts';
import type { Entry } from '../../raft/types.ts';
import { repairReport } from '../../server/backup/repair.ts';
import { verifyReport } from '../../server/backup/reports.ts';
import type { BackendOp } from '../../storage/backend/backend.ts';
import { STATE_HASH_FORMAT } from '../../storage/machine/commands/cluster-format.ts';
import { createMachine } from '../../storage/machine/create.ts';
import { putOf } from '../kit/writers.ts';
import { archiveOn, fixtureKeys, fixtureStore, keysOf } from './kit.ts';

const REPAIR = { timeline: undefined, isDryRun: false };
const LATEST = { type: 'latest' } as const;

/** Fails every change after a number of them. */
class FailingStore extends MemoryStore {
  changesLeft = Number.POSITIVE_INFINITY;

  override async put(name: string, content: Pieces): Promise<void> {
    if (!this.objects.has(name)) this.#count();
    await super.put(name, content);
  }

  override async remove(name: string): Promise<void> {
    this.#count();
    await super.remove(name);
  }

  #count(): void {
    if (this.changesLeft-- <= 0) throw new ArchiveError('UNAVAILABLE', 'interrupted');
  }
}

interface World {
  readonly archive: Archive;
  readonly timeline: Timeline;
  readonly random: Prng;
  timeMs: number;
}

/** One copy of a cluster, which uploads without regard to the others. */
class Writer {
  readonly machine = createMachine();
  /** The keys at each revision that this copy has archived. */
  readonly states = new Map<number, string>();
  readonly #world: World;
  readonly #name: string;
  readonly #log: { readonly entry: Entry; readonly timeMs: number }[] = [];
  readonly #rows: BackendOp[] = [];
  readonly #tail = new Tail(markOf(this.machine, 0), ARCHIVER_LIMITS);
  #term = 1;
  /** The index at which this copy's log begins. */
  #start = 0;

  constructor(world: World, name: string) {
    this.#world = world;
    this.#name = name;
  }

  async found(): Promise<void> {
    this.#apply(encodeLogCommand(0n, { case: 'clusterFormat', clusterFormat: { format: STATE_HASH_FORMAT } }));
    await this.#skipFrom(0);
  }

  /** Continues another's log in a later term, with or without a gap. */
  async recover(source: Writer): Promise<void> {
    const { random } = this.#world;
    for (const { entry, timeMs } of source.#log) this.#append(entry, timeMs);
    this.#term = source.#term + random.between(1, 2);
    this.#start = this.machine.applied;
    if (random.chance(0.4)) return this.write();
    for (let i = random.between(1, 4); i > 0; i--) this.#put();
    await this.#skipFrom(source.machine.applied);
  }

  step(): Promise<void> {
    const { random } = this.#world;
    if (random.chance(0.6)) return this.write();
    this.#world.timeMs += 700;
    return random.chance(0.5) ? this.#uploadBase() : this.#uploadAfter(this.machine.applied);
  }

  /** Uploads new entries, sometimes with earlier ones, as a follower does. */
  write(): Promise<void> {
    const { random } = this.#world;
    const from = Math.max(this.#start, this.machine.applied - random.pick([0, 0, 0, 1, 3]));
    for (let i = random.between(1, 3); i > 0; i--) {
      if (random.chance(0.2)) this.#apply(new Uint8Array());
      this.#put();
      this.states.set(this.machine.revision, keysOf(this.machine));
    }
    return this.#uploadAfter(from);
  }

  #put(): void {
    this.#apply(encodeLogCommand(1n, { case: 'put', put: putOf(this.#name, String(this.machine.applied)) }));
  }

  #apply(data: Uint8Array): void {
    this.#world.timeMs += 700;
    const index = (this.machine.applied + 1) as Index;
    this.#append({ type: 'normal', index, term: this.#term as Term, data }, this.#world.timeMs);
  }

  #append(entry: Entry, timeMs: number): void {
    this.machine.apply(entry);
    this.#tail.append(entry, this.machine.lastWrites(), markOf(this.machine, timeMs), 0);
    this.#rows.push(...this.machine.takeWrites());
    this.#log.push({ entry, timeMs });
  }

  async #skipFrom(index: number): Promise<void> {
    this.#start = this.machine.applied;
    await this.#world.archive.recordGap(this.#world.timeline, { first: index + 1, last: this.#start });
    await this.#uploadBase();
  }

  async #uploadAfter(index: number): Promise<void> {
    const { archive, timeline, timeMs } = this.#world;
    const { chunks, last } = this.#tail.after(index, ARCHIVER_LIMITS.segmentBytes);
    const mark = chunks.length === 0 ? { ...last, timeMs } : last;
    await archive.write(timeline, segmentName(timeline.number, index + 1, mark), [encodeRecord(mark), ...chunks]);
    if (last.index < this.machine.applied) await this.#uploadAfter(last.index);
  }

  async #uploadBase(): Promise<void> {
    const { archive, timeline, timeMs } = this.#world;
    const [backend, mark] = [await memoryBackend(), markOf(this.machine, timeMs)];
    await backend.write(this.#rows);
    await archive.write(
      timeline,
      baseName(timeline.number, mark),
      baseChunks(backend.view(), { ...mark, ...timeline }),
    );
    this.states.set(mark.revision, keysOf(this.machine));
  }
}

/** Generates a timeline that several survivors continue at once. The last survivor writes last. */
async function generate(seed: number) {
  const [store, random] = [new FailingStore(), new Prng(seed)];
  const archive = archiveOn(store, fixtureKeys('encrypted'));
  const timeline = await archive.claim({ number: 1, cluster: 'a-1', createdMs: 0, parent: 0 });
  const world = { archive, timeline, random, timeMs: 0 };
  await new FileUploader(archive, async () => new Map([['ca.key', Buffer.from('the CA')]])).upload(timeline, 0);
  const common = new Writer(world, 'common');
  await common.found();
  for (let i = random.between(0, 6); i > 0; i--) await common.step();
  const survivors = ['a', 'b', 'c'].slice(0, random.pick([2, 2, 3])).map((name) => new Writer(world, name));
  for (const survivor of random.chance(0.5) ? survivors : survivors.toReversed()) await survivor.recover(common);
  for (let i = random.between(2, 14); i > 0; i--) await random.pick(survivors).step();
  for (const survivor of survivors) await survivor.write();
  return { ...world, store, common, survivors };
}

const keysAt = async (archive: Archive, target: Target, timeline?: number): Promise<string> =>
  keysOf((await stateAt(archive, target, { timeline })).machine);

const verified = async (archive: Archive): Promise<string> => (await verifyReport(archive, undefined)).lines.join('\n');

async function checkSeed(seed: number): Promise<void> {
  const { archive, store, random, common, survivors } = await generate(seed);
  const ends = survivors.map(({ machine }) => keysOf(machine));
  const unrepaired = await keysAt(archive, LATEST).catch(String);
  assert.ok(ends.includes(unrepaired) || unrepaired.includes('keelson backup repair'), unrepaired);
  assert.match(await verified(archive), /timeline 1 has \d histories.*keelson backup repair/);

  store.changesLeft = 0;
  await repairReport(archive, { ...REPAIR, isDryRun: true });
  do {
    store.changesLeft = random.pick([1, 2, 5, 1000]);
    await repairReport(archive, REPAIR).catch((error: Error) => assert.equal(error.message, 'interrupted'));
  } while (store.changesLeft < 0);
  assert.match(await verified(archive), /in timeline 1.\nThe archive is sound/);
  assert.match((await repairReport(archive, REPAIR)).lines.join(), /Nothing to repair/);

  const timelines = await archive.timelines();
  const latest = await Promise.all(timelines.map(({ number }) => keysAt(archive, LATEST, number)));
  assert.deepEqual(latest.toSorted(), ends);
  assert.equal(await keysAt(archive, LATEST), ends.at(-1));
  for (const writer of [common, ...survivors]) {
    const timeline = timelines[latest.indexOf(keysOf(writer.machine))]?.number;
    for (const [revision, keys] of writer.states)
      assert.equal(await keysAt(archive, { type: 'revision', revision }, timeline), keys);
  }
  for (const timeline of timelines)
    assert.equal(String((await newestFiles(archive, { ...timeline, parent: 0 })).get('ca.key')), 'the CA');
}

test('a repair gives each generated history its own timeline with all points, however it is interrupted', async (t) => {
  for (let seed = 1; seed <= 25; seed++) await t.test(`seed ${seed}`, () => checkSeed(seed));
});

test('a repair rejects a timeline to which any of the copies still writes', async () => {
  const { archive, survivors, timeMs } = await generate(1);
  for (const survivor of survivors) {
    const after = (_: number, fire: () => void) => {
      void survivor.step().then(fire);
      return () => undefined;
    };
    const clock = { ...nodeClock, wallMs: () => timeMs, after };
    await assert.rejects(repairReport(archive, REPAIR, clock), /a running cluster writes to timeline 1/);
  }
  assert.equal((await archive.timelines()).length, 1);
});

test('the bases of a split timeline repeat its own record', async () => {
  const { archive, store } = await generate(1);
  await repairReport(archive, REPAIR);
  const records = (await archive.timelines()).map(recordOf);
  await store.remove('timelines/00000002');
  assert.deepEqual((await archive.timelines()).map(recordOf), records);
});

test('the archives of earlier releases need no repair, even if a segment is lost', async () => {
  for (const kind of ['format-1-plain', 'format-2-plain', 'format-3-plain']) {
    for (const lost of ['', ...(await fixtureStore(kind).list('00000001/log/')).map(({ name }) => name)]) {
      const store = fixtureStore(kind);
      await store.remove(lost);
      assert.match((await repairReport(archiveOn(store), REPAIR)).lines.join(), /Nothing to repair/);
    }
  }
});
