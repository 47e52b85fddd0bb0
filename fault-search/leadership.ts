import type { RecordedRequest } from '../fault-injection/types.d.ts';
import { type Finding, warningIf } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Change } from './observer.ts';
import { describeRequest, isForLease, isSuccess, objectOf, targetOf } from './requests.ts';
import { type Entry, ETCD_KEY } from './state/entry.ts';

/** The moment at which a replica got a lock, or at which it became free. */
interface Failover {
  readonly holder: string | undefined;
  readonly at: number;
}

/** A write that only a leader should send. */
interface Act {
  readonly request: RecordedRequest;
  readonly at: number;
  /** Whether a fault may have delayed it, which no client can detect. */
  readonly mayBeLate?: boolean;
}

interface Circumstances extends Pick<Act, 'mayBeLate'> {
  /** False for requests that any replica may send. */
  readonly needsLead: boolean;
  readonly isStarting?: boolean;
}

/**
 * Finds out from the outside which replica leads: the one that last wrote a Lease for which several replicas compete,
 * or the owner of the oldest etcd key with a lease in a queue. Leases are ordered by time, and keys by revision.
 */
export class Leadership {
  /** The number of successful writes to Leases. */
  leaseWrites = 0;
  /** By `namespace/name`. */
  readonly #leases = new Map<string, { readonly users: Set<string>; readonly failovers: Failover[] }>();
  /** The Leases that a replica used while the program started. */
  readonly #elections = new Set<string>();
  readonly #acts: Act[] = [];
  readonly #startupWrites = new Set<string>();
  /** The IDs of the writes that changed something. */
  readonly effective = new Set<number>();
  readonly #etcdWrites = new Map<number, RecordedRequest[]>();
  readonly #keyChanges: Change[] = [];
  readonly #etcdLeaseUsers = new Set<string>();

  /** Records a replica's request. */
  noteRequest(request: RecordedRequest, { needsLead, isStarting = false, mayBeLate = false }: Circumstances): void {
    const { user, api, atMs, revision } = request;
    if (api === 'etcd') {
      if (isForLease(request)) this.#etcdLeaseUsers.add(user);
      else if (request.isWrite && revision !== undefined)
        this.#etcdWrites.set(revision, [...(this.#etcdWrites.get(revision) ?? []), request]);
    } else if (isForLease(request)) this.#noteLease(request, isStarting);
    else if (needsLead && !isStarting) this.#acts.push({ request, at: atMs, mayBeLate });
    else if (needsLead && this.electionsOf(user).length === 0) this.#startupWrites.add(writtenBy(request));
  }

  noteChange(change: Change): void {
    if ((change.after ?? change.before)?.kind === ETCD_KEY) this.#keyChanges.push(change);
  }

  /** Whether several replicas compete for a Lease. */
  get electsByLease(): boolean {
    return this.#contested().length > 0;
  }

