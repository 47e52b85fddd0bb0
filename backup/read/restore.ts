import { compareBytes, EMPTY_BYTES, utf8Bytes } from '../../base/bytes.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { compactRow, META } from '../../storage/machine/rows.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { type Archive, ORIGIN_ROW } from '../archive.ts';
import { ArchiveError, isDamage } from '../archive-error.ts';
import type { Base, Point, Segment } from '../format/names.ts';
import { latestText, type Plan, planRestore, type Target } from './plan.ts';
import { Replay, type ReplayOptions, type Stop } from './replay.ts';

/** Called as work proceeds. The total is an estimate. */
export type OnProgress = (doneBytes: number, totalBytes: number) => void;

/** The store as it was at a point of the archive. */
export interface PastState {
  /** Answers ranges, leases and users. It holds the current values; older ones are in `backend`. */
  readonly machine: Machine;
  readonly backend: Backend;
  readonly point: Point;
}

/** Returns the store's state at a time or revision, in memory. Errors: ArchiveError. */
export async function stateAt(archive: Archive, target: Target, timeline?: number): Promise<PastState> {
  const plan = await planRestore(archive, target, timeline);
  return fromAnyBase(plan, async (base) => {
    const backend = await memoryBackend();
    const { machine, mark } = await replayTo(plan, base, { archive, backend });
    return { machine, backend, point: mark };
  });
}

export function memoryBackend(): Promise<Backend> {
  return new MemoryBackends({ isVolatile: true }).open('archive', 'revisionsApart');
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

export interface RestoreOptions {
  readonly archive: Archive;
  /** The backend of a new member, or an empty one. */
  readonly backend: Backend;
  /** The revision that the restored store starts at, with all earlier ones compacted; undefined keeps the history. */
  readonly raiseTo: number | undefined;
  readonly dropAuth: boolean;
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
 * Writes the keys, history, leases and users at the plan's target to a backend. Members, alarms and the applied
 * position belong to the old cluster and are omitted. Errors: ArchiveError, DiskError.
 */
export async function restoreInto(plan: Plan, base: Base, options: RestoreOptions): Promise<Restored> {
  const { archive, backend, raiseTo, dropAuth, onProgress } = options;
  const last: BackendOp[] = [];
  const keeps = (op: BackendOp): boolean => {
    // A row without a value records an earlier raise of the revision. A store has at most one.
    if (op.space === 'revision') return op.op === 'delete' || op.value.length > 0 || raiseTo === undefined;
    if (op.space === 'meta') return compareBytes(op.key, META.compact) === 0;
    return op.space === 'lease' || (op.space === 'auth' && !dropAuth);
  };
  const { machine, mark } = await replayTo(plan, base, { archive, backend, keeps, onProgress });
  last.push({ op: 'put', space: 'meta', key: ORIGIN_ROW, value: utf8Bytes(plan.listing.timeline.id) });
  if (raiseTo !== undefined) {
    last.push({ op: 'put', space: 'revision', key: encodeRevisionKey(raiseTo, 0, false), value: EMPTY_BYTES });
    last.push(compactRow(raiseTo));
  }
  await backend.write(last, { sync: true });
  return { point: mark, keys: machine.size().keys, leases: machine.leaseIds().length };
}

/** Estimates the number of bytes that a restore from `base` reads. */
export function bytesToRead(plan: Plan, base: Base): number {
  const { target } = plan;
  return segmentsAfter(plan, base)
    .filter(({ revision }) => target.type !== 'revision' || revision <= target.revision)
    .filter(({ timeMs }) => target.type !== 'time' || timeMs <= target.timeMs)
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, base.sizeBytes);
}

async function replayTo(
  plan: Plan,
  base: Base,
  { onProgress, ...options }: Omit<ReplayOptions, 'timeline'> & { readonly onProgress?: OnProgress | undefined },
): Promise<Replay> {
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
  const isStopped = await replay.run(segmentsAfter(plan, base), stopAt(target));
  const { mark, damage } = replay;
  if (isStopped || mark.index >= end.index) return replay;
  if (target.type === 'revision' && mark.revision === target.revision) return replay;
  const cause = damage.map(({ message }) => message).join('; ') || `entry ${mark.index + 1} is missing`;
  throw new ArchiveError(damage[0]?.code ?? 'MISSING', `${cause}; before that, ${latestText(mark)}`);
}

function segmentsAfter({ listing, end }: Plan, base: Base): readonly Segment[] {
  return listing.segments.filter(({ index }) => index > base.index && index <= end.index);
}

function stopAt(target: Target): Stop {
  if (target.type === 'revision') return { isBeyond: (current) => current.revision >= target.revision };
  return { isBeyond: (_, next) => target.type === 'time' && next.timeMs > target.timeMs };
}
