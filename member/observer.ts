import type { HistogramSample } from '../base/histogram.ts';
import type { MemoryUse } from '../base/memory-claim.ts';
import type { ClockFault } from './background/clock-comparison.ts';
import type { PeerEvent } from './peers/peers.ts';

/** An event in a member, for its log. Ids are 64 bits; the observer decides how to print them. */
export type MemberEvent =
  | PeerEvent
  | {
      readonly type: 'started';
      readonly clusterId: bigint;
      readonly memberId: bigint;
      readonly applied: number;
      readonly replayed: number;
      /** Whether the member loaded a checkpoint and the later rows, instead of every row. */
      readonly fromCheckpoint: boolean;
    }
  /** The data directory has an earlier format, and is converted before the member starts. */
  | { readonly type: 'convertingDirectory'; readonly fromFormat: number; readonly toFormat: number }
  /** A long start or import has read this much. */
  | { readonly type: 'loading'; readonly doneBytes: number; readonly totalBytes: number }
  /** The member's name and client URLs are published to the cluster. */
  | { readonly type: 'published' }
  | { readonly type: 'repaired'; readonly tornBytes: number }
  /** A fenced member has begun to copy another member's state. */
  | { readonly type: 'rebuilding'; readonly from: bigint; readonly index: number }
  /** It could not, and stays fenced. */
  | { readonly type: 'rebuildDelayed'; readonly reason: string; readonly retryMs: number }
  /** A damaged backend was replaced with another member's state. One that did not open was moved to `aside`. */
  | {
      readonly type: 'rebuilt';
      readonly reason: string;
      readonly aside?: string;
      readonly from: bigint;
      readonly index: number;
    }
  /** A received snapshot was damaged, or did not fit on the disk. It was rejected and is requested again. */
  | { readonly type: 'snapshotRefused'; readonly reason: string }
  | { readonly type: 'leaderChanged'; readonly leader: bigint; readonly term: number; readonly isSelf: boolean }
  | { readonly type: 'snapshotInstalled'; readonly index: number; readonly durationMs: number }
  | { readonly type: 'snapshotFailed'; readonly reason: string }
  /** The leader no longer has the log or the snapshot that a follower needs, which therefore gets a new snapshot. */
  | { readonly type: 'catchUpAbandoned'; readonly peer: bigint; readonly reason: string }
  /** A long snapshot has been received up to here. */
  | { readonly type: 'snapshotReceiving'; readonly index: number; readonly doneBytes: number }
  /** The index was saved for the next start. */
  | { readonly type: 'checkpointSaved'; readonly revision: number; readonly bytes: number; readonly durationMs: number }
  | { readonly type: 'memoryLimitChanged'; readonly limitBytes: number }
  | { readonly type: 'checkpointFailed'; readonly reason: string }
  /** All stored revisions match their checksums. */
  | { readonly type: 'storeVerified'; readonly bytes: number; readonly durationMs: number }
  /** A long sweep or copy has examined this much. */
  | { readonly type: 'storeSweeping'; readonly doneBytes: number; readonly totalBytes: number }
  /** Dead rows stay on disk, because rewriting the live ones beside them needs more free space. */
  | { readonly type: 'spaceNotReclaimed'; readonly neededBytes: number; readonly advice: string }
  | { readonly type: 'logCompacted'; readonly index: number }
  | { readonly type: 'storeCompacted'; readonly revision: number }
  | { readonly type: 'storeSwept'; readonly revision: number; readonly rows: number; readonly durationMs: number }
  | { readonly type: 'leasesExpired'; readonly count: number }
  | { readonly type: 'membersChanged'; readonly members: number }
  | { readonly type: 'alarm'; readonly memberId: bigint; readonly alarm: string; readonly isActive: boolean }
  | { readonly type: 'authFailed'; readonly user: string }
  /** HashKV matches that of `agreeing` other members. */
  | { readonly type: 'hashesCompared'; readonly revision: number; readonly agreeing: number }
  /** HashKV differs. `members` has the hexadecimal ids of the members that differ. */
  | { readonly type: 'hashesDiffer'; readonly revision: number; readonly agreeing: number; readonly members: string }
  /** The member no longer trusts its own state and serves no clients. */
  | { readonly type: 'fenced'; readonly reason: string }
  /** The member was the leader and handed over to a follower. */
  | { readonly type: 'steppedDown'; readonly reason: StepDownReason; readonly waitedMs: number }
  /** The cluster cannot be founded until the `missing` founders confirm that they have no data. */
  | { readonly type: 'waitingForFounders'; readonly missing: string; readonly reason: string }
  /** The cluster knows this member, but its data directory is new or rolled back. It must not rejoin under its id. */
  | { readonly type: 'forgotten'; readonly reason: string; readonly isRolledBack?: true }
  /** The member's clock differs from those of a majority, or no longer does. */
  | { readonly type: 'wrongClock'; readonly fault: ClockFault }
  | { readonly type: 'wrongClockOver' }
  /** The voters from which this leader hears nothing, in hexadecimal. Empty when they are back or it stops leading. */
  | { readonly type: 'silentPeers'; readonly peers: readonly string[] }
  /** The member is running out of a resource, or has enough of it again. */
  | {
      readonly type: 'shortage' | 'shortageOver';
      readonly resource: Shortage;
      readonly freeBytes: number;
      readonly cause?: MemoryCause;
      readonly advice?: string;
    }
  | {
      readonly type: 'slowWrite' | 'slowRead' | 'slowDisk' | 'slowProcess';
      readonly waitedMs: number;
      readonly cause: string;
    }
  /** The stored state needs most of the memory that is available for it. */
  | {
      readonly type: 'memoryLow';
      readonly neededBytes: number;
      readonly availableBytes: number;
      readonly cause: MemoryCause;
      readonly advice: string;
    }
  /** Since the last such event, calls or connections were rejected or cut off for lack of memory. */
  | {
      readonly type: 'memoryBusy';
      readonly rejected: number;
      readonly cutOff: number;
      readonly claimedBytes: Readonly<Record<MemoryUse, number>>;
      readonly advice: string;
    }
  | { readonly type: 'removed' }
  /** A peer claims that this member was removed, but has itself left the cluster. */
  | { readonly type: 'peerSeceded'; readonly peer: bigint; readonly reason: string }
  | { readonly type: 'failed'; readonly reason: string }
  /** The log or the backend could not be written because the disk is full. The member has stopped. */
  | { readonly type: 'diskFull'; readonly reason: string }
  | { readonly type: 'stopped' };

/** The resource that a member is running out of. */
export type Shortage = 'disk space' | 'memory';

/** The part of a member's memory that an operator should reduce. */
export type MemoryCause = 'keys' | 'history' | 'leases' | 'auth' | 'connections';

/** The reason why a leader stepped down. */
export type StepDownReason = 'corrupt' | 'slow-disk' | 'slow' | 'wrong-clock';

/** Receives a member's events as they happen. */
export interface MemberObserver {
  report(event: MemberEvent): void;
}

/** One sample of a metric, under etcd's name so that existing dashboards work. */
export type MetricSample =
  | (MetricName & { readonly type: 'counter' | 'gauge'; readonly value: number })
  | (MetricName & { readonly type: 'histogram'; readonly value: HistogramSample });

/** Samples with the same name and different labels are adjacent. */
interface MetricName {
  readonly name: string;
  readonly help: string;
  readonly labels?: Readonly<Record<string, string>>;
}
