import type { UsageReport } from '../../base/usage-report.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { SeatSource } from '../filters/fairness/seat-claims.ts';

/** A server's place among the processes that share one port. */
export interface WorkerSlot {
  /** From 0. */
  readonly index: number;
  readonly count: number;
}

/** The contents of /metrics, /metrics/slis and the usage report. */
export interface ServerReports {
  readonly metrics: () => Promise<string>;
  readonly indicators: () => Promise<string>;
  readonly usage: () => Promise<UsageReport>;
}

/** What a server needs in order to appear as one with the other workers. */
export interface WorkerRole extends WorkerSlot, SeatSource {
  /** Whether it stops while the others continue, so that the port stays ready and among the endpoints. */
  readonly isReplaced: boolean;
  /**
   * Returns why the processes cannot serve together. It waits for a dispatcher that hangs, as new connections and
   * audited requests do, so that balancers find the server silent.
   */
  checkOthers(): Promise<string | undefined>;
  /** Offers this server's state to the others, and returns the reports of all workers together. */
  share(own: ServerReports, accounts: Accounts): ServerReports;
}

const ALONE: WorkerSlot = { index: 0, count: 1 };

/** Reports whether a server does the work that is needed once for each port, such as running the controllers. */
export const isPrimary = ({ index }: WorkerSlot = ALONE): boolean => index === 0;

/** Reports whether it renews the port's endpoint. Two workers do, so that the endpoint outlasts the loss of one. */
export const keepsEndpoint = ({ index }: WorkerSlot = ALONE): boolean => index < 2;
