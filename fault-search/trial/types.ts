import type { FailedCommand } from '../commands.ts';
import type { ConvergenceWait, Repair } from '../convergence.ts';
import type { Fault } from '../fault.ts';
import type { Finding } from '../finding.ts';
import type { Recording, Reference } from '../reference.ts';
import type { Replica } from '../replica.ts';
import type { TimelineRecord } from '../timeline.ts';
import type { Warning } from '../verdict.ts';

/** What a run does, as plain data. */
export interface TrialOrder {
  readonly faults: readonly Fault[];
  /** The step after which to stop, and the length of a long wait in it. A control run waits there in any state. */
  readonly last?: { readonly step: number; readonly waitMs: number } | undefined;
  /** Whether a long wait cancels the faults of later steps, so that other runs can try them meanwhile. */
  readonly withdraws?: boolean | undefined;
}

export interface TrialPlan extends TrialOrder {
  /** Returns the reference with its latest corrections. Without one, every step waits for the whole recovery time. */
  readonly reference: () => Reference | undefined;
  /** Called with the run so far while findings await their repair. Reports whether to go on waiting. */
  readonly onDivergence?: ((result: TrialResult) => boolean | Promise<boolean>) | undefined;
  /** Called when those findings are gone. */
  readonly onConvergence?: ((repair: Repair | undefined) => void) | undefined;
  /** Called with true when the run starts to do nothing but wait, and with false when that ends. */
  readonly onIdle: (isIdle: boolean) => void;
}

/** What a run showed, as plain data. It has snapshots only if no fault occurred. */
export interface TrialResult extends Recording {
  /** The differences of a fault-free run from the baseline, which do not end it. */
  readonly variations: readonly Finding[];
  /** The problems of the first step that had any. */
  readonly findings: readonly Finding[];
  readonly warnings: readonly Warning[];
  readonly repairs: readonly Repair[];
  /** Describes how the machine held the run up, if it has findings or is a control run. */
  readonly starvation: string | undefined;
  /** The time that the run lost to a busy machine. */
  readonly lostMs: number;
  /** The last step that ran. */
  readonly step: number;
  /** Why the run proves nothing, if it does not. */
  readonly inconclusive: string | undefined;
  readonly fired: readonly Fault[];
  readonly timeline: TimelineRecord;
}

/** The decisions in which runs with and without faults differ. */
export interface Judge {
  /** The wait that a stuck or failing command gets, if any. */
  readonly repairWait: ConvergenceWait | undefined;
  /** Waits for the end of a step whose command has exited, and returns the findings that end the run. */
  concludeStep(failed: FailedCommand | undefined): Promise<readonly Finding[]>;
  /** Called after the last step, unless that had findings. `check` runs the user's checks. */
  concludeRun(check: () => Promise<readonly Finding[]>): Promise<readonly Finding[]>;
  /** Called when the program exits without a reason. Reports whether it is restarted. */
  restarts(replica: Replica, exit: Finding): boolean;
}
