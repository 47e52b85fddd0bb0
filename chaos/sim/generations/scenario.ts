import { planRestore } from '../../../backup/read/plan.ts';
import { utf8Bytes } from '../../../base/bytes.ts';
import type { StoreError } from '../../../base/store-error.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { archiveGeneration, readArchived } from '../../../server/master/generation/archived.ts';
import { beginGeneration } from '../../../server/master/state/generation/generation.ts';
import { GENERATION_LIMITS } from '../../../server/master/state/generation/limits.ts';
import { checkCoexistence, checkFencing, type GenerationsOutcome } from '../../checkers/generations.ts';
import type { World } from '../world.ts';
import { SEAL_KEY, SimMaster } from './master.ts';
import { ARCHIVE, Region } from './region.ts';

const LONGEST_RUN_MS = 3_600_000;
/** The time in which connected masters find each other, and a report of a past conflict ends. */
const SETTLE_MS = 60_000;
const DATA = 'written-before';

/** A run's machines. `originals` are those that have the first cluster's data. */
interface Stage {
  readonly region: Region;
  readonly originals: readonly SimMaster[];
  /** The difference between the successor's clock and the original's. */
  readonly skewMs: number;
}

/** Runs a cluster, and then one of the stories. */
export async function runGenerations(world: World): Promise<void> {
  const region = new Region(world);
  let isDone = false;
  play(region).then(
    () => {
      isDone = true;
    },
    (error: Error) => world.violations.push(`the run broke: ${error.stack}`),
  );
  if (!(await world.until(() => isDone, LONGEST_RUN_MS))) world.violations.push('the story did not end');
  world.verdicts.push(['generations', checkFencing(region.events)]);
}

async function play(region: Region): Promise<void> {
  const { prng, world, objects } = region;
  const story = prng.pick([tryRestore, tryRestore, replaceCluster, replaceCluster, replaceCluster, rollBackFollower]);
  const founders = story !== rollBackFollower && prng.chance(0.4) ? ['m1'] : ['m1', 'm2', 'm3'];
  const originals = founders.map((name) => new SimMaster(region, { name, founders }));
  for (const master of originals) master.enable();
  await waitFor(region, () => write(region, 'm1', DATA));
  await world.clock.sleep(5000);
  await waitFor(region, () => planRestore(region.archiveOn(objects), { type: 'latest' }).then(Boolean, () => false));
  // Another cluster uses the same URL.
  const generation = beginGeneration([], { nowMs: 1, random: prng, formerUrls: [] });
  await archiveGeneration({ store: objects, sealKey: '2'.repeat(64) }, { generation, timeline: 1 });
  await story({ region, originals, skewMs: prng.pick([0, 0, -1, 1]) * 3 * 3_600_000 });
}

/** Restores a copy while the original runs. Its masters restart or are cut off, one at a time. */
async function tryRestore(stage: Stage): Promise<void> {
  const { region, originals, skewMs } = stage;
  const { world, prng } = region;
  const trial = createRestored(stage);
  const names = originals.map(({ name }) => name);
  for (const master of originals) master.isOverruled = () => true;
  const startTrial = async (): Promise<void> => {
    await region.sleepUpTo(60_000);
    if (prng.chance(0.5)) world.network.partition([trial.name], names);
    if (skewMs === 0 && prng.chance(0.3)) world.network.partition([ARCHIVE], names);
    trial.enable();
  };
  const disturb = async (): Promise<void> => {
    for (let left = originals.length > 1 ? prng.between(0, 4) : 0; left > 0; left--) {
      const master = prng.pick(originals);
      world.noteFault(`restart or cut off ${master.name}`);
      master.wasInterrupted = true;
      if (prng.chance(0.6)) world.network.partition([master.name], names);
      if (prng.chance(0.6)) master.machine.crash('power');
      await world.clock.sleep(40_000 * prng.unit());
      world.network.heal();
      for (const name of names) await waitFor(region, () => write(region, name));
      await world.clock.sleep(GENERATION_LIMITS.interruptionMs);
    }
  };
  await Promise.all([startTrial(), disturb()]);
  await region.sleepUpTo(SETTLE_MS);
  const all = [...originals, trial];
  await check(region, all, { phase: 'beside a trial', running: ['original', 'successor'], stopped: [] });
  await waitFor(region, async () => originals.every(({ record }) => record.lineage?.generation?.outlived.length));
  world.noteFault('restart all masters');
  for (const { machine } of all) machine.crash('power');
  await check(region, all, { phase: 'after a blackout', running: ['original', 'successor'], stopped: [] });
}

