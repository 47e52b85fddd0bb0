import type { SourceHealth } from '../../backup/source-health.ts';
import type { FollowParts } from './follow-status.ts';

export interface Following {
  /** Receives the parts that have a status. */
  readonly parts: FollowParts;
  readonly signal: AbortSignal;
}

/** What `keelson backup follow` does differently for an etcd and for a Kubernetes cluster. */
export interface Follower {
  readonly health: SourceHealth;
  /** Archives one copy of the source, until the signal aborts or another copy is needed. */
  copyOnce(following: Following): Promise<void>;
  /** Reports whether an error is a failure of the source, which may pass. */
  isOutage(error: unknown): boolean;
  close(): Promise<void>;
}
