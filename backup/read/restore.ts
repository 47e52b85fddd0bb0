import { compareBytes, EMPTY_BYTES, utf8Bytes } from '../../base/bytes.ts';
import type { LocalStore } from '../../member/clients/planned-reads.ts';
import type { BackendOp } from '../../storage/backend/backend.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { compactRow, META } from '../../storage/machine/rows.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { type Archive, ORIGIN_ROW } from '../archive.ts';
import { ArchiveError, isDamage } from '../archive-error.ts';
import type { Base, Point, Segment } from '../format/names.ts';
import { REPAIR_ADVICE } from '../split.ts';
import { latestText, type Plan, planRestore, type Target } from './plan.ts';
import { Replay, type ReplayOptions, type Stop } from './replay.ts';
import { IN_MEMORY, type ReplayBackend, type ReplaySpace } from './replay-space.ts';

/** Called as work proceeds. The total is an estimate. */
export type OnProgress = (doneBytes: number, totalBytes: number) => void;

/** The store as it was at a point of the archive. */
export interface PastState extends LocalStore {
  /** Answers ranges, leases and users. The values that it does not cache are in `backend`. */
  readonly machine: Machine;
  /** The caller closes it, unless it is in memory. */
  readonly backend: ReplayBackend;
  readonly point: Point;
}

/** Returns the store's state at a time or revision. Errors: ArchiveError, DiskError. */
export async function stateAt(
  archive: Archive,
  target: Target,
  { timeline, space = IN_MEMORY }: { readonly timeline?: number | undefined; readonly space?: ReplaySpace } = {},
): Promise<PastState> {
  const plan = await planRestore(archive, target, timeline);
  return fromAnyBase(plan, async (base) => {
    const backend = await space.open(bytesToRead(plan, base));
    try {
      const replay = await replayTo(plan, base, { archive, backend, memoryLimitBytes: space.memoryLimitBytes });
      await backend.write(replay.state.otherRows());
      return {
        machine: await replay.machine(),
        range: (request) => replay.range(request),
        backend,
        point: replay.mark,
      };
    } catch (error) {
      await backend.close();
      throw error;
    }
  });
}

/** A base that cannot be loaded. */
class BadBase extends ArchiveError {}

/** Runs `attempt` with the nearest base and, if that is damaged, with each earlier one of the chain. */
export async function fromAnyBase<T>(
  { bases }: Plan,
  attempt: (base: Base) => Promise<T>,
  onDamage: (error: ArchiveError) => void = () => undefined,
): Promise<T> {
  const failures: string[] = [];
  for (const base of bases) {
    try {
      return await attempt(base);
    } catch (error) {
      if (!(error instanceof BadBase)) throw error;
      failures.push(error.message);
      if (failures.length < bases.length) onDamage(error);
    }
  }
  throw new ArchiveError('DAMAGED', `${failures.join('; ')}; no earlier base leads to this point`);
}

export interface RestoreOptions extends Pick<ReplayOptions, 'memoryLimitBytes'> {
  readonly archive: Archive;
  /** The backend of a new member, or an empty one. */
  readonly backend: ReplayBackend;
  /** The revision that the restored store starts at, with all earlier ones compacted; undefined keeps the history. */
  readonly raiseTo: number | undefined;
  readonly dropAuth: boolean;
  readonly hashesAll?: boolean;
  readonly onProgress?: OnProgress | undefined;
}

export interface Restored {
  readonly point: Point;
  readonly keys: number;
  readonly leases: number;
}

/**
 * Returns the revision at which a restored store starts: at least `bump` above every revision in the archive. It is
 * rounded up, so that members restored one after another agree even if the archive grows meanwhile.
 */
export function raisedRevision({ highestRevision }: Plan, bump: number): number | undefined {
  return bump === 0 ? undefined : (Math.ceil(highestRevision / bump) + 1) * bump;
}

/**
 * Returns the token of a restored cluster. The cluster id derives from it, so members that were restored to different
 * points reject each other.
 */
export function restoreToken(
  clusterToken: string,
  { listing, target, end }: Plan,
  { raiseTo = 0, dropAuth }: Pick<RestoreOptions, 'raiseTo' | 'dropAuth'>,
): string {
  const origin = [listing.timeline.id, JSON.stringify(target), target.type === 'latest' && end.index, raiseTo];
  return [clusterToken, ...origin, dropAuth].join('/');
}

/**
 * Writes the keys, history, leases and users at the plan's target to a backend. Members, alarms and the applied
 * position belong to the old cluster and are omitted. Errors: ArchiveError, DiskError.
 */
