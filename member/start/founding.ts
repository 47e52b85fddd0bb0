import type { MemberId } from '../../base/brand.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { PeerFounding } from '../../proto/gen/peer.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import {
  type FoundingRecord,
  foundersFromWire,
  foundingToWire,
  NOT_FOUNDED,
  randomId,
  UNRECORDED,
} from './founding-record.ts';

export interface FoundingOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly self: MemberId;
  /** All members that the initial cluster names, this member included. */
  readonly founders: readonly MemberId[];
  readonly record: FoundingRecord;
  /** How long members of an older cluster may take to connect. */
  readonly listenMs: number;
  /** All members that can be asked: the other founders, and members that have connected without being known here. */
  readonly others: () => readonly MemberId[];
  /** Tells another member what this one knows, and resolves with what that one knows. Errors: StoreError. */
  readonly ask: (member: MemberId, own: PeerFounding) => Promise<PeerFounding>;
  /** Makes the record durable. */
  readonly keep: (record: FoundingRecord) => Promise<void>;
  /** The cluster is founded: from now on this member takes part. */
  readonly onFounded: () => void;
  /**
   * The cluster exists and has known this member, which has forgotten all of it. `empty`: the founders that have no
   * data, this one included.
   */
  readonly onForgotten: (witness: MemberId, empty: readonly MemberId[]) => void;
  /** Founders that have not been heard for a while. */
  readonly onWaiting: (missing: readonly MemberId[]) => void;
  readonly onFailure: (error: unknown) => void;
}

/** What a founder has said that has no data. */
interface Heard {
  readonly directory: bigint;
  /** It runs a version that founds without asking, and notes no incarnation. */
  readonly isOlder: boolean;
  readonly atMs: number;
}

/**
 * Finds out, for a member whose data directory is new, whether its cluster is new too. Until that is certain it neither
 * votes nor serves.
 *
 * A founder that lost its disk looks like one that starts for the first time: only the others can tell. So a cluster is
 * founded when every founder has said that its directory is new. The founder with the smallest id then draws the
 * incarnation, and notes it with the directory of each founder; the others take it over, each only if its own directory
 * is among them. A member that meets a founding without its directory in it has lost what it had. Why this never makes
 * two clusters of one: docs/internals/founding.md.
 */
export class Founding {
  readonly #options: FoundingOptions;
  readonly #heard = new Map<MemberId, Heard>();
  readonly #asked = new Set<MemberId>();
  readonly #sinceMs: number;
  #record: FoundingRecord;
  #witness: MemberId | undefined;
  #toldMs: number;
  #pauseMs: number = MEMBER_LIMITS.foundingFirstPauseMs;
  /** Nothing is asked any more. */
  #isSettled: boolean;
  #isStopped = false;
  #cancelTimer: () => void = () => undefined;
  #settle: () => void = () => undefined;
  /** Resolves when this member takes part, or is stopped. */
  readonly settled: Promise<void>;

