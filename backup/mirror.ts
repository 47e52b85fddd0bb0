import { messageOf } from '../base/error-message.ts';
import type { KvClient, WatchStream } from '../etcd-client/kv-client.ts';
import type { Clock } from '../io/interfaces.ts';
import { sleep } from '../io/timers.ts';
import { storeOf } from '../member/clients/planned-reads.ts';
import type { Member } from '../member/member.ts';
import type { CommandBody } from '../proto/command-rules.ts';
import {
  type Compare,
  CompareTarget,
  decodeKeyValue,
  EMPTY_COMPARE,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_WATCH_CREATE_REQUEST,
  type Event,
  EventType,
  type KeyValue,
  type RequestOp,
  WatchFilter,
  type WatchResponse,
} from '../proto/gen/etcd.ts';
import { MIRROR_LIMITS } from './limits.ts';
import { compareWithStore } from './mirror-compare.ts';
import type { Contact, MirrorSource } from './mirror-source.ts';

/** The copy cannot continue from its revision and must start again from a snapshot. */
export class OutOfStep extends Error {}

export interface MirrorOptions {
  readonly source: MirrorSource;
  /** The id of the source's cluster when the copy was made. */
  readonly clusterId: bigint;
  /** A copy that is behind this revision comes from an outdated data directory. */
  readonly archivedRevision: number;
  /** Reports whether the store's users or roles differ from the copy's. It is called at each probe. */
  readonly hasOtherAuth?: () => Promise<boolean>;
  readonly signal: AbortSignal;
}

interface Change extends KeyValue {
  readonly isDelete: boolean;
}

/**
 * Keeps a private member equal to another store, by turning each revision of a watch into one transaction. The member
 * must have been restored from a snapshot of that store, have no other writers, and not expire leases. Every revision
 * that it reaches is a state that the store had.
 */
export class Mirror {
  readonly #member: Member;
  readonly #clock: Clock;
  readonly #options: MirrorOptions;
  #wasVerified = false;

  constructor(member: Member, options: MirrorOptions) {
    this.#member = member;
    this.#clock = member.io.clock;
    this.#options = options;
  }

  /** Whether the copy has been found equal to the store at least once. */
  get wasVerified(): boolean {
    return this.#wasVerified;
  }

