import type { SourceHealth } from '../../backup/source-health.ts';
import type { Archiver } from '../../backup/write/archiver.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { KubeContext } from '../../kube-client/kubeconfig.ts';
import type { Omissions } from '../recording/format.ts';

interface CommonSettings {
  readonly archive: ArchiveSettings;
  readonly dataDir: string;
  readonly metricsUrls: readonly string[];
  readonly afterTimeline: number | undefined;
}

export interface FollowStoreSettings extends CommonSettings {
  readonly connection: KvClientOptions;
}

export interface FollowClusterSettings extends CommonSettings {
  readonly context: KubeContext;
  readonly omissions: Omissions;
}

/** The parts of `keelson backup follow` that have a status. There is no archiver while a copy is being made. */
export interface FollowParts {
  readonly source: SourceHealth;
  archiver: Archiver | undefined;
  /** Set while a Kubernetes cluster is recorded. */
  recorder?: { readonly failure: string | undefined } | undefined;
}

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
