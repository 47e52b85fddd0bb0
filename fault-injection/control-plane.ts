import { rename, rm } from 'node:fs/promises';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { ControlPlaneFault } from './types.d.ts';

/** A cluster as control-plane faults act on it: in this process (`embed/`), or as processes (`keelson up`). */
export interface ControlPlane {
  readonly instances: readonly Instance[];
  /** The file that holds the backup. */
  readonly backupPath: string;
  /** Cuts both directions between two groups of store members, given by name, until the returned function is called. */
  part(group: readonly string[], others: readonly string[]): () => void;
  /** Rejects a fault that this cluster cannot have, before it has any effect. Errors: RangeError. */
  check?(fault: ControlPlaneFault): void;
}

/** A store member and the API server beside it. Calls that change whether it runs do not overlap. */
export interface Instance {
  readonly name: string;
  /** Returns a client of this member alone, or undefined if it is known to be down. */
  store(): KvClient | undefined;
  /** Crashes it, even if it is frozen. It stays down until `start`. */
  kill(): Promise<void>;
  /** Stops it cleanly. It stays down until `start`. */
  stop(): Promise<void>;
  /** Starts it unless it runs, and does not wait for it to be ready. */
  start(): Promise<void>;
  /** Resolves when its API server serves. Errors: a timeout. */
  ready(): Promise<void>;
  setFrozen(isFrozen: boolean): void;
  /** Sets whether the member finds its disk full. It outlasts restarts. */
  setDiskFull(isFull: boolean): void;
  /** Replaces the data of an instance that is down with a snapshot file. */
  restore(path: string, bumpRevision: number): Promise<void>;
  /** Opens another etcd endpoint, whose calls are intercepted as the user's, and returns its URL. It outlasts restarts. */
  serveUser(user: string): Promise<string>;
}

/** Moves the data aside for a restore. It is kept until the next one, in `DIR.before-restore`. */
export async function setAside(dataDir: string): Promise<void> {
  await rm(`${dataDir}.before-restore`, { recursive: true, force: true });
  await rename(dataDir, `${dataDir}.before-restore`);
}