/** Restores or recovers the stopped cluster. Its masters then return, perhaps cloned or with earlier disks. */
async function replaceCluster(stage: Stage): Promise<void> {
  const { region, originals, skewMs } = stage;
  const { world, prng } = region;
  const images = originals.map(({ machine }) => machine.takeImage());
  await waitFor(region, () => write(region, 'm1'));
  const seen = await readRevision(region, 'm1');
  for (const master of originals) master.switchOff();
  await region.sleepUpTo(SETTLE_MS);
  const survivor = originals.length > 1 && prng.chance(0.4) ? originals[0] : undefined;
  const successor = survivor ?? createRestored(stage);
  if (survivor !== undefined) Object.assign(survivor, { side: 'successor', task: 'recover', wasInterrupted: false });
  await startSuccessor(region, successor);
  await checkExpired(region, successor.name, seen);
  const isClone = originals.length === 1 && successor.hasArchive && prng.chance(0.4);
  const returning = isClone ? [new SimMaster(region, { name: 'clone', founders: ['clone'] })] : originals;
  const old = returning.filter((master) => master !== survivor);
  const usesImages = isClone || prng.chance(0.4);
  const hasRun = (): boolean => old.some(({ name }) => region.serving.has(name));
  for (const master of old) {
    const { name, machine } = master;
    const image = images[returning.indexOf(master)];
    if (usesImages && image !== undefined) await machine.putImage(image);
    if (prng.chance(0.7)) world.network.partition([name], [successor.name]);
    // After a failed look at the archive, the clocks count.
    if ((skewMs === 0 || survivor !== undefined) && prng.chance(0.6)) world.network.partition([name], [ARCHIVE]);
    const reachesArchive = (): boolean => successor.hasArchive && world.network.isOpen(name, ARCHIVE);
    const reachesPeer = (): boolean => survivor !== undefined && world.network.isOpen(name, survivor.name);
    master.wasInterrupted = true;
    master.canKnow = () => !hasRun() && (reachesArchive() || reachesPeer());
    await region.sleepUpTo(10_000);
    master.enable();
  }
  // Masters that have run for long do not stop, and a clone is known to neither side.
  const isLate = !isClone && prng.chance(0.15);
  await (isLate ? world.clock.sleep(1.2 * GENERATION_LIMITS.probationMs) : region.sleepUpTo(SETTLE_MS));
  const all = [...old, successor];
  await check(region, all, { phase: 'after the return', running: ['successor'], stopped: isLate ? [] : ['original'] });
  if (isLate) return;
  world.noteFault('start the old masters again, without a network');
  world.network.partition(
    [successor.name, ARCHIVE],
    old.map(({ name }) => name),
  );
  for (const master of old) master.enable();
  await world.clock.sleep(10_000);
  if (survivor === undefined && !isClone) await overrule(region, old, successor);
}

/** Starts the successor, perhaps with a power cut, and waits until it is known as far as it can be. */
async function startSuccessor(region: Region, successor: SimMaster): Promise<void> {
  successor.enable();
  await waitFor(region, async () => successor.task === undefined, { lookMs: 1 });
  if (region.prng.chance(0.5))
    successor.machine.disk.tripIn(region.prng.between(1, 60), () => successor.machine.crash('power'));
  await waitFor(region, () => write(region, successor.name));
  successor.machine.disk.heal();
  await waitFor(region, async () => {
    const archived = await readArchived({ store: region.objects, sealKey: SEAL_KEY });
    return (!successor.hasArchive || [...archived.values()].flat().length > 0) && write(region, successor.name);
  });
}

