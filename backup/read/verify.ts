import { crc32 } from '../../base/crc32.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Archive, Listing, Timeline } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { type Chain, chainsOf, headOf } from '../chains.ts';
import { type Base, folderOf, type Point, pointText } from '../format/names.ts';
import { isSplit } from '../split.ts';
import { listArchive, listedProblems } from './plan.ts';
import { Replay } from './replay.ts';
import { IN_MEMORY, type ReplayBackend, type ReplaySpace } from './replay-space.ts';
import type { OnProgress } from './restore.ts';

/** The values that are in memory at a time. */
const PAGE_KEYS = 32;

export interface Verified {
  /** Empty if the archive is sound. Each problem names its object. */
  readonly problems: readonly string[];
  /** The newest point that a replay reached. */
  readonly latest: (Point & { readonly timeline: number }) | undefined;
  readonly bases: number;
  readonly entries: number;
  readonly agreedHashes: number;
}

export interface VerifyOptions {
  readonly timeline?: number | undefined;
  /** The result of `listArchive`, if the caller has it. */
  readonly listings?: readonly Listing[];
  readonly onProgress?: OnProgress | undefined;
  /** Where the replayed stores go. It holds two at a time. */
  readonly space?: ReplaySpace;
}

/**
 * Reads every object and replays every chain. The replay must reproduce the state hash after each entry, the hashes
 * that the members agreed on, and the content of the next base. Errors: ArchiveError if the archive cannot be read.
 */
export async function verifyArchive(archive: Archive, options: VerifyOptions = {}): Promise<Verified> {
  const listed = options.listings ?? (await listArchive(archive));
  const verified = await verifyListed(archive, listed, options);
  if (verified.problems.length === 0) return verified;
  // Pruning may have deleted objects meanwhile.
  const current = await listArchive(archive);
  const remaining = new Set(namesIn(current));
  return namesIn(listed).every((name) => remaining.has(name)) ? verified : verifyListed(archive, current, options);
}

const namesIn = (listings: readonly Listing[]): readonly string[] =>
  listings.flatMap(({ bases, segments, gaps }) => [...bases, ...segments, ...gaps].map(({ name }) => name));

async function verifyListed(archive: Archive, all: readonly Listing[], options: VerifyOptions): Promise<Verified> {
  const listings = all.filter(({ timeline }) => (options.timeline ?? timeline.number) === timeline.number);
  if (listings.length === 0) throw new ArchiveError('OUT_OF_RANGE', `there is no timeline ${options.timeline}`);
  const objects = listings.flatMap(({ bases, segments }) => [...bases, ...segments]);
  const totalBytes = objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let doneBytes = 0;
  const verifier = new Verifier(archive, options.space ?? IN_MEMORY, (sizeBytes) => {
    doneBytes += sizeBytes;
    options.onProgress?.(doneBytes, totalBytes);
  });
  // The last timeline sets the latest point, which a restore does not look for in a split one.
  for (const listing of listings.toSorted((a, b) => Number(isSplit(b.timeline)) - Number(isSplit(a.timeline)))) {
    for (const problem of listedProblems(listing, listings)) verifier.problems.add(problem);
    await verifier.timeline(listing).finally(() => verifier.discardAllBut(undefined));
  }
  const { latest, bases, entries, agreedHashes } = verifier;
  return { problems: [...verifier.problems], latest, bases, entries, agreedHashes };
}

class Verifier {
  readonly problems = new Set<string>();
  latest: Verified['latest'];
  bases = 0;
  entries = 0;
  agreedHashes = 0;
  readonly #archive: Archive;
  readonly #onBytes: (sizeBytes: number) => void;
  readonly #space: ReplaySpace;
  readonly #open = new Set<ReplayBackend>();

  constructor(archive: Archive, space: ReplaySpace, onBytes: (sizeBytes: number) => void) {
    this.#archive = archive;
    this.#space = space;
    this.#onBytes = onBytes;
  }

