import type { MemoryClaim } from '../../base/memory-claim.ts';
import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { RangeRequest } from '../../proto/gen/etcd.ts';
import type { Machine, RevisionPair } from '../../storage/machine/machine.ts';
import type { RangeResult } from '../../storage/mvcc/range.ts';
import { sizeOf } from '../apply/entry-values.ts';
import { fetchRevisions } from '../apply/fetch.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';

/** The plan of a read whose result is `T`. */
export type Plan<T> =
  | T
  | { readonly type: 'error'; readonly error: StoreError }
  | {
      readonly type: 'fetch';
      readonly revisions: readonly RevisionPair[];
      readonly finish: (values: readonly Uint8Array[]) => Plan<T>;
    };

/** The values that a read loads have exceeded the memory that it could claim. */
export class ValuesDoNotFit extends StoreError {
  constructor() {
    super('TOO_MANY_REQUESTS');
  }
}

type Reader = Pick<LocalMember, 'replica'>;

export interface PlannedRead<T> {
  /** Plans the read on the member's present state. */
  readonly plan: (machine: Machine) => Plan<T>;
  /** The claim of a caller whose memory counts, and the bytes that it has reserved for the response. */
  readonly memory?: MemoryClaim | undefined;
  readonly reservedBytes?: number;
}

/** A store in this process, which is read without a barrier or a user. */
export interface LocalStore {
  readonly machine: Machine;
  /** Errors: see `runRead`. */
  range(request: RangeRequest): Promise<RangeResult>;
}

/** Returns the present state of a member. */
export function storeOf(member: Reader): LocalStore {
  return {
    get machine() {
      return member.replica.machine;
    },
    range: async (request) => runRead<RangeResult>(member, { plan: (machine) => machine.range(request) }),
  };
}

/**
 * Runs a read, and returns a promise only if it needs values from the backend. If a compaction removes one of those
 * first, it plans again, so a read of the newest revision never fails with COMPACTED.
 * Errors: those of the plan; TOO_MANY_REQUESTS if the values do not fit into memory; CORRUPT; STOPPED; DiskError.
 */
export function runRead<T extends { readonly type: 'ready' }>(member: Reader, read: PlannedRead<T>): T | Promise<T> {
  const plan = read.plan(member.replica.machine);
  if (plan.type === 'error') throw plan.error;
  return plan.type === 'ready' ? plan : complete(member, plan, read);
}

async function complete<T extends { readonly type: 'ready' }>(
  member: Reader,
  first: Plan<T>,
  read: PlannedRead<T>,
): Promise<T> {
  const plannedAt = member.replica.machine.compactRevision;
  let plan = first;
  try {
    while (plan.type === 'fetch') plan = plan.finish(await fetch(member, plan.revisions, { ...read, plannedAt }));
  } catch (error) {
    if (error instanceof DiskError && error.code === 'CORRUPT') throw new StoreError('CORRUPT');
    if (error instanceof StoreError && error.code === 'COMPACTED') return runRead(member, read);
    throw error;
  }
  if (plan.type === 'error') throw plan.error;
  return plan;
}

/** Claims each value and its copy in the response. It does not wait for memory, as such reads would wait for each other. */
async function fetch(
  { replica }: Reader,
  revisions: readonly RevisionPair[],
  { memory, reservedBytes = 0, plannedAt }: Omit<PlannedRead<unknown>, 'plan'> & { readonly plannedAt: number },
): Promise<readonly Uint8Array[]> {
  const claim = (bytes: number): void => {
    if (bytes > 0 && memory?.take('responses', bytes) === false) throw new ValuesDoNotFit();
  };
  claim(2 * sizeOf(revisions) - reservedBytes);
  // A list must not push out the values that are in use.
  const displaces = revisions.length <= MEMORY_LIMITS.displacingRows;
  const onPiece = (piece: readonly RevisionPair[], values: readonly Uint8Array[]): void => {
    let oldBytes = 0;
    for (const [i, at] of piece.entries()) {
      const value = values[i] as Uint8Array;
      if (at.sizeBytes === undefined) oldBytes += 2 * value.length + MEMORY_LIMITS.oldRowBytes;
      else replica.machine.cache(at, value, { displaces });
    }
    claim(oldBytes);
  };
  return fetchRevisions(replica.writer, revisions, { plannedAt, onPiece });
}
