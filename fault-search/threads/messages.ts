import type { Repair } from '../convergence.ts';
import type { Isolation } from '../pod/isolation.ts';
import type { Release } from '../pod/release.ts';
import type { Reference } from '../reference.ts';
import type { Settings } from '../settings.ts';
import type { TrialOrder, TrialResult } from '../trial/types.ts';

/** The settings as plain data. A thread gets them at its start. */
export interface ThreadSettings extends Omit<Settings, 'deploy' | 'fork' | 'note'> {
  readonly deploy: { readonly isolation: Isolation; readonly release: Release } | undefined;
}

/** A message to a thread. `id` identifies a run. */
export type Request =
  | ({ readonly type: 'reference' } & Pick<Reference, 'runs' | 'ignore'>)
  | { readonly type: 'run'; readonly id: number; readonly order: TrialOrder }
  /** The response to `diverged`. */
  | { readonly type: 'wait'; readonly id: number; readonly goesOn: boolean }
  | { readonly type: 'cancel'; readonly id: number };

/** A message from a thread about one of its runs. */
export type RunEvent = { readonly id: number } & (
  | { readonly type: 'diverged' | 'ended'; readonly result: TrialResult }
  | { readonly type: 'converged'; readonly repair: Repair | undefined }
  | { readonly type: 'idle'; readonly isIdle: boolean }
  /** Only a CannotTest has `output`. */
  | { readonly type: 'failed'; readonly message: string; readonly output: readonly string[] | undefined }
);

export type ThreadEvent = RunEvent | { readonly type: 'ready' } | { readonly type: 'note'; readonly text: string };