  constructor(options: FoundingOptions) {
    this.#options = options;
    this.#record = options.record;
    this.#isSettled = options.record.incarnation !== NOT_FOUNDED;
    this.#sinceMs = options.clock.nowMs();
    this.#toldMs = this.#sinceMs;
    this.settled = new Promise((resolve) => {
      this.#settle = resolve;
    });
    if (this.#isSettled) this.#settle();
  }

  get record(): FoundingRecord {
    return this.#record;
  }

  /** Whether the cluster is founded as far as this member knows. */
  get isFounded(): boolean {
    return this.#record.incarnation !== NOT_FOUNDED;
  }

  /** The record once nothing is being written that would change it. */
  async latest(): Promise<FoundingRecord> {
    if (this.#isSettled && !this.isFounded) await this.settled;
    return this.#record;
  }

  start(): void {
    if (this.#isSettled) return;
    for (const member of this.#options.others()) void this.#ask(member);
    this.#conclude();
    if (this.#isSettled) return;
    this.#cancelTimer = this.#options.clock.after(this.#pauseMs, () => this.start());
    this.#pauseMs = Math.min(2 * this.#pauseMs, MEMBER_LIMITS.foundingLastPauseMs);
  }

  /** A connection with this member is there now. */
  connected(member: MemberId): void {
    if (!this.#isSettled) void this.#ask(member);
  }

  stop(): void {
    this.#isStopped = true;
    this.#isSettled = true;
    this.#cancelTimer();
    this.#settle();
  }

  /** What another member knows, which it asked with or answered. */
  heard(from: MemberId, its: PeerFounding): void {
    if (this.#isSettled) return;
    const { self, clock, founders } = this.#options;
    const isOlder = its.incarnation === UNRECORDED;
    if (its.incarnation === NOT_FOUNDED || (isOlder && !its.hasTakenPart)) {
      if (!founders.includes(from)) return;
      this.#heard.set(from, { directory: its.directory, isOlder, atMs: clock.nowMs() });
      this.#conclude();
      return;
    }
    const founding = { incarnation: its.incarnation, founders: foundersFromWire(its) };
    if (founding.founders.get(self) === this.#record.directory) void this.#found(founding);
    else this.#witness ??= from;
  }

  async #ask(member: MemberId): Promise<void> {
    if (this.#asked.has(member)) return;
    this.#asked.add(member);
    try {
      this.heard(member, await this.#options.ask(member, foundingToWire(this.#record)));
    } catch {
      // asked again at the next round
    } finally {
      this.#asked.delete(member);
    }
  }

  #conclude(): void {
    const { clock, self, founders, listenMs, random } = this.#options;
    const nowMs = clock.nowMs();
    if (this.#isSettled || nowMs - this.#sinceMs < listenMs) return;
    if (this.#witness !== undefined) {
      this.stop();
      this.#options.onForgotten(this.#witness, [self, ...this.#heard.keys()]);
      return;
    }
    const others = founders.filter((member) => member !== self);
    // Only what was said lately counts: a founder's disk may have been emptied again.
    const missing = others.filter(
      (member) => nowMs - (this.#heard.get(member)?.atMs ?? Number.NEGATIVE_INFINITY) > MEMBER_LIMITS.foundingFreshMs,
    );
    if (missing.length > 0) {
      this.#tellMissing(missing, nowMs);
      return;
    }
    if (others.some((member) => this.#heard.get(member)?.isOlder === true)) {
      void this.#found({ incarnation: UNRECORDED, founders: new Map() });
    } else if (others.every((member) => self < member)) {
      const directories = founders.map(
        (member) => [member, this.#heard.get(member)?.directory ?? this.#record.directory] as const,
      );
      void this.#found({ incarnation: randomId(random), founders: new Map(directories) }, { isFirst: true });
    }
  }

  #tellMissing(missing: readonly MemberId[], nowMs: number): void {
    if (nowMs - this.#toldMs < MEMBER_LIMITS.foundingTellMs) return;
    this.#toldMs = nowMs;
    this.#options.onWaiting(missing);
  }

  /**
   * Noted on disk before this member does anything in the new cluster. The first one gives the others time for that:
   * they are to vote for it.
   */
  async #found(founding: Omit<FoundingRecord, 'directory'>, { isFirst = false } = {}): Promise<void> {
    const { clock, keep, others, ask, onFounded, onFailure } = this.#options;
    this.#isSettled = true;
    this.#cancelTimer();
    const record = { ...founding, directory: this.#record.directory };
    try {
      await keep(record);
    } catch (error) {
      if (!this.#isStopped) onFailure(error);
      return;
    }
    if (this.#isStopped) return;
    this.#record = record;
    const told = others().map((member) => ask(member, foundingToWire(record)).catch(() => undefined));
    if (isFirst) await Promise.race([Promise.all(told), pause(clock, MEMBER_LIMITS.foundingLastPauseMs)]);
    this.#settle();
    if (!this.#isStopped) onFounded();
  }
}
