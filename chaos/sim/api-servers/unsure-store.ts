import type { Prng } from '../../../base/prng.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';

/** The share of transactions that time out, and the longest time after which one of them is still applied. */
const TIMEOUT_SHARE = 0.06;
const LATE_MS = 1_500;

/**
 * Returns a client whose transactions sometimes time out while `isFaulty`: before, after or without being applied. A
 * change of leader does this to the few writes that are in flight, which is too rare to reach every step of a controller.
 */
export function unsureStore(
  kv: KvClient,
  { prng, clock, isFaulty }: { readonly prng: Prng; readonly clock: Clock; readonly isFaulty: () => boolean },
): KvClient {
  const txn: KvClient['txn'] = async (request, options) => {
    if (!isFaulty() || !prng.chance(TIMEOUT_SHARE)) return kv.txn(request, options);
    const fate = prng.pick(['applied', 'applied later', 'lost'] as const);
    if (fate === 'applied') await kv.txn(request, options);
    if (fate === 'applied later') clock.after(prng.unit() * LATE_MS, () => void kv.txn(request).catch(() => undefined));
    throw new StoreError('TIMEOUT');
  };
  return replaceMethods(kv, { txn });
}

/** Returns `original` with some other methods. */
export function replaceMethods<T extends object>(original: T, methods: Partial<T>): T {
  return new Proxy(original, {
    get: (target, name) => {
      const member: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
