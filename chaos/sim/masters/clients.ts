import { StoreError } from '../../../base/store-error.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import type { LeaseGrantResponse } from '../../../proto/gen/etcd.ts';
import { MASTER_LIMITS } from '../../../server/master/state/limits.ts';
import { disturbStep, drawStepFault, LONGEST_FAULT_MS } from './faults.ts';
import { canShakeHands } from './keys.ts';
import type { MasterProcess, Site } from './site.ts';

type Send = (method: string, args: readonly unknown[]) => Promise<unknown>;

/** The calls at which faults are injected, with their weights: the rare ones are the most delicate. */
const STEPS: Readonly<Record<string, number>> = {
  put: 1,
  txn: 1,
  leaseRevoke: 1,
  memberAdd: 3,
  memberPromote: 6,
  memberRemove: 6,
  moveLeader: 6,
};

/** Returns a process's client of its own member. */
export const connectLocally = (site: Site, from: MasterProcess, member: KvClient): KvClient =>
  createClient(site, from, (method, args) => invoke(member, method, args));

/** Returns a client of the members at `urls`. It needs a route and fitting certificates, and requests may arrive late. */
export function connect(site: Site, from: MasterProcess, urls: readonly string[]): KvClient {
  const { world, prng } = site;
  return createClient(site, from, async (method, args) => {
    const { timeoutMs = MASTER_LIMITS.callMs } = (args.at(-1) ?? {}) as CallOptions;
    const reached = urls.flatMap((url) => reach(site, from, url) ?? []);
    const usable = reached.filter(({ machine, tls }) => machine.running !== undefined && canShakeHands(from.tls, tls));
    if (usable.length === 0) throw new StoreError('TIMEOUT_CONNECTION_LOST');
    const { machine, run, clock } = prng.pick(usable);
    const isLate = drawStepFault(site, STEPS[method] ?? 0);
    if (isLate) world.noteFault(`delay ${method} from ${from.machine.name} to ${machine.name}`);
    return new Promise((resolve, reject) => {
      const cancel = from.clock.after(timeoutMs, () => reject(new StoreError('DEADLINE_EXCEEDED')));
      clock.after(prng.unit() * (isLate ? LONGEST_FAULT_MS : 5), () => {
        if (run.client === undefined) return;
        const response = invoke(run.client, method, args);
        const respond = (): void => {
          if (run.isOver || !world.network.isOpen(machine.name, from.machine.name)) return;
          cancel();
          resolve(response);
        };
        response.then(respond, respond);
      });
    });
  });
}

/** Returns the process at a URL if it runs and the network leads there and back. */
export function reach({ world, processes }: Site, from: MasterProcess, url: string): MasterProcess | undefined {
  const [here, there] = [from.machine.name, new URL(url).hostname];
  return world.network.isOpen(here, there) && world.network.isOpen(there, here) ? processes.get(there) : undefined;
}

/** A process that has died sends and receives nothing, because its clock has stopped. */
function createClient(site: Site, from: MasterProcess, send: Send): KvClient {
  const { machine, clock, run } = from;
  const call: Send = async (method, args) => {
    const weight = STEPS[method] ?? 0;
    const pass = async (name: string): Promise<void> => {
      if (weight > 0 && !run.isOver) disturbStep(site, machine, { name, weight: weight / 2 });
      if (run.isOver || machine.isPaused) await sleep(clock, 0);
    };
    await pass(`the request of ${method}`);
    if (method === 'leaseRevoke') from.lease = undefined;
    const response = await send(method, args).finally(() => pass(`the response to ${method}`));
    const granted = method === 'leaseGrant' ? (response as LeaseGrantResponse) : undefined;
    if (granted?.TTL === MASTER_LIMITS.lockSeconds) from.lease = granted.ID;
    if (!drawStepFault(site, weight)) return response;
    site.world.noteFault(`lose the response to ${method} of ${machine.name}`);
    throw new StoreError('TIMEOUT');
  };
  return new Proxy({} as KvClient, {
    get:
      (_, method: string) =>
      async (...args: readonly unknown[]) =>
        method === 'close' ? undefined : call(method, args),
  });
}

const invoke = async (client: KvClient, method: string, args: readonly unknown[]): Promise<unknown> =>
  Reflect.apply(Reflect.get(client, method), client, args);
