/** The states, inputs and outputs of `Lifecycle`. */

import type { ServerReport } from '../../master/run/runtime.ts';

export type Report<Type> = Extract<ServerReport, { readonly type: Type }>;

/** The phases of a process, in their order. It may skip any of them, and is `down` after its exit. */
export const PHASES = [
  'down',
  'loading',
  // Only in this phase does it get connections.
  'accepting',
  // It completes the handshakes of its last connections.
  'lingering',
  // It asks its clients to connect again.
  'retiring',
  'exiting',
] as const;

export type Phase = (typeof PHASES)[number];

/** What one process has reported. */
export interface Reported {
  listening?: Report<'listening'>;
  /** It reports its health once it has completed its start, or has found its KMS unavailable. */
  health?: Report<'health'>;
  hasStarted?: boolean;
  /** Whether it has ever passed its readiness checks. */
  isProven?: boolean;
  /** Why it was killed. */
  failure?: string;
}

/** The place of one process and its successors. */
export interface Slot {
  readonly index: number;
  phase: Phase;
  reported: Reported;
  /** During its replacement, which of the two processes it has. */
  replacing: 'old' | 'new' | undefined;
  /** When its phase ends, or when a new process must have made its next step. */
  deadlineMs: number;
  spawnedMs: number;
  /** The recent restarts, which delay the next. */
  restarts: number;
}

export type ProcessEvent =
  | { readonly type: 'listens' | 'stopsListening' | 'retired' | 'hangs' }
  | { readonly type: 'reports'; readonly report: ServerReport }
  | { readonly type: 'exited'; readonly how: string };

export type LifecycleEvent =
  | { readonly type: 'start' | 'stop' | 'tick' }
  /** `silent` has the processes that have not been heard recently. */
  | { readonly type: 'replace'; readonly mustBeReady: boolean; readonly silent: readonly number[] }
  | { readonly type: 'process'; readonly index: number; readonly event: ProcessEvent };

export type Signal = 'SIGTERM' | 'SIGKILL';

export type LifecycleEffect =
  | { readonly type: 'spawn' | 'retire'; readonly index: number }
  | { readonly type: 'signal'; readonly index: number; readonly signal: Signal }
  | { readonly type: 'report'; readonly report: ServerReport }
  | { readonly type: 'openPort' | 'closePort' | 'stopped' }
  | { readonly type: 'replaced'; readonly failure: string | undefined };
