import type { ClientFault, FaultHook, InjectedFault, RecordedRequest } from '../fault-injection/types.d.ts';
import type { Trigger } from './fault.ts';
import type { Fixture } from './fixture.ts';
import type { Replica } from './replica.ts';

/** A point of a run. The write, or the run, waits for the work that is due then. */
export type Moment =
  /** Before a write is applied, or after it is applied and before its response is sent. */
  | { readonly type: 'before' | 'after'; readonly write: Trigger }
  /** Before a step's command starts, after it has exited, and after the cluster has settled. */
  | { readonly type: 'start' | 'exit' | 'settled'; readonly step: number };

/** What a fault can use. */
export interface FaultContext {
  readonly fixture: Fixture;
  readonly frozen: Set<string>;
  /** Schedules work. It gets the request if the moment is a write. */
  at(moment: Moment, work: (request: RecordedRequest | undefined) => Promise<void>): void;
  /** Starts work that the current step waits for, except while `spansSteps` returns true. */
  background(work: () => Promise<void>, spansSteps?: () => boolean): void;
  /** Declares from now on for which replicas an exit is a correct reaction. */
  expectExits(isExpected: (replica: Replica) => boolean): void;
  aimAtAll(fault: ClientFault, onFired?: FaultHook): Promise<InjectedFault[]>;
  /** Records that the fault has begun, and at which request. */
  begin(request?: RecordedRequest): void;
}
