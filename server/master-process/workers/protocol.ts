/** The calls between a master, its dispatcher and the workers. They add to the messages of a single process. */

import type { AccountUse } from '../../../apiserver/accounts/accounts.ts';
import type { LogFileSettings } from '../../../apiserver/audit/log-file.ts';
import type { SeatClaim, SeatGrant } from '../../../apiserver/filters/fairness/seat-claims.ts';
import type { ListenAddress } from '../../../apiserver/http/port.ts';
import type { UsageReport } from '../../../base/usage-report.ts';
import type { Assignment } from '../../master/run/runtime.ts';
import type { MemoryUsage } from '../../process/memory-monitor.ts';

/** What a master serves to its dispatcher. */
export type MasterCalls = {
  /** Serves the store on the passed socket, and returns the current assignment. */
  assign(none: null): Assignment;
};

/** What a dispatcher serves to its master. */
export type PoolCalls = {
  replace(options: { readonly mustBeReady: boolean }): void;
};

/** What a dispatcher serves to each worker. */
export type DispatcherCalls = {
  /** Returns the port. The first time, it waits for all workers, so that the first clients are spread. */
  listen(address: ListenAddress): number;
  /** No connection follows the response. */
  stopListening(none: null): void;
  exchange(state: WorkerState): OthersState;
  claimSeats(claim: SeatClaim): SeatGrant;
  /** Returns a KMS seed that another worker has. */
  findSeed(id: string): Buffer | undefined;
  openAudit(file: LogFileSettings): void;
  /** Returns the error of each line, or null if it was written. */
  appendAudit(lines: readonly Buffer[]): readonly (string | null)[];
  metrics(none: null): string;
  indicators(none: null): string;
  usage(none: null): UsageReport;
};

/** What a worker serves to the dispatcher. */
export type WorkerCalls = {
  /** Serves the passed socket. */
  accept(none: null): void;
  /** Asks so many clients to connect again. */
  shed(connections: number): void;
  /** Announces a SIGTERM that is for this worker alone, and asks all its clients to connect again. */
  retire(none: null): void;
  knownSeed(id: string): Buffer | undefined;
  metrics(none: null): string | undefined;
  indicators(none: null): string | undefined;
  usage(none: null): UsageReport | undefined;
};

export interface WorkerState {
  /** The open connections that may carry new requests. */
  readonly connections: number;
  /** The total time in which its thread was busy. */
  readonly busyMs: number;
  readonly memory: MemoryUsage;
  /** The memory of the controllers' process, if this worker has one. */
  readonly controllers: MemoryUsage | undefined;
  readonly accounts: ReadonlyMap<string, AccountUse>;
  /** The revision of the revocations that it enforces. */
  readonly enforcedRevision: number;
}

/** The other workers together: the sums of their use, their fullest heap and their oldest revocations. */
export interface OthersState extends Omit<WorkerState, 'connections' | 'busyMs'> {
  readonly isStarting: boolean;
}