  async timeline(listing: Listing): Promise<void> {
    const { timeline, segments, gaps } = listing;
    if (timeline.id === '') return;
    const chains = chainsOf(listing);
    const head = headOf(listing);
    if (head === undefined || head.index > (chains.at(-1)?.end.index ?? 0)) {
      const what = head === undefined ? 'the timeline' : pointText(head);
      this.problems.add(`no base in ${folderOf(timeline.number, 'base')} leads to ${what}`);
    }
    const read = new Set<string>();
    for (const chain of chains) await this.#chain(listing, chain, read);
    const rest = [...segments, ...gaps, ...(await this.#archive.fileSets(timeline))];
    for (const { name } of rest) if (!read.has(name)) await this.#noting(this.#archive.check(timeline, name));
  }

  /** Deletes the stores of all other replays. */
  async discardAllBut(kept: Replay | undefined): Promise<void> {
    for (const backend of this.#open) {
      if (backend === kept?.backend) continue;
      this.#open.delete(backend);
      await backend.close();
    }
  }

  /** Replays from each base to the next, so that it holds at most two bases and one log. */
  async #chain({ timeline, segments }: Listing, { bases, end }: Chain, read: Set<string>): Promise<void> {
    let replay: Replay | undefined;
    for (const [i, base] of bases.entries()) {
      const loaded = await this.#noting(this.#load(timeline, base, replay));
      const current = loaded ?? replay;
      await this.discardAllBut(current);
      if (current === undefined) continue;
      const last = bases[i + 1]?.index ?? end.index;
      const own = segments.filter(({ first, index }) => index > current.mark.index && first <= last);
      const entries = current.entries;
      const agreedHashes = current.agreedHashes;
      const isStopped = await this.#noting(current.run(own, { isBeyond: (_, next) => next.index > last }));
      for (const { message } of current.damage) this.problems.add(message);
      if (isStopped === false && current.mark.index === last)
        for (const { name, first, index } of own) if (first <= index) read.add(name);
      this.entries += current.entries - entries;
      this.agreedHashes += current.agreedHashes - agreedHashes;
      const { index, revision, timeMs } = current.mark;
      this.latest = { timeline: timeline.number, index, revision, timeMs };
      replay = isStopped === undefined ? undefined : current;
    }
    if (replay !== undefined) await this.#noting(replay.machine());
  }

  /** Loads a base as a member would, and compares it with the result of the replay that led to it. */
  async #load(timeline: Timeline, base: Base, replayed: Replay | undefined): Promise<Replay> {
    const options = { archive: this.#archive, timeline, onBytes: this.#onBytes, hashesAll: true };
    const { memoryLimitBytes } = this.#space;
    const backend = await this.#space.open(base.sizeBytes);
    this.#open.add(backend);
    const loaded = await Replay.from(base, { ...options, backend, memoryLimitBytes });
    const content = await contentOf(loaded);
    this.bases++;
    const before = replayed?.mark.index === base.index ? await this.#noting(contentOf(replayed)) : undefined;
    if (before !== undefined && before !== content)
      this.problems.add(`${base.name} differs from the state that the previous base and the log produce`);
    return loaded;
  }

  /** Returns undefined, and records the problem, if `work` finds a fault in an object. */
  async #noting<T>(work: Promise<T>): Promise<T | undefined> {
    try {
      return await work;
    } catch (error) {
      if (!(error instanceof ArchiveError) || error.code === 'UNAVAILABLE') throw error;
      this.problems.add(error.message);
      return undefined;
    }
  }
}

/** Returns a digest of the state that does not depend on how far a compaction has proceeded. */
async function contentOf(replay: Replay): Promise<string> {
  const machine = await replay.machine();
  let keys = 0;
  for (let key = '\0'; ; ) {
    const page = await replay.range({ ...EMPTY_RANGE_REQUEST, key, rangeEnd: '\0', limit: PAGE_KEYS });
    keys = page.kvs.reduce((checksum, kv) => crc32(kv, checksum), keys);
    const last = page.kvs.at(-1);
    if (last === undefined) break;
    key = `${decodeKeyValue(last).key}\0`;
  }
  const { revision, compactRevision, stateHash, auth } = machine;
  const leases = machine.leaseIds().map(String).sort();
  return JSON.stringify([revision, compactRevision, stateHash.value, keys, leases, auth.revision, auth.enabled]);
}
