import type { Cluster } from '../keelson.d.ts';
import { checkedLater, type Methods, method, withoutArguments } from './method.ts';

/** Returns the methods that read and advance a cluster's clock. */
export const clockMethods = (clock: () => Pick<Cluster, 'advance' | 'now'>): Methods => ({
  now: withoutArguments(() => clock().now().getTime()),
  advance: method<{ ms: number }>({ ms: checkedLater }, ({ ms }) => clock().advance(ms)),
});
