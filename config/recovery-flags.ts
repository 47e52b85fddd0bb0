/** The flags that all commands share which begin a generation. */

import type { Flags } from './values.ts';

export const ALLOW_DATA_LOSS = {
  'allow-data-loss': {
    type: 'switch',
    help: 'continue without asking if writes would be lost, the original cluster still runs, or that cannot be checked',
  },
} as const;

export const PLAN_FLAGS = {
  'pause-controllers': { type: 'switch', help: 'pause the controllers until keelson controllers resume' },
  'allow-rerun': { type: 'switch', help: 'let Jobs, CronJobs and Pods repeat the work that they did after the point' },
  'allow-deleted-tokens': {
    type: 'switch',
    help: 'make tokens valid that were deleted after the point, or may have been',
  },
} as const;

export const PLAN_FLAG_NAMES = Object.keys(PLAN_FLAGS) as readonly (keyof typeof PLAN_FLAGS)[];

/** The operator's choices in a plan. A master's record stores them until the plan is applied. */
export interface PlanChoices {
  readonly pausesControllers?: boolean | undefined;
  readonly allowsRerun?: boolean | undefined;
  readonly allowsDeletedTokens?: boolean | undefined;
}

/** Returns the choices that either the flags or an `earlier` command have made. */
export const choicesOf = (flags: Pick<Flags<typeof PLAN_FLAGS>, 'get'>, earlier: PlanChoices = {}): PlanChoices => ({
  pausesControllers: flags.get('pause-controllers') || earlier.pausesControllers,
  allowsRerun: flags.get('allow-rerun') || earlier.allowsRerun,
  allowsDeletedTokens: flags.get('allow-deleted-tokens') || earlier.allowsDeletedTokens,
});
