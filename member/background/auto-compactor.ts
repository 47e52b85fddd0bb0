/** The auto-compaction mode: retain a period of history or a number of revisions. */
export type AutoCompaction =
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  | { readonly mode: 'revision'; readonly retention: number };

/** The store's revision, and whether this member is the one that proposes compactions. */
export interface CompactionView {
  readonly revision: number;
  readonly isLeader: boolean;
}

/** Decides on every tick whether to compact, and at which revision. */
export interface AutoCompactor {
  tick(nowMs: number, view: CompactionView): number | undefined;
  /** Called when a requested revision has been compacted, by this member or another. */
  compacted(revision: number, nowMs: number): void;
}

export function autoCompactorOf(setting: AutoCompaction | undefined): AutoCompactor | undefined {
  if (setting === undefined) return undefined;
  return setting.mode === 'periodic'
    ? new PeriodicCompactor(setting.retentionMs)
    : new RevisionCompactor(setting.retention);
}

const HOUR_MS = 3_600_000;
/** The revision is sampled, and a failed compaction retried, this many times per compaction interval. */
const LOOKS_PER_INTERVAL = 10;

/**
 * Retains the history of the last `retentionMs`. The interval is one hour, or the retention if that is shorter. It
 * samples the revision ten times per interval, and compacts once per interval at the sample taken one retention ago.
 * Every member samples, so that a new leader can continue. Source: etcd api/v3compactor/periodic.go.
 */
export class PeriodicCompactor implements AutoCompactor {
  readonly #intervalMs: number;
  readonly #checkMs: number;
  readonly #maxNoted: number;
  /** The first compaction waits for a whole retention, later ones for the interval. */
  #waitMs: number;
  #noted: number[] = [];
  #nextCheckMs: number | undefined;
  #lastRevision = 0;
  #lastMs = 0;

  constructor(retentionMs: number) {
    this.#intervalMs = Math.min(retentionMs, HOUR_MS);
    this.#checkMs = this.#intervalMs / LOOKS_PER_INTERVAL;
    this.#maxNoted = Math.floor(retentionMs / this.#checkMs) + 1;
    this.#waitMs = retentionMs;
  }

  tick(nowMs: number, { revision, isLeader }: CompactionView): number | undefined {
    if (this.#nextCheckMs === undefined) {
      this.#lastMs = nowMs;
      this.#note(revision, nowMs);
      return undefined;
    }
    if (nowMs < this.#nextCheckMs) return undefined;
    const [oldest = 0] = this.#noted;
    this.#note(revision, nowMs);
    const isDue = oldest !== this.#lastRevision && nowMs - this.#lastMs >= this.#waitMs;
    if (!isLeader || !isDue) return undefined;
    this.#waitMs = this.#intervalMs;
    return oldest;
  }

  compacted(revision: number, nowMs: number): void {
    this.#lastRevision = revision;
    this.#lastMs = nowMs;
  }

  #note(revision: number, nowMs: number): void {
    this.#nextCheckMs = nowMs + this.#checkMs;
    this.#noted.push(revision);
    if (this.#noted.length > this.#maxNoted) this.#noted.shift();
  }
}

const REVISION_CHECK_MS = 300_000;

/** Retains the last `retention` revisions, checking every five minutes. Source: etcd api/v3compactor/revision.go. */
export class RevisionCompactor implements AutoCompactor {
  readonly #retention: number;
  #nextCheckMs: number | undefined;
  #lastRevision = 0;

  constructor(retention: number) {
    this.#retention = retention;
  }

  tick(nowMs: number, { revision, isLeader }: CompactionView): number | undefined {
    const nextMs = this.#nextCheckMs;
    if (nextMs !== undefined && nowMs < nextMs) return undefined;
    this.#nextCheckMs = nowMs + REVISION_CHECK_MS;
    if (nextMs === undefined || !isLeader) return undefined;
    const wanted = revision - this.#retention;
    return wanted > 0 && wanted !== this.#lastRevision ? wanted : undefined;
  }

  compacted(revision: number): void {
    this.#lastRevision = revision;
  }
}
