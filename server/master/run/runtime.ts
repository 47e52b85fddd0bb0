import type { WorkerSlot } from '../../../apiserver/composition/worker.ts';
import type { LogOptions } from '../../../config/member/log-options.ts';
import type { SettingsJson } from '../../../config/settings.ts';
import type { restoreMaster } from '../../backup/restore-master.ts';
import type { OpenMember } from '../../member/open.ts';
import type { Failure } from '../../process/ending.ts';
import type { Logger } from '../../process/log.ts';
import type { ChildExit } from '../../process/supervisor.ts';
import type { RunDrill } from '../backup/reconcilers.ts';
import type { ReconcilerStatus } from '../reconciler/reconciler.ts';
import type { MemberRuntime } from '../start/voter.ts';
import type { MasterRecord } from '../state/directory.ts';

/** The parts of a master that have sockets or processes of their own. `server/master-process` has the real ones. */
export interface MasterRuntime extends MemberRuntime {
  createLogger(options: LogOptions, base: Readonly<Record<string, string>>): Logger;
  /** Takes the values of --apiserver-workers and --quota-backend-bytes. */
  preloadApiServer(workers: string, quotaBytes: number): PreloadedApiServer;
  readonly runDrill: RunDrill;
  /** A real process loads this code only when it restores. */
  readonly restoreMaster: typeof restoreMaster;
}

/** An API server's process that waits for its assignment. */
export interface PreloadedApiServer {
  /** The number of processes that will serve requests. */
  readonly workers: number;
  supervise(parent: ApiServerParent): ApiServerChild;
  /** Ends the process unless it has been started. */
  discard(): void;
}

/** An API server's process, which is restarted whenever it exits. */
export interface ApiServerChild {
  start(): void;
  kill(): unknown;
  /** Replaces its workers one at a time, if it has several. Errors: Error if a new one fails. */
  readonly replace?: ((options: { readonly mustBeReady: boolean }) => Promise<void>) | undefined;
  /** Drains it, and resolves when it has exited. It stays down until `start`. */
  stop(graceMs: number): Promise<void>;
}

/** The master, as the supervisor of its API server sees it. */
export interface ApiServerParent {
  readonly member: Pick<OpenMember, 'kv' | 'followSilence' | 'quorum'>;
  /** Called for each new process. */
  assign(): Promise<Assignment>;
  /** Returns the SHA-256 that the file with the keys of the stored objects must have. */
  digestEncryption(): string;
  /** Called once the previous call has settled, so that the kubeconfig exists when the server counts as ready. */
  onReport(report: ServerReport): unknown;
  onExit(exit: Pick<ChildExit, 'how' | 'againMs'>): void;
}

/** The first message from a master to its API server's process. SIGTERM stops that process. */
export interface Assignment {
  /** The master's version. The installed files may have been replaced since it started. */
  readonly version: string;
  /** With the values that the master derives. */
  readonly settings: SettingsJson;
  readonly root: string;
  readonly record: MasterRecord;
  readonly log: LogOptions;
  /** The ID of the master's member, in hexadecimal. */
  readonly member: string;
  /** The number of workers that a dispatcher starts, and the place that it gives each. */
  readonly workers?: number;
  readonly worker?: WorkerSlot;
}

/** A message from the API server's process to its master. */
export type ServerReport =
  /** `digest` is that of the shared keys which it has read. */
  | { readonly type: 'listening'; readonly port: number; readonly digest: string }
  /** It has completed its start. */
  | { readonly type: 'ready' }
  /** Sent periodically after that. `problem` names a check of /readyz that fails. */
  | {
      readonly type: 'health';
      readonly problem?: string | undefined;
      /** Whether one of several workers has exited, and its successor has not been ready yet. */
      readonly lacksWorker?: boolean;
      readonly reconcilers: readonly ReconcilerStatus[];
    }
  /** It cannot start, and waits to be killed, so that this message arrives before the exit. */
  | ({ readonly type: 'failed' } & Failure)
  | { readonly type: 'workerExited'; readonly worker: number; readonly reason: string; readonly againMs: number }
  | { readonly type: 'controllersExited'; readonly reason: string };