export async function restoreInto(plan: Plan, base: Base, options: RestoreOptions): Promise<Restored> {
  const { backend, raiseTo, dropAuth } = options;
  const replay = await replayTo(plan, base, options);
  const keys = replay.mark.keys ?? (await replay.machine()).size().keys;
  const last: BackendOp[] = replay.state.otherRows().filter(({ space, key }) => {
    if (space === 'meta') return compareBytes(key, META.compact) === 0;
    return space === 'lease' || (space === 'auth' && !dropAuth);
  });
  const leases = last.filter(({ space }) => space === 'lease').length;
  last.push({ op: 'put', space: 'meta', key: ORIGIN_ROW, value: utf8Bytes(plan.listing.timeline.id) });
  if (raiseTo !== undefined) {
    // The new raise replaces all earlier ones.
    for (const key of replay.state.raises) last.push({ op: 'delete', space: 'revision', key });
    last.push(...raiseRows(raiseTo));
  }
  await backend.write(last, { sync: true });
  return { point: replay.mark, keys, leases };
}

/** Returns the rows with which a store starts at a revision. A row without a value records that raise. */
export const raiseRows = (revision: number): readonly BackendOp[] => [
  { op: 'put', space: 'revision', key: encodeRevisionKey(revision, 0, false), value: EMPTY_BYTES },
  compactRow(revision),
];

/** Estimates the number of bytes that a restore from `base` reads. */
export function bytesToRead(plan: Plan, base: Base): number {
  const { target } = plan;
  return segmentsAfter(plan, base)
    .filter(({ revision }) => target.type !== 'revision' || revision <= target.revision)
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, base.sizeBytes);
}

type ReadOptions = Omit<ReplayOptions, 'timeline'> & { readonly onProgress?: OnProgress | undefined };

/** Replays a plan from `base`. Objects that a prune deleted after the plan was made are not damage. */
async function replayTo(plan: Plan, base: Base, options: ReadOptions): Promise<Replay> {
  try {
    return await replayListed(plan, base, options);
  } catch (error) {
    if (!isDamage(error)) throw error;
    const gaps = await options.archive.gaps(plan.listing.timeline);
    if (!gaps.some(({ first, last }) => first <= base.index && base.index < last)) throw error;
    throw new ArchiveError(
      'OUT_OF_RANGE',
      'the archive was pruned while it was read; run the command again to use the points that remain',
    );
  }
}

async function replayListed(plan: Plan, base: Base, { onProgress, ...options }: ReadOptions): Promise<Replay> {
  const { target, end, listing } = plan;
  const totalBytes = bytesToRead(plan, base);
  let doneBytes = 0;
  const onBytes = (sizeBytes: number): void => {
    doneBytes += sizeBytes;
    onProgress?.(doneBytes, totalBytes);
  };
  const replay = await Replay.from(base, { ...options, timeline: listing.timeline, onBytes }).catch(
    (error: unknown) => {
      throw isDamage(error) ? new BadBase(error.code, error.message) : error;
    },
  );
  const isStopped = await replay.run(segmentsAfter(plan, base), stopAt(plan)).catch((error: unknown) => {
    throw error instanceof ArchiveError ? withAdvice(error) : error;
  });
  const { mark, damage } = replay;
  if (isStopped || mark.index >= end.index) return replay;
  if (target.type === 'revision' && mark.revision === target.revision) return replay;
  const cause = damage.map(({ message }) => message).join('; ') || `entry ${mark.index + 1} is missing`;
  throw withAdvice(new ArchiveError(damage[0]?.code ?? 'MISSING', `${cause}; before that, ${latestText(mark)}`));
}

function withAdvice(error: ArchiveError): ArchiveError {
  const { code, message } = error;
  return code === 'DIVERGED' || code === 'FOREIGN' ? new ArchiveError(code, `${message}; ${REPAIR_ADVICE}`) : error;
}

function segmentsAfter({ listing, end }: Plan, base: Base): readonly Segment[] {
  return listing.segments.filter(({ first, index }) => index > base.index && first <= end.index);
}

function stopAt({ target, end, bracket }: Plan): Stop {
  if (target.type === 'revision') return { isBeyond: (current) => current.revision >= target.revision };
  if (target.type === 'latest') return { isBeyond: () => false };
  // The times of entries outside the bracket may be from a wrong clock.
  const from = bracket?.before.index ?? 0;
  return { isBeyond: (_, { index, timeMs }) => index > end.index || (index > from && timeMs > target.timeMs) };
}
