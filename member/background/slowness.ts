import type { Clock } from '../../io/interfaces.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberEvent } from '../observer.ts';

/** What a member is waiting for at one moment. */
export interface Waits {
  /** When the oldest unanswered write and linearizable read began. */
  readonly writeSinceMs: number | undefined;
  readonly readSinceMs: number | undefined;
  /** The elapsed time of the log write in progress. */
  readonly diskMs: number;
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly isBackendBehind: boolean;
}

export interface SlownessOptions {
  readonly clock: Clock;
  readonly tickMs: number;
  readonly slowMs: number;
  readonly waits: () => Waits;
  readonly onEvent: (event: MemberEvent) => void;
}

type SlowEvent = Extract<MemberEvent, { waitedMs: number; cause: string }>;

/** Warns of slow requests and disks. It samples on ticks, so it sees the cause while it lasts. */
export class Slowness {
  readonly #options: SlownessOptions;
  /** When each of the few combinations of type and cause may be reported again. */
  readonly #quietUntilMs = new Map<string, number>();
  /** When this member first knew a leader. Waiting is normal until then. */
  #servingSinceMs: number | undefined;
  #lastTickMs = 0;

  constructor(options: SlownessOptions) {
    this.#options = options;
  }

  tick(): void {
    const { clock, tickMs, slowMs } = this.#options;
    const nowMs = clock.nowMs();
    const waits = this.#options.waits();
    const lateMs = nowMs - this.#lastTickMs - tickMs;
    this.#lastTickMs = nowMs;
    const sinceMs = this.#servingSinceMs;
    if (sinceMs === undefined) {
      if (waits.hasLeader) this.#servingSinceMs = nowMs;
    } else if (lateMs >= slowMs / 2) {
      // Everything looks slow after a stall, including the disk.
      this.#report('slowProcess', lateMs, 'the process was busy with a large request, short of CPU, or paused');
    } else {
      const cause = causeOf(waits, slowMs);
      this.#report('slowDisk', waits.diskMs, DISK);
      this.#report('slowWrite', nowMs - Math.max(sinceMs, waits.writeSinceMs ?? nowMs), cause);
      this.#report('slowRead', nowMs - Math.max(sinceMs, waits.readSinceMs ?? nowMs), cause);
    }
  }

  #report(type: SlowEvent['type'], waitedMs: number, cause: string): void {
    const { slowMs, onEvent } = this.#options;
    if (waitedMs < slowMs || this.#lastTickMs < (this.#quietUntilMs.get(type + cause) ?? 0)) return;
    this.#quietUntilMs.set(type + cause, this.#lastTickMs + MEMBER_LIMITS.slowRepeatMs);
    onEvent({ type, waitedMs: Math.round(waitedMs), cause });
  }
}

const DISK = "this member's disk is slow to write the log";

function causeOf({ hasLeader, isLeader, diskMs, isBackendBehind }: Waits, slowMs: number): string {
  if (!hasLeader) return 'there is no leader';
  if (diskMs >= slowMs / 2) return DISK;
  if (isBackendBehind) return "this member's disk is slow to write the database";
  return isLeader ? "waiting for the followers' disks or the network" : 'waiting for the leader or the network';
}