  /** Returns the replica that leads now, if there is an election. */
  leader(): string | undefined {
    return (this.#contested()[0] ?? this.#keyLocks()[0])?.at(-1)?.holder;
  }

  usesLease(user: string): boolean {
    return this.#etcdLeaseUsers.has(user) || [...this.#leases.values()].some(({ users }) => users.has(user));
  }

  /** Returns the Leases of elections that a replica wrote last, as `namespace/name`. Other Leases are the program's data. */
  electionsOf(user: string): readonly string[] {
    return [...this.#elections].filter((id) => this.#leases.get(id)?.failovers.at(-1)?.holder === user);
  }

  /** Returns the replica that created an etcd key. */
  ownerOf({ createRevision }: Entry): string | undefined {
    return this.#etcdWrites.get(createRevision)?.[0]?.user;
  }

  /** The objects that a replica wrote without leading. */
  get unelectedWrites(): readonly string[] {
    const acts = this.#acts.filter((act) => otherLeader(this.#contested(), act, 0) !== undefined);
    return [...new Set([...this.#startupWrites, ...acts.map(({ request }) => writtenBy(request))])];
  }

  /** Reports the worst write that a replica sent while another one held the Lease, other than to a `usual` object. */
  checkLeases(usual: readonly string[] = [...this.#startupWrites]): Finding | undefined {
    const acts = this.#acts.filter(({ request }) => !usual.includes(writtenBy(request)));
    // A conflict only means that the leader was faster this time.
    const isEffective = ({ id, code, isConditional }: RecordedRequest): boolean =>
      this.effective.has(id) || (code === 409 && isConditional === true);
    const harmful = acts.filter(({ request, mayBeLate }) => !mayBeLate && isEffective(request));
    const [failure, any] = [harmful, acts].map((some) =>
      firstViolation(this.#contested(), some, RUNNER_LIMITS.failoverGraceMs),
    );
    return failure ?? (any && warningIf(true, any));
  }

  /** Reports a key that a replica changed while another one held the lock. */
  checkKeys(): Finding | undefined {
    const acts = this.#keyChanges.flatMap(({ after }) => {
      // A transaction that fails returns the revision of an earlier write, which makes that write's author uncertain.
      const [request, ...others] = after?.lease === 0n ? (this.#etcdWrites.get(after.modRevision) ?? []) : [];
      if (after === undefined || request === undefined || others.some(({ user }) => user !== request.user)) return [];
      return [{ request: { ...request, name: after.name }, at: after.modRevision }];
    });
    return firstViolation(this.#keyLocks(), acts, 0);
  }

  #noteLease(request: RecordedRequest, isStarting: boolean): void {
    if (request.name === '') return;
    const id = `${request.namespace}/${request.name}`;
    const lease = this.#leases.get(id) ?? { users: new Set<string>(), failovers: [] };
    this.#leases.set(id, lease);
    if (isStarting) this.#elections.add(id);
    lease.users.add(request.user);
    if (!request.isWrite || !isSuccess(request)) return;
    this.leaseWrites++;
    if (lease.failovers.at(-1)?.holder !== request.user) lease.failovers.push({ holder: request.user, at: Date.now() });
  }

  #contested(): readonly (readonly Failover[])[] {
    return [...this.#leases.values()].filter(({ users }) => users.size > 1).map(({ failovers }) => failovers);
  }

  #keyLocks(): readonly (readonly Failover[])[] {
    const locks = new Map<string, { readonly queue: Map<string, Entry>; readonly failovers: Failover[] }>();
    for (const { before, after, revision } of this.#keyChanges) {
      const entry = after ?? before;
      if (entry === undefined || entry.lease === 0n) continue;
      // etcd's locks and elections name a key after its lease. Other programs compete for a single key.
      const name = entry.name.replace(/\/[0-9a-f]{8,}$|\/-?\d{8,}$/, '');
      const lock = locks.get(name) ?? { queue: new Map<string, Entry>(), failovers: [] };
      locks.set(name, lock);
      if (after === undefined) lock.queue.delete(entry.key);
      else lock.queue.set(entry.key, after);
      const [oldest] = lock.queue.values();
      lock.failovers.push({ holder: oldest && this.ownerOf(oldest), at: revision });
    }
    return [...locks.values()].map(({ failovers }) => failovers);
  }
}

const writtenBy = (request: RecordedRequest): string => `${targetOf(request)} ${objectOf(request)}`;

type Locks = readonly (readonly Failover[])[];

/** Returns who led instead of an act's sender. With several locks, one that is not another replica's is enough to act. */
function otherLeader(locks: Locks, { request, at }: Act, grace: number): string | undefined {
  const holders = locks.map((failovers) => {
    const last = failovers.findLast((failover) => failover.at <= at);
    return last !== undefined && last.at + grace <= at && last.holder !== request.user ? last.holder : undefined;
  });
  return holders.includes(undefined) ? undefined : holders[0];
}

function firstViolation(locks: Locks, acts: readonly Act[], grace: number): Finding | undefined {
  const act = acts.find((one) => otherLeader(locks, one, grace) !== undefined);
  if (act === undefined) return undefined;
  const text = `${act.request.user} sent "${describeRequest(act.request)}" while ${otherLeader(locks, act, grace)} was the leader`;
  return { kind: 'two-leaders', subject: 'the program', text };
}
