import type { MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { HashKVResponse } from '../../proto/gen/etcd.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { CorruptChecks } from '../config.ts';
import type { MemberEvent } from '../observer.ts';
import { compareHashes, comparisonEvent, type HashComparison, hashesOfOthers, hashOf } from './hash-comparison.ts';

export interface CorruptCheckOptions extends CorruptChecks {
  readonly clock: Clock;
  readonly self: MemberId;
  readonly machine: () => Machine;
  readonly isFenced: () => boolean;
  /** Compute HashKV on this member (`hash`) and on a peer (`ask`). */
  readonly hash: (revision: number) => Promise<HashKVResponse>;
  readonly ask: (member: MemberId, revision: number) => Promise<HashKVResponse>;
  readonly onEvent: (event: MemberEvent) => void;
  /** Called when a majority of the voters has different data than this member. */
  readonly onOutvoted: (reason: string) => void;
  /** Called when the voters differ and no hash has a majority. */
  readonly onSplit: () => Promise<unknown>;
}

/**
 * Periodically compares this member's backend with those of the others, so that a row lost or changed at rest is
 * detected before a client reads it. Every member checks itself, one comparison at a time, and accuses only itself.
 * Source: etcd server/etcdserver/corrupt.go, PeriodicCheck and CompactHashCheck, which etcd runs only on the leader.
 */
export class CorruptCheck {
  readonly #options: CorruptCheckOptions;
  #nextMs: number;
  #nextCompactedMs: number;
  /** The last compact revision at which all voters were compared. */
  #comparedAt = 0;
  #isBusy = false;

  constructor(options: CorruptCheckOptions) {
    const { clock, everyMs, compactedEveryMs } = options;
    this.#options = options;
    this.#nextMs = clock.nowMs() + everyMs;
    this.#nextCompactedMs = clock.nowMs() + compactedEveryMs;
  }

  tick(): void {
    const { isFenced, machine } = this.#options;
    if (this.#isBusy || isFenced()) return;
    if (this.#isDue()) void this.#compare(machine().revision);
    else if (this.#isCompactedDue()) void this.#compareCompacted(machine().compactRevision);
  }

  #isDue(): boolean {
    const { clock, everyMs } = this.#options;
    if (everyMs === 0 || clock.nowMs() < this.#nextMs) return false;
    this.#nextMs = clock.nowMs() + everyMs;
    return true;
  }

  #isCompactedDue(): boolean {
    const { clock, machine, compactedEveryMs } = this.#options;
    if (compactedEveryMs === 0 || clock.nowMs() < this.#nextCompactedMs) return false;
    this.#nextCompactedMs = clock.nowMs() + compactedEveryMs;
    return machine().compactRevision > this.#comparedAt;
  }

  /**
   * Compares at the compact revision, where concurrent writes do not matter and no member that has compacted is behind.
   */
  async #compareCompacted(revision: number): Promise<void> {
    const comparison = await this.#compare(revision);
    const voters = this.#options.machine().conf().voters;
    const heard = new Set([...(comparison?.agreeing ?? []), this.#options.self]);
    if (voters.every((voter) => heard.has(voter))) this.#comparedAt = revision;
  }

  /**
   * Runs a comparison. Returns undefined if it fails, for example if the local hash cannot be computed; a later one
   * retries.
   */
  async #compare(revision: number): Promise<HashComparison | undefined> {
    this.#isBusy = true;
    try {
      return await this.#compared(revision);
    } catch {
      return undefined;
    } finally {
      this.#isBusy = false;
    }
  }

  async #compared(revision: number): Promise<HashComparison> {
    const { self, machine, hash, ask, onEvent, onOutvoted, onSplit } = this.#options;
    const own = hashOf(self, await hash(revision));
    const others = await hashesOfOthers(machine(), self, (member) => ask(member, revision));
    const comparison = compareHashes(own, others, machine().conf().voters);
    onEvent(comparisonEvent(revision, comparison));
    if (comparison.isOutvoted) onOutvoted(outvotedText(revision));
    else if (comparison.isSplit) await onSplit();
    return comparison;
  }
}

function outvotedText(revision: number): string {
  return `the rows of its backend up to revision ${revision} differ from those of the majority`;
}
