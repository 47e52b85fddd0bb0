import type { LogOptions } from '../../../config/member/log-options.ts';
import type { SettingsJson } from '../../../config/settings.ts';
import type { Failure } from '../../process/ending.ts';
import type { MasterPaths, MasterRecord } from '../state/directory.ts';

/** The first message from a master to its API server's process. SIGTERM stops that process. */
export interface Assignment {
  /** The master's version. The installed files may have been replaced since it started. */
  readonly version: string;
  /** With the values that the master derives. */
  readonly settings: SettingsJson;
  readonly paths: MasterPaths;
  readonly record: MasterRecord;
  readonly log: LogOptions;
  /** The ID of the master's member, in hexadecimal. */
  readonly member: string;
}

/** The master's answer to each heartbeat. It is also sent when `silent` changes. */
export interface MemberState {
  readonly memberBytes: number;
  /** The members that the master's own reports as silent, in hexadecimal. */
  readonly silent: readonly string[];
  /** The SHA-256 that the file with the keys of the stored objects must have. */
  readonly encryptionDigest: string;
}

/** A message from the API server's process to its master. */
export type Report =
  /** `digest` is that of the shared keys which it has read. */
  | { readonly type: 'listening'; readonly port: number; readonly digest: string }
  | { readonly type: 'ready' }
  /** It cannot start, and waits to be killed, so that this message arrives before the exit. */
  | ({ readonly type: 'failed' } & Failure)
  | { readonly type: 'controllersExited'; readonly reason: string };
