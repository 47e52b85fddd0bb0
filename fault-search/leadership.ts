import type { RecordedRequest } from '../fault-injection/types.d.ts';
import { overlappingTerms, type Term } from './elections.ts';
import type { Finding } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Change } from './observer.ts';
import { describeRequest, isForLease, isSuccess } from './requests.ts';
import { type Entry, ETCD_KEY } from './state/entry.ts';

/** The moment at which a replica got a lock, or at which it became free. */
interface Failover {
  readonly holder: string | undefined;
  readonly at: number;
}

/** A write that only a leader should send. */
interface Act extends Term {
  readonly text: string;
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
  readonly #etcdWrites = new Map<number, RecordedRequest[]>();
  readonly #keyChanges: Change[] = [];
  readonly #etcdLeaseUsers = new Set<string>();

  /** Records a replica's request. `needsLead` is false for writes that any replica may send. */
  noteRequest(
    request: RecordedRequest,
    { needsLead, isStarting = false }: { readonly needsLead: boolean; readonly isStarting?: boolean },
  ): void {
    const { user, api, atMs, revision } = request;
    if (api === 'etcd') {
      if (isForLease(request)) this.#etcdLeaseUsers.add(user);
      else if (request.isWrite && revision !== undefined)
        this.#etcdWrites.set(revision, [...(this.#etcdWrites.get(revision) ?? []), request]);
    } else if (isForLease(request)) this.#noteLease(request, isStarting);
    else if (needsLead) this.#acts.push(actOf(request, atMs));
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

  /** Reports a write that a replica sent while another one held the Lease. */
  checkLeases(): Finding | undefined {
    return firstViolation(this.#contested(), this.#acts, RUNNER_LIMITS.failoverGraceMs);
  }

  /** Reports a key that a replica changed while another one held the lock. */
  checkKeys(): Finding | undefined {
    const acts = this.#keyChanges.flatMap(({ after }) => {
      // A transaction that fails returns the revision of an earlier write, which makes that write's author uncertain.
      const [request, ...others] = after?.lease === 0n ? (this.#etcdWrites.get(after.modRevision) ?? []) : [];
      if (after === undefined || request === undefined || others.some(({ user }) => user !== request.user)) return [];
      return [actOf({ ...request, name: after.name }, after.modRevision)];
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

function actOf(request: RecordedRequest, at: number): Act {
  return { holder: request.user, transitions: 0, from: at, until: at, text: describeRequest(request) };
}

/** With several locks, a replica may act as long as one of them is not another replica's. */
function firstViolation(
  locks: readonly (readonly Failover[])[],
  acts: readonly Act[],
  grace: number,
): Finding | undefined {
  const leadersByLock = locks.map((failovers) => {
    const terms = failovers.flatMap(({ holder, at }, i): Term[] =>
      holder === undefined
        ? []
        : [{ holder, transitions: i, from: at + grace, until: failovers[i + 1]?.at ?? Infinity }],
    );
    return new Map(overlappingTerms([...terms, ...acts]));
  });
  const act = acts.find((one) => locks.length > 0 && leadersByLock.every((leaders) => leaders.has(one)));
  if (act === undefined) return undefined;
  const text = `${act.holder} sent "${act.text}" while ${leadersByLock[0]?.get(act)?.holder} was the leader`;
  return { kind: 'two-leaders', subject: 'the program', text };
}
