/**
 * The rule by which an earlier cluster continues beside one that was restored or recovered from it. Members, masters and
 * balancers all apply it. Times are in milliseconds, by the monotonic clock of the process that holds them.
 */

/** The time in which a cluster has had a leader, apart from elections. */
export interface Period {
  readonly sinceMs: number;
  /** When it last had a leader. */
  readonly lastMs: number;
}

/** A period as it travels between machines, whose clocks differ. */
export interface PeriodAges {
  readonly ageMs: number;
  readonly leaderlessMs: number;
}

/** Tracks a cluster's current period, from own observations and from those of others. */
export class QuorumPeriod {
  readonly #interruptionMs: number;
  #period: Period | undefined;

  /** A longer time without a leader ends the period. */
  constructor(interruptionMs: number) {
    this.#interruptionMs = interruptionMs;
  }

  at(nowMs: number): Period | undefined {
    return this.#unlessOver(this.#period, nowMs);
  }

  agesAt(nowMs: number): PeriodAges | undefined {
    const period = this.at(nowMs);
    const ageOf = (timeMs: number): number => Math.max(0, Math.round(nowMs - timeMs));
    return period && { ageMs: ageOf(period.sinceMs), leaderlessMs: ageOf(period.lastMs) };
  }

  /** Records that the cluster has a leader now. */
  noteLeader(nowMs: number): void {
    this.#period = { sinceMs: this.at(nowMs)?.sinceMs ?? nowMs, lastMs: nowMs };
  }

  /** Adds what another process knew at `atMs`, so that the period outlasts a rolling restart. */
  adopt({ ageMs, leaderlessMs }: PeriodAges, atMs: number): void {
    const other = this.#unlessOver({ sinceMs: atMs - ageMs, lastMs: atMs - leaderlessMs }, atMs);
    if (other === undefined) return;
    const own = this.at(atMs) ?? other;
    this.#period = { sinceMs: Math.min(own.sinceMs, other.sinceMs), lastMs: Math.max(own.lastMs, other.lastMs) };
  }

  #unlessOver(period: Period | undefined, nowMs: number): Period | undefined {
    return period !== undefined && nowMs - period.lastMs <= this.#interruptionMs ? period : undefined;
  }
}

/** What an earlier cluster does about a successor. It waits while the facts are incomplete. */
export type Succession = 'continue' | 'stop' | 'wait';

/**
 * An earlier cluster continues if it has kept its quorum since before its successor began, or for `probationMs`.
 * `beganMs` is undefined while it is not known.
 */
export function judgeSuccessor(
  beganMs: number | undefined,
  period: Period | undefined,
  { nowMs, probationMs = Number.POSITIVE_INFINITY }: { readonly nowMs: number; readonly probationMs?: number },
): Succession {
  if (period === undefined) return 'stop';
  if (nowMs - period.sinceMs >= probationMs) return 'continue';
  if (beganMs === undefined) return 'wait';
  if (beganMs < period.sinceMs) return 'stop';
  // A cluster that has had no leader since then may be the one whose loss the successor repairs.
  return period.lastMs >= beganMs ? 'continue' : 'wait';
}

/** How long a cluster may lack a leader, and how long after that it still stops for a successor. */
export const SUCCESSION_LIMITS = { interruptionMs: 15_000, probationMs: 5 * 60_000 } as const;
