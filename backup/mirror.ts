import type { KvClient, WatchStream } from '../client/kv-client.ts';
import type { Logger } from '../io/interfaces.ts';
import { sleep } from '../io/timers.ts';
import type { Member } from '../member/member.ts';
import type { CommandBody } from '../proto/command.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_WATCH_CREATE_REQUEST,
  type Event,
  EventType,
  type RequestOp,
} from '../proto/gen/etcd.ts';
import { messageOf } from './archive-error.ts';
import { MIRROR_LIMITS } from './limits.ts';

/** The copy cannot continue from its revision and must start again from a snapshot. */
class OutOfStep extends Error {}

export interface MirrorOptions {
  readonly source: KvClient;
  /** The id of the source's cluster when the copy was made. */
  readonly clusterId: bigint;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/**
 * Keeps a private member equal to another store, by turning each revision of a watch into one transaction. The member
 * must have been restored from a snapshot of that store, have no other writers, and not expire leases.
 */
export class Mirror {
  readonly #member: Member;
  readonly #options: MirrorOptions;
  #isFailing = false;

  constructor(member: Member, options: MirrorOptions) {
    this.#member = member;
    this.#options = options;
  }

  /** Copies until the signal aborts or the member stops, or returns the reason why a new snapshot is needed. */
  async run(): Promise<string | undefined> {
    const { logger, signal } = this.#options;
    while (!signal.aborted && this.#member.isRunning) {
      try {
        await this.#watch();
      } catch (error) {
        if (error instanceof OutOfStep) return error.message;
        if (!this.#isFailing && !signal.aborted) logger.error({ error: messageOf(error) }, 'cannot follow the store');
        this.#isFailing = true;
        await sleep(this.#member.io.clock, MIRROR_LIMITS.retryMs, signal);
      }
    }
    return undefined;
  }

  /** Copies from one stream. A silent stream is replaced, because its connection may be dead. */
  async #watch(): Promise<void> {
    const { source, signal } = this.#options;
    const member = this.#member;
    await member.readBarrier(member.deadline());
    await this.#checkSource();
    await this.#dropUnusedLeases();
    const stream = source.watch({ requireLeader: true });
    const close = (): void => stream.close();
    signal.addEventListener('abort', close);
    try {
      const startRevision = member.machine.revision + 1;
      stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '\0', rangeEnd: '\0', startRevision });
      const untilMs = member.io.clock.nowMs() + MIRROR_LIMITS.streamMs;
      while (!signal.aborted && member.io.clock.nowMs() < untilMs && (await this.#copyNext(stream)));
    } finally {
      signal.removeEventListener('abort', close);
      close();
    }
  }

  async #checkSource(): Promise<void> {
    const { source, clusterId } = this.#options;
    // A linearizable call, so that a lagging member is not mistaken for a store that went back in time.
    const request = { compare: [], success: [], failure: [] };
    const { header } = await source.txn(request, { timeoutMs: MIRROR_LIMITS.callMs });
    if (header?.clusterId !== clusterId) throw new OutOfStep('another cluster answers at the endpoints');
    if (header.revision < this.#member.machine.revision)
      throw new OutOfStep('the store went back to an older revision');
  }

  /** Reports whether the stream is still open. */
  async #copyNext(stream: WatchStream): Promise<boolean> {
    const cancel = this.#member.io.clock.after(MIRROR_LIMITS.silenceMs, () => stream.close());
    const responses = await stream.next().finally(cancel);
    for (const { compactRevision, canceled, cancelReason, events } of responses ?? []) {
      if (compactRevision > 0) throw new OutOfStep(`the store was compacted at revision ${compactRevision}`);
      if (canceled) throw new Error(`the watch was canceled: ${cancelReason}`);
      if (this.#isFailing) this.#options.logger.info({}, 'following the store again');
      this.#isFailing = false;
      await this.#copy(events);
    }
    return responses !== undefined;
  }

  async #copy(events: readonly Event[]): Promise<void> {
    const revisions = new Map<number, RequestOp[]>();
    for (const event of events) {
      const { key, value, lease, modRevision } = decodeKeyValue(event.kv ?? new Uint8Array(0));
      if (lease !== 0n && this.#member.machine.lease(lease) === undefined) await this.#grant(lease);
      const ops = revisions.get(modRevision) ?? [];
      revisions.set(modRevision, ops);
      ops.push({
        request:
          event.type === EventType.DELETE
            ? { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, key } }
            : { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, value, lease } },
      });
    }
    const all = [...revisions];
    for (let at = 0; at < all.length; at += MIRROR_LIMITS.window)
      await Promise.all(all.slice(at, at + MIRROR_LIMITS.window).map(([revision, ops]) => this.#commit(revision, ops)));
  }

  async #commit(revision: number, success: readonly RequestOp[]): Promise<void> {
    const body = { case: 'txn', txn: { compare: [], success, failure: [] } } as const;
    // After a failure, later revisions may have been applied without this one.
    const reached = await this.#propose(body).catch(messageOf);
    if (reached !== revision) throw new OutOfStep(`copying revision ${revision} gave ${reached}`);
  }

  /** A watch does not report leases, so the TTL is asked for. A lease that has already ended gets the shortest. */
  async #grant(ID: bigint): Promise<void> {
    const options = { timeoutMs: MIRROR_LIMITS.callMs };
    const { grantedTTL } = await this.#options.source.leaseTimeToLive({ ID, keys: false }, options);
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
