import type { ClusterWorkload } from '../../kubernetes/workload.ts';
import type { KvInput } from '../../models/kv.ts';
import { callsWorkload } from './calls.ts';
import type { StoreWorkloadOptions } from './options.ts';

/**
 * A pair is used for this many calls of each client: the cost of the linearizability search grows with a pair's unknown
 * outcomes.
 */
const CALLS_PER_PAIR = 100;

/** Pairs of keys that are only written and read together, in transactions: never half of one is seen. */
export function transactions(options: StoreWorkloadOptions): ClusterWorkload {
  return callsWorkload('transactions', options, {
    prefix: 't/',
    next: ({ id, prng }, count): KvInput => {
      const pair = `t/${Math.floor(count / CALLS_PER_PAIR)}`;
      const keys = [`${pair}/a`, `${pair}/b`];
      return prng.chance(0.5) ? { type: 'get', keys } : { type: 'put', keys, value: `t${id}.${count}` };
    },
  });
}
