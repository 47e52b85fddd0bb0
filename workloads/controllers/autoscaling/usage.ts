import type { Pod } from '../../../apiserver/api/core/pod.ts';

/** What the containers of a Pod use now, in thousandths of the unit: of a core, of a byte. By container, then by resource. */
export type Usage = ReadonlyMap<string, Readonly<Record<string, number>>>;

/** Tells what a Pod uses; undefined when nobody knows. `pods`: all Pods of its namespace, since a load may be shared. */
export type UsageOf = (pod: Pod, pods: readonly Pod[]) => Usage | undefined;