  /** Copies until the signal aborts or the member stops, or returns the reason why a new snapshot is needed. */
  async run(): Promise<string | undefined> {
    const { source, signal } = this.#options;
    while (!signal.aborted && this.#member.isRunning) {
      try {
        await this.#follow();
      } catch (error) {
        if (signal.aborted) break;
        source.health.fail(error);
        if (error instanceof OutOfStep) return error.message;
        await sleep(this.#clock, MIRROR_LIMITS.retryMs, signal);
      }
    }
    return undefined;
  }

  /** Verifies the copy against one member of the store, and copies from that member until something fails. */
  async #follow(): Promise<void> {
    const { source, archivedRevision, signal } = this.#options;
    await this.#member.readBarrier(this.#member.deadline());
    if (this.#member.machine.revision < archivedRevision) throw new OutOfStep('the copy is older than the archive');
    const { kv } = this.#check(await source.connect(signal), this.#member.machine.revision);
    const stream = kv.watch({ requireLeader: true });
    const ending = new AbortController();
    const end = (): void => {
      ending.abort();
      stream.close();
    };
    signal.addEventListener('abort', end);
    try {
      await this.#verify(kv, stream);
      const tasks = [this.#copyStream(kv, stream), this.#monitor(kv, ending.signal)];
      await Promise.race(tasks).finally(() => {
        end();
        return Promise.allSettled(tasks);
      });
    } finally {
      signal.removeEventListener('abort', end);
      end();
    }
  }

  /** `revision` is one that the copy had before the store answered. */
  #check(contact: Contact, revision: number): Contact {
    if (contact.clusterId !== this.#options.clusterId) throw new OutOfStep('another cluster answers at the endpoints');
    if (contact.revision < revision) throw new OutOfStep('the store went back to an older revision');
    return contact;
  }

  /**
   * Compares the copy with the store after the stream has answered once. A restore ends the stream, so any later event
   * on it continues the history that was compared.
   */
  async #verify(kv: KvClient, stream: WatchStream): Promise<void> {
    await untilAnswering(stream, this.#clock);
    const difference = await compareWithStore(storeOf(this.#member), kv, this.#options.signal);
    if (difference !== undefined) throw new OutOfStep(difference);
    this.#wasVerified = true;
  }

  /** Asks the store for its revision, to detect a dead stream, and reports when the copy has it. */
  async #monitor(kv: KvClient, signal: AbortSignal): Promise<void> {
    const { source } = this.#options;
    let goal: { readonly revision: number; readonly atMs: number } | undefined;
    let moved = { revision: 0, atMs: 0 };
    while (!signal.aborted && this.#member.isRunning) {
      const before = { revision: this.#member.machine.revision, atMs: this.#clock.nowMs() };
      const { revision } = this.#check(await source.probe(kv, signal), before.revision);
      if (before.revision >= revision || before.revision > moved.revision) moved = before;
      if (before.atMs - moved.atMs > MIRROR_LIMITS.silenceMs) throw new Error('the watch has stalled');
      const now = { revision, atMs: before.atMs };
      const reached = [now, goal].find((each) => each !== undefined && each.revision <= this.#member.machine.revision);
      if (reached !== undefined) source.health.confirm(reached.atMs);
      if (reached !== undefined || goal === undefined) goal = now;
      if (await this.#options.hasOtherAuth?.()) throw new OutOfStep('its users or roles have changed');
      await sleep(this.#clock, MIRROR_LIMITS.probeMs, signal);
    }
  }

  async #copyStream(kv: KvClient, stream: WatchStream): Promise<void> {
    // A watch that starts at the compact revision may lack its deletions, so this one starts a revision early.
    const startRevision = this.#member.machine.revision;
    stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '\0', rangeEnd: '\0', startRevision });
    for (let sweepAtMs = 0; ; ) {
      const revisions = new Map<number, Change[]>();
      for (const event of eventsOf(await stream.next())) {
        const change = { ...decodeKeyValue(event.kv ?? new Uint8Array(0)), isDelete: event.type === EventType.DELETE };
        if (change.modRevision <= startRevision) continue;
        if (change.lease !== 0n && this.#member.machine.lease(change.lease) === undefined)
          await this.#grant(kv, change.lease);
        const changes = revisions.get(change.modRevision) ?? [];
        revisions.set(change.modRevision, changes);
        changes.push(change);
      }
      await this.#copy(revisions);
      if (this.#clock.nowMs() < sweepAtMs) continue;
      await this.#dropUnusedLeases();
      sweepAtMs = this.#clock.nowMs() + MIRROR_LIMITS.sweepMs;
    }
  }

  /**
   * Proposes many revisions at once. Each is conditional on the last change of the one before it, so that none is
   * applied after another has failed.
   */
  async #copy(revisions: ReadonlyMap<number, readonly Change[]>): Promise<void> {
    const first = this.#member.machine.revision + 1;
    const skipped = [...revisions.keys()].findIndex((revision, i) => revision !== first + i);
    if (skipped >= 0) throw new OutOfStep(`the watch skipped revision ${first + skipped}`);
    const commits: Promise<void>[] = [];
    const written = new Set<string>();
    let previous: Change | undefined;
    for (const [revision, changes] of revisions) {
      commits.push(this.#commit(revision, { compare: previous ? [compareOf(previous)] : [], changes }));
      for (const { key, isDelete } of changes) if (!isDelete) written.add(key);
      previous = changes.at(-1);
      // The absence of a key does not prove its deletion if its creation may have failed.
      if (commits.length < MIRROR_LIMITS.window && !(previous?.isDelete && written.has(previous.key))) continue;
      await Promise.all(commits.splice(0));
      written.clear();
      previous = undefined;
    }
    await Promise.all(commits);
  }

  async #commit(revision: number, txn: { compare: readonly Compare[]; changes: readonly Change[] }): Promise<void> {
    const body = { case: 'txn', txn: { compare: txn.compare, success: txn.changes.map(opOf), failure: [] } } as const;
    const reached = await this.#propose(body).catch(messageOf);
    if (reached !== revision) throw new OutOfStep(`copying revision ${revision} gave ${reached}`);
  }

  /** A watch does not report leases, so the TTL is asked for. A lease that has already ended gets the shortest. */
  async #grant(kv: KvClient, ID: bigint): Promise<void> {
    const { grantedTTL } = await kv.leaseTimeToLive({ ID, keys: false }, { timeoutMs: MIRROR_LIMITS.callMs });
    await this.#propose({ case: 'leaseGrant', leaseGrant: { ID, TTL: Math.max(1, grantedTTL) } });
  }

  /** Revokes the leases without keys, which changes no revision. A watch does not report when they end. */
  async #dropUnusedLeases(): Promise<void> {
    const { machine } = this.#member;
    const unused = machine.leaseIds().filter((id) => machine.lease(id)?.keys.length === 0);
    for (let at = 0; at < unused.length; at += MIRROR_LIMITS.window) {
      const batch = unused.slice(at, at + MIRROR_LIMITS.window);
      await Promise.all(batch.map((ID) => this.#propose({ case: 'leaseRevoke', leaseRevoke: { ID } })));
    }
  }

  /** Returns the revision after the command. */
  async #propose(body: CommandBody): Promise<number> {
    const { outcome, revision } = await this.#member.propose(body, this.#member.deadline());
    if (outcome.type === 'error') throw outcome.error;
    return revision;
  }
}

/** Resolves when a new stream has answered once. */
export async function untilAnswering(stream: WatchStream, clock: Clock): Promise<void> {
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '\0', filters: [WatchFilter.NOPUT, WatchFilter.NODELETE] });
  const cancel = clock.after(MIRROR_LIMITS.callMs, () => stream.close());
  eventsOf(await stream.next().finally(cancel));
}

/** Returns the events of a stream's responses, or throws why the watch has ended. */
export function eventsOf(responses: readonly WatchResponse[] | undefined): readonly Event[] {
  if (responses === undefined) throw new Error('the watch has ended');
  return responses.flatMap(({ compactRevision, canceled, cancelReason, events }) => {
    if (compactRevision > 0) throw new OutOfStep(`the store was compacted at revision ${compactRevision}`);
    if (canceled) throw new Error(`the watch was canceled: ${cancelReason}`);
    return events;
  });
}

function opOf({ key, value, lease, isDelete }: Change): RequestOp {
  return {
    request: isDelete
      ? { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, key } }
      : { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, value, lease } },
  };
}

/** Returns the condition that a change has been applied. */
function compareOf({ key, modRevision, isDelete }: Change): Compare {
  const targetUnion = { case: 'modRevision', modRevision: isDelete ? 0 : modRevision } as const;
  return { ...EMPTY_COMPARE, key, target: CompareTarget.MOD, targetUnion };
}
