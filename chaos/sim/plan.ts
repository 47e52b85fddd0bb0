import type { ProfileName } from '../profiles/names.ts';

/** Kinds of faults; a seed combines some of them. */
export const FAULT_GROUPS = ['network', 'process', 'power', 'disk', 'clock', 'members', 'restart'] as const;
export type FaultGroup = (typeof FAULT_GROUPS)[number];

/** The plan of a run, which follows from its seed. Times in milliseconds of true time. */
export interface Plan {
  /** The procedures of a life, if its seed does not draw them. */
  readonly procedures?: readonly string[];
  /** The name of the script that a life plays instead of procedures. */
  readonly script?: string;
  /** The API-server processes of each master of a life. Default: 1. */
  readonly processes?: number;
  readonly seed: number;
  /** The situation that the run aims at, in addition to random faults. */
  readonly profile: ProfileName;
  readonly members: number;
  readonly tickMs: number;
  /** How long faults happen; healing and the checks take additional time. */
  readonly durationMs: number;
  /** A long run in which little happens, instead of a short one with many faults. */
  readonly isQuiet: boolean;
  readonly clients: number;
  readonly workers: Workers;
  /** The share of their calls in which clients compact. */
  readonly compactions: number;
  /** The maximum pause between a client's calls. */
  readonly thinkMs: number;
  /** The maximum pause between faults. */
  readonly faultPauseMs: number;
  /** Members' keys are compared only at multiples of this revision, because each time reads all of them. Default: 1. */
  readonly comparesEvery?: number;
  /** The time between two checks of the operator, and roughly between two changes of the membership. */
  readonly operatorProbeMs: number;
  readonly operatorPauseMs: number;
  /** How long a watcher stays on one stream, at most. */
  readonly watchMs: number;
  readonly faults: readonly FaultGroup[];
  /** How far from 1 the speed of a member's clock may be. */
  readonly drift: number;
  readonly limits: {
    readonly compactEveryEntries: number;
    readonly catchUpEntries: number;
    readonly followerLogBytes: number;
    readonly walSegmentBytes: number;
    readonly walAllocateStepBytes: number;
    readonly checkpointKeys: number;
  };
  /** How long founders listen for a cluster that they may have forgotten. */
  readonly foundingListenMs: number;
  readonly raftLimits?: { readonly maxMessageBytes: number };
  readonly watchLimits: {
    readonly recentRevisions?: number;
    readonly outboxResponses?: number;
    readonly catchUpRevisions?: number;
    readonly catchUpBytes?: number;
  };
}

/** The number of clients of each kind, in addition to the register clients. */
export interface Workers {
  readonly transactions: number;
  readonly leases: number;
  readonly locks: number;
  readonly watches: number;
}

/** The parts of a plan that a caller may fix. `hours`: a long and quiet run instead of a short one with many faults. */
export interface PlanOptions {
  readonly profile?: ProfileName;
  readonly members?: number;
  readonly durationMs?: number;
  readonly faults?: readonly FaultGroup[];
  readonly hours?: number;
  readonly procedures?: readonly string[];
  readonly script?: string;
  readonly processes?: number;
}