/** Declares the restore a mistake. The old cluster then has its data, and the restored one fences itself. */
async function overrule(region: Region, old: readonly SimMaster[], successor: SimMaster): Promise<void> {
  region.world.noteFault('resume the old masters');
  const seen = await readRevision(region, successor.name);
  for (const master of [...old, successor]) master.switchOff();
  for (const master of old) {
    await master.resume();
    master.canKnow = () => false;
    master.enable();
  }
  region.world.network.heal();
  await region.world.clock.sleep(SETTLE_MS);
  successor.canKnow = () => true;
  successor.enable();
  await check(region, [...old, successor], { phase: 'after resuming', running: ['original'], stopped: ['successor'] });
  for (const { name } of old) await checkExpired(region, name, seen);
}

/** A follower returns with an earlier image of its disk. It must catch up, or stop with advice. */
async function rollBackFollower({ region, originals }: Stage): Promise<void> {
  const follower = originals.find(({ machine }) => machine.running?.member.isLeader === false);
  if (follower === undefined) return;
  const image = follower.machine.takeImage();
  await waitFor(region, () => write(region, follower.name));
  await region.sleepUpTo(5000);
  follower.switchOff();
  await follower.machine.putImage(image);
  follower.enable();
  await waitFor(region, async () => follower.ending?.type === 'forgotten' || write(region, follower.name));
}

function createRestored({ region, skewMs }: Stage): SimMaster {
  const master = new SimMaster(region, { name: 'r1', founders: ['r1'] });
  master.machine.wallOffsetMs = skewMs;
  // Without the archive, it is like a restore from a snapshot.
  return Object.assign(master, { side: 'successor', task: 'restore', hasArchive: region.prng.chance(0.6) });
}

/** Heals the network, lets the masters find each other, and checks them. */
async function check(
  region: Region,
  all: readonly SimMaster[],
  expected: Omit<GenerationsOutcome, 'masters'>,
): Promise<void> {
  const { world, serving } = region;
  world.network.heal();
  world.noteFault('all links are healed');
  await world.clock.sleep(SETTLE_MS);
  const masters = await Promise.all(
    all.map(async ({ name, side, guard }) => {
      const acceptsWrites = await write(region, name);
      const found = acceptsWrites ? await serving.get(name)?.range({ ...EMPTY_RANGE_REQUEST, key: DATA }) : undefined;
      return { name, side, acceptsWrites, hasData: found?.kvs.length === 1, reportsConflict: guard?.conflicts !== 0 };
    }),
  );
  world.verdicts.push(['generations', checkCoexistence({ ...expected, masters })]);
}

const PROBE = { ...EMPTY_RANGE_REQUEST, key: DATA, serializable: true };

const readRevision = async ({ serving }: Region, name: string): Promise<number> =>
  (await serving.get(name)?.range(PROBE))?.header?.revision ?? 0;

/** A client that has seen a revision of the previous generation must list again. */
async function checkExpired({ serving, world }: Region, name: string, revision: number): Promise<void> {
  const result = await serving
    .get(name)
    ?.range({ ...PROBE, revision })
    .catch(({ code }: StoreError) => code);
  if (result !== 'COMPACTED')
    world.violations.push(`${name} has not compacted revision ${revision} of its predecessor`);
}

/** Reports whether a master acknowledges a write. */
function write({ serving, world }: Region, name: string, key = 'probe'): Promise<boolean> {
  const put = serving.get(name)?.put({ ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(name) });
  if (put === undefined) return Promise.resolve(false);
  return Promise.race([put.then(Boolean, () => false), world.clock.sleep(5000).then(() => false)]);
}

async function waitFor({ world }: Region, holds: () => Promise<boolean>, { lookMs = 500 } = {}): Promise<void> {
  while (!(await holds())) await world.clock.sleep(lookMs);
}
