/** Counts the requests of three masters to their archive, with the production limits, in virtual time. */

import type { Archive } from '../../../backup/archive.ts';
import { newestFiles } from '../../../backup/files.ts';
import { archiveKey } from '../../../backup/format/keys.ts';
import { parseSegment, type Segment } from '../../../backup/format/names.ts';
import { S3_LIMITS } from '../../../backup/limits.ts';
import {
  noRequests,
  type Pieces,
  REQUEST_KINDS,
  type RequestCounts,
  type StoredObject,
} from '../../../backup/object-store.ts';
import { planRestore } from '../../../backup/read/plan.ts';
import { memoryBackend } from '../../../backup/read/replay-space.ts';
import { fromAnyBase, restoreInto } from '../../../backup/read/restore.ts';
import { MemoryStore } from '../../../backup/stores/memory-store.ts';
import { Archiver } from '../../../backup/write/archiver.ts';
import { assert } from '../../../base/assert.ts';
import { utf8Bytes } from '../../../base/bytes.ts';
import { every } from '../../../io/timers.ts';
import { EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import { masterOptions } from '../../../server/archiver/archiver.ts';
import { ArchiveWatch } from '../../../server/master/generation/archived.ts';
import { readArchiveEvidence } from '../../../server/master/recovery/archive-evidence.ts';
import { GENERATION_LIMITS } from '../../../server/master/state/generation/limits.ts';
import { planOf } from '../draw-plan.ts';
import { World } from '../world.ts';
import { openSimArchive } from './proving-master.ts';

export const HOUR_MS = 3_600_000;
const SEAL_KEY = '1'.repeat(64);
const NODES = 10;
/** Pruning lists and deletes only what has expired since its last run, so a longer retention needs no more requests. */
const RETENTION = { allMs: HOUR_MS, daily: 30, monthly: 12 };
/** A drawn plan compacts the Raft log all the time, which only slows this run. */
const LOG_LIMITS = { compactEveryEntries: 5000, walSegmentBytes: 256 * 1024, walAllocateStepBytes: 64 * 1024 };
const PROOF_MS = 6 * HOUR_MS;
/** S3 Standard, in dollars per request. */
const PRICES: RequestCounts = { put: 5e-6, list: 5e-6, get: 4e-7, delete: 0 };

export interface Load {
  readonly warmUpMs: number;
  readonly durationMs: number;
  /** The time between two writes of users, if there are any. */
  readonly writeMs?: number | undefined;
}

export interface Bill {
  readonly perDay: RequestCounts;
  readonly dollarsPerMonth: number;
  readonly longestSilenceMs: number;
  /** The longest time until a user's write was archived. */
  readonly longestWaitMs: number;
}

/** Runs the archivers, the search for successors and the proofs of a cluster with ten nodes. */
export async function countRequests({ warmUpMs, durationMs, writeMs }: Load): Promise<Bill> {
  const plan = planOf(1, { members: 3, hours: 1, faults: [] });
  const world = new World({
    ...plan,
    limits: { ...plan.limits, ...LOG_LIMITS },
    tickMs: 2000,
    drift: 0,
    comparesEvery: 1000,
  });
  const { clock } = world;
  const store = new CountingStore();
  const archive = openSimArchive(store, [archiveKey(new Uint8Array(32))], world.prng);
  world.start();
  await world.until(() => world.isSettled(), HOUR_MS);
  const archivers = startMasters(world, archive);
  startNodes(world);
  every(clock, PROOF_MS, () => void prove(archive));
  let waiting: { readonly revision: number; readonly atMs: number }[] = [];
  const write = async () => {
    const revision = await put(world, 'configmaps/default/user', {});
    waiting.push({ revision, atMs: clock.nowMs() });
  };
  if (writeMs !== undefined) every(clock, writeMs, () => void write());
  await clock.run(warmUpMs);
  [store.requests, waiting] = [noRequests(), []];
  let [longestSilenceMs, longestWaitMs, uploadedMs] = [0, 0, clock.nowMs()];
  store.onSegment = ({ revision }) => {
    longestSilenceMs = Math.max(longestSilenceMs, clock.nowMs() - uploadedMs);
    uploadedMs = clock.nowMs();
    longestWaitMs = Math.max(longestWaitMs, uploadedMs - (waiting[0]?.atMs ?? uploadedMs));
    waiting = waiting.filter((each) => each.revision > revision);
  };
  await clock.run(durationMs);
  const isHealthy = archivers
    .map((each) => each.status())
    .every(({ isShared, failures }) => isShared && failures === 0);
  assert(isHealthy && !world.isBroken, 'the backup works');
  world.stop();
  const perDay = noRequests();
  for (const kind of REQUEST_KINDS) perDay[kind] = Math.round((store.requests[kind] * 24 * HOUR_MS) / durationMs);
  const dollarsPerMonth = (365 / 12) * REQUEST_KINDS.reduce((sum, kind) => sum + perDay[kind] * PRICES[kind], 0);
  return { perDay, dollarsPerMonth, longestSilenceMs, longestWaitMs };
}

function startMasters(world: World, archive: Archive): readonly Archiver[] {
  const logger = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const files = async () => new Map([['master/seal.key', utf8Bytes(SEAL_KEY)]]);
  return world.members.map(({ running }) => {
    assert(running !== undefined, 'all members run');
    const { member } = running;
    const archiver = new Archiver(member, { ...masterOptions(member), archive, logger, files, retention: RETENTION });
    const watch = new ArchiveWatch();
    const probe = () => watch.read({ store: archive.store, sealKey: SEAL_KEY, own: archiver.workingTimeline });
    every(world.clock, GENERATION_LIMITS.readArchiveMs, () => void probe());
    return archiver;
  });
}

/** Writes what kubelets and the compactor write while nothing happens. */
function startNodes(world: World): void {
  const { clock, prng } = world;
  const repeat = (everyMs: number, work: (time: string) => unknown): unknown =>
    clock.after(everyMs * prng.unit(), () => {
      const run = (): unknown => work(new Date(clock.wallMs()).toISOString());
      run();
      every(clock, everyMs, run);
    });
  for (let i = 0; i < NODES; i++) {
    repeat(300_000, (lastHeartbeatTime) =>
      put(world, `minions/n${i}`, { status: { conditions: [{ lastHeartbeatTime }] } }),
    );
  }
  // One Lease stands for all: each heartbeat has a renewal, and more would only make it larger.
  repeat(9000, (renewTime) => put(world, 'leases/kube-node-lease/n0', { spec: { renewTime } }));
  repeat(300_000, async () => {
    const revision = await put(world, 'compact_rev_key', {});
    await world.leader?.running?.client.compact({ revision: revision - 1, physical: false });
  });
}

async function put(world: World, key: string, object: object): Promise<number> {
  const request = { ...EMPTY_PUT_REQUEST, key: `/registry/${key}`, value: utf8Bytes(JSON.stringify(object)) };
  return (await world.leader?.running?.client.put(request))?.header?.revision ?? 0;
}

/** Reads what a drill reads. */
async function prove(archive: Archive): Promise<void> {
  const plan = await planRestore(archive, { type: 'latest' });
  await newestFiles(archive, plan.listing.timeline);
  const how = { archive, raiseTo: undefined, dropAuth: true, backend: await memoryBackend() };
  const { point } = await fromAnyBase(plan, (base) => restoreInto(plan, base, how));
  const query = { revision: point.revision, records: new Map(), sealKey: SEAL_KEY, belongsTo: () => true };
  await readArchiveEvidence(archive, await archive.timelines(), query);
}

/** Counts as S3 does, with one request for each page of a listing. */
export class CountingStore extends MemoryStore {
  requests = noRequests();
  onSegment: (segment: Segment) => void = () => undefined;

  override put(name: string, content: Pieces): Promise<void> {
    this.requests.put++;
    parseSegment({ name, sizeBytes: 0 }).forEach(this.onSegment);
    return super.put(name, content);
  }

  override get(name: string): AsyncGenerator<Uint8Array, void> {
    this.requests.get++;
    return super.get(name);
  }

  override async list(prefix: string, after?: string, limit?: number): Promise<readonly StoredObject[]> {
    const found = await super.list(prefix, after, limit);
    this.requests.list += Math.max(1, Math.ceil(found.length / S3_LIMITS.pageKeys));
    return found;
  }

  override remove(name: string): Promise<void> {
    this.requests.delete++;
    return super.remove(name);
  }
}
