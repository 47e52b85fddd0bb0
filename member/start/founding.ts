import { Backoff } from '../../base/backoff.ts';
import type { MemberId } from '../../base/brand.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { PeerFounding } from '../../proto/gen/peer.ts';
import { pause } from '../clients/deadline.ts';
import { beginGeneration, type MemberGeneration } from '../generation/generation.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { type FoundingRecord, foundersFromWire, foundingToWire, NOT_FOUNDED, randomId } from './founding-record.ts';

export interface FoundingOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly self: MemberId;
  /** All members of the initial cluster, including this one. */
  readonly founders: readonly MemberId[];
  readonly record: FoundingRecord;
  /** How long members of an older cluster may take to connect. */
  readonly listenMs: number;
  /** Returns the members that can be asked: the other founders, and unknown members that have connected. */
  readonly others: () => readonly MemberId[];
  /** Exchanges founding records with another member. Errors: StoreError. */
  readonly ask: (member: MemberId, own: PeerFounding) => Promise<PeerFounding>;
  /** Makes the record durable. */
  readonly keep: (record: FoundingRecord) => Promise<void>;
  /** Called when the cluster is founded and this member may join consensus. */
  readonly onFounded: () => void;
  /**
   * Called when the cluster already exists and this member has lost its state. `empty` lists the founders without data,
   * including this one.
   */
  readonly onForgotten: (witness: MemberId, empty: readonly MemberId[]) => void;
  /** Called periodically with the founders that have not responded recently. */
  readonly onWaiting: (missing: readonly MemberId[]) => void;
  readonly onFailure: (error: unknown) => void;
}

/** The response of a founder that has no data. */
interface Heard {
  readonly directory: bigint;
  readonly atMs: number;
}

/**
 * Determines whether the cluster of a member with a new data directory is new too. Until that is certain, the member
 * neither votes nor serves.
 *
 * A founder that lost its disk looks like one that starts for the first time; only the others know the difference. A
 * cluster is therefore founded only when every founder has reported a new directory. The founder with the smallest id
 * then chooses the incarnation and records it with each founder's directory id. Each other founder adopts the record if
 * its own directory is listed, and has lost its data if not. contributing/founding.md explains why this never splits
 * a cluster in two.
 */
export class Founding {
  readonly #options: FoundingOptions;
  readonly #heard = new Map<MemberId, Heard>();
  readonly #asked = new Set<MemberId>();
  readonly #sinceMs: number;
  #record: FoundingRecord;
  #witness: MemberId | undefined;
  #reportedMs: number;
  readonly #backoff = new Backoff({
    firstMs: MEMBER_LIMITS.foundingFirstPauseMs,
    longestMs: MEMBER_LIMITS.foundingLastPauseMs,
  });
  /** Whether polling has ended. */
  #isSettled: boolean;
  #isStopped = false;
  #amended: Promise<unknown> = Promise.resolve();
  #cancelTimer: () => void = () => undefined;
  #settle: () => void = () => undefined;
  /** Resolves when this member joins consensus or is stopped. */
  readonly settled: Promise<void>;

  constructor(options: FoundingOptions) {
    this.#options = options;
    this.#record = options.record;
    this.#isSettled = options.record.incarnation !== NOT_FOUNDED;
    this.#sinceMs = options.clock.nowMs();
    this.#reportedMs = this.#sinceMs;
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

  /** Returns the record, first waiting for a pending write that would change it. */
  async latest(): Promise<FoundingRecord> {
    if (this.#isSettled && !this.isFounded) await this.settled;
    return this.#record;
  }

  /** Changes the generation of a founded cluster, durably and in the order of the calls. Errors: DiskError. */
  amend(change: (own: MemberGeneration) => MemberGeneration): Promise<void> {
    const amended = this.#amended.then(async () => {
      const record = { ...this.#record, generation: change(this.#record.generation) };
      if (record.generation === this.#record.generation || !this.isFounded || this.#isStopped) return;
      await this.#options.keep(record);
      this.#record = record;
    });
    this.#amended = amended.catch(() => undefined);
    return amended;
  }

  /** Resolves when no change of the generation is being written. */
  get amended(): Promise<unknown> {
    return this.#amended;
  }

  start(): void {
    if (this.#isSettled) return;
    for (const member of this.#options.others()) void this.#ask(member);
    this.#conclude();
    if (this.#isSettled) return;
    this.#cancelTimer = this.#options.clock.after(this.#backoff.nextMs(), () => this.start());
  }

  /** Called when a connection to `member` opens. */
  connected(member: MemberId): void {
    if (!this.#isSettled) void this.#ask(member);
  }

  stop(): void {
    this.#isStopped = true;
    this.#isSettled = true;
    this.#cancelTimer();
    this.#settle();
  }

  /** Processes another member's record, from its request or its response. */
  heard(from: MemberId, its: PeerFounding): void {
    if (this.#isSettled) return;
    const { self, clock, founders } = this.#options;
    if (its.incarnation === NOT_FOUNDED) {
      if (!founders.includes(from)) return;
      this.#heard.set(from, { directory: its.directory, atMs: clock.nowMs() });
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
      this.heard(member, await this.#options.ask(member, foundingToWire(this.#record, this.#options.clock.wallMs())));
    } catch {
      // retried in the next round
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
    // Only recent responses count, because a founder's disk may have been wiped again.
    const missing = others.filter(
      (member) => nowMs - (this.#heard.get(member)?.atMs ?? Number.NEGATIVE_INFINITY) > MEMBER_LIMITS.foundingFreshMs,
    );
    if (missing.length > 0) {
      this.#reportMissing(missing, nowMs);
      return;
    }
    if (others.every((member) => self < member)) {
      const directories = founders.map(
        (member) => [member, this.#heard.get(member)?.directory ?? this.#record.directory] as const,
      );
      void this.#found({ incarnation: randomId(random), founders: new Map(directories) }, { isFirst: true });
    }
  }

  #reportMissing(missing: readonly MemberId[], nowMs: number): void {
    if (nowMs - this.#reportedMs < MEMBER_LIMITS.foundingReportMs) return;
    this.#reportedMs = nowMs;
    this.#options.onWaiting(missing);
  }

  /**
   * Persists the founding before this member acts in the new cluster. The first founder waits for the others to persist
   * it too, because it needs their votes.
   */
  async #found(founding: Pick<FoundingRecord, 'incarnation' | 'founders'>, { isFirst = false } = {}): Promise<void> {
    const { clock, keep, others, ask, onFounded, onFailure } = this.#options;
    this.#isSettled = true;
    this.#cancelTimer();
    const generation = beginGeneration(clock.wallMs(), { isRestored: false });
    const record = { ...founding, directory: this.#record.directory, generation };
    try {
      await keep(record);
    } catch (error) {
      if (!this.#isStopped) onFailure(error);
      return;
    }
    if (this.#isStopped) return;
    this.#record = record;
    const notified = others().map((member) =>
      ask(member, foundingToWire(record, clock.wallMs())).catch(() => undefined),
    );
    if (isFirst) await Promise.race([Promise.all(notified), pause(clock, MEMBER_LIMITS.foundingLastPauseMs)]);
    this.#settle();
    if (!this.#isStopped) onFounded();
  }
}
