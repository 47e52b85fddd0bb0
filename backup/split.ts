import type { Timeline } from './archive.ts';

/** Begins the `cluster` of a timeline that a repair has created. No cluster has that name, so none continues it. */
export const SPLIT_PREFIX = 'split-';

/** Ends the message of a failure that two histories in one timeline can cause. */
export const REPAIR_ADVICE =
  'if two copies of the cluster wrote this timeline, as after cluster recover on two masters, keelson backup repair separates their histories';

/** Reports whether a timeline has a history that a repair moved out of its parent. It succeeds no other timeline. */
export function isSplit({ cluster }: Timeline): boolean {
  return cluster.startsWith(SPLIT_PREFIX);
}
