/** Clients of the store whose calls need a route and fitting certificates, and meet faults. */

import { collect } from '../../../backup/archive.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { CallOptions } from '../../../etcd-client/call-options.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import type { TxnRequest } from '../../../proto/gen/etcd.ts';
import { HOST_LIMITS } from '../../../server/host/limits.ts';
import { isReadOnlyTxn } from '../../../storage/mvcc/txn.ts';
import type { Caller, Listener, Site } from './site.ts';

type Call = (method: string, args: readonly unknown[]) => Promise<unknown>;

/** The probability of a fault at each write while steps are disturbed. The rare writes are the most delicate. */
const STEPS: Readonly<Record<string, number>> = {
  txn: 0.04,
  leaseRevoke: 0.04,
  memberAdd: 0.4,
  memberPromote: 0.5,
  memberRemove: 0.4,
  moveLeader: 0.3,
};

/** Implements `Host.connect`. A client stays with a member until a call fails, and a read then tries the others. */
export function connectStore(site: Site, caller: Caller, options: KvClientOptions): KvClient {
  const { endpoints } = options;
  let current = 0;
  const send: Call = async (method, args) => {
    const { timeoutMs = HOST_LIMITS.callMs } = (args.at(-1) ?? {}) as CallOptions;
    const urls = [...endpoints.slice(current), ...endpoints.slice(0, current)];
    const failures: (Listener | string | undefined)[] = [];
    let found: Listener | undefined;
    for (const url of urls) {
      const dialed = dialStore(site, caller, { ...options, url });
      failures.push(dialed);
      if (typeof dialed !== 'object' || !dialed.store?.isServing()) continue;
      [found, current] = [dialed, endpoints.indexOf(url)];
      break;
    }
    found ??= failures.find((each) => typeof each === 'object');
    if (found === undefined && !failures.includes(undefined)) {
      await sleep(caller.process.clock, 20);
      throw new StoreError('TIMEOUT_CONNECTION_LOST', `No connection established. Last error: ${failures.at(-1)}`);
    }
    const isAimed = site.takeAimedFault('late arrival', caller.address, method);
    return site.exchange(caller, found, {
      timeoutMs,
      ...((isAimed || drawFault(site, method, args)) && { delayMs: site.drawDelayMs({ isAimed }) }),
      work: ({ store }) => invoke(store?.kv ?? {}, method, args),
      fail: (isTimeout) => {
        throw new StoreError(isTimeout ? 'DEADLINE_EXCEEDED' : 'TIMEOUT_CONNECTION_LOST');
      },
    });
  };
  return createClient(site, caller, send);
}

/** Like `Site.dial`, with the certificates of a store's client. */
export const dialStore = (site: Site, caller: Caller, { tls, url }: KvClientOptions & { readonly url: string }) =>
  site.dial(caller, url, { cert: String(tls?.cert), ca: String(tls?.ca) });

/** Returns a master's client of its own member. */
export const connectLocally = (site: Site, caller: Caller, kv: KvClient): KvClient =>
  createClient(
    site,
    caller,
    (method, args) => invoke(kv, method, args),
    () => caller.process.bind(kv.watch()),
  );

/** Faults at random times rarely fall between two steps of a protocol, so these follow a write. */
function createClient(
  site: Site,
  { process, address, isSpared }: Caller,
  send: Call,
  watch?: KvClient['watch'],
): KvClient {
  const call: Call = async (method, args) => {
    const response = await send(method, args);
    if (site.takeAimedFault('lost response', address, method)) throw new StoreError('TIMEOUT');
    if (isSpared || !drawFault(site, method, args)) return response;
    const isKilled = site.prng.chance(0.5);
    site.world.noteFault(`${isKilled ? 'kill a process' : 'lose a response'} at ${address} after ${method}`);
    if (isKilled) process.kill();
    throw new StoreError('TIMEOUT');
  };
  const own = {
    watch,
    close: async () => undefined,
    async *snapshot() {
      yield* (await send('snapshot', [])) as readonly unknown[];
    },
  };
  const get = (_: unknown, method: string) =>
    method === 'then' ? undefined : (Reflect.get(own, method) ?? ((...args: unknown[]) => call(method, args)));
  return process.bind(new Proxy({}, { get }) as KvClient);
}

function drawFault(site: Site, method: string, [request]: readonly unknown[]): boolean {
  if (!site.disturbsSteps || (method === 'txn' && isReadOnlyTxn(request as TxnRequest))) return false;
  const isDrawn = site.prng.chance((STEPS[method] ?? 0) / 2);
  if (isDrawn) site.disturbedMs = site.clock.nowMs();
  return isDrawn;
}

/** A stream arrives as one response. */
async function invoke(client: object, method: string, args: readonly unknown[]): Promise<unknown> {
  const result: unknown = Reflect.apply(Reflect.get(client, method), client, args);
  return method === 'snapshot' ? collect(result as AsyncIterable<unknown>) : result;
}
