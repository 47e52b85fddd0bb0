import type { Pod } from '../../../apiserver/api/core/pod.ts';

/** The current usage of a Pod's containers, in thousandths of a core or byte. By container, then by resource. */
export type Usage = ReadonlyMap<string, Readonly<Record<string, number>>>;

/**
 * Returns a Pod's usage, or undefined if it is unknown. `pods` are all Pods of its namespace, because a load may be
 * shared.
 */
export type UsageOf = (pod: Pod, pods: readonly Pod[]) => Usage | undefined;
