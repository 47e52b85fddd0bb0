import type { Clock, Logger } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { type Lease, leases } from '../api/coordination/lease.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import { groupResource } from '../registry/object-meta.ts';
import { readStoredObject } from '../registry/stored-object.ts';
import { isEnvelope } from '../scheme/envelope.ts';
import { objectKey } from '../store/keys.ts';
import type { ObjectStore } from '../store/object-store.ts';

/**
 * When a server leaves the default objects, the CAs and the controllers to kube-apiservers on its store.
 * - `always`: whether or not one is found.
 * - `if-found`: until it exits, if one has an unexpired Lease at its start. An outage must not hand the cluster to a
 *   server whose certificates no client trusts.
 * - `while-running`: until none renews its Lease. The server has the cluster's certificates, and may be a replacement.
 */
export type Deference = 'always' | 'if-found' | 'while-running';

export interface DeferenceParts {
  readonly store: Pick<ObjectStore, 'prefix' | 'list'>;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Repeats the work until it succeeds, or the signal aborts. */
  readonly persist: (what: string, work: () => Promise<unknown>) => Promise<void>;
  readonly signal: AbortSignal;
}

/**
 * Returns undefined if the server maintains the cluster from its start. Otherwise `isOurs` resolves to true when it
 * takes over, or to false if it never will.
 */
export async function deferToKubernetes(
  deference: Deference,
  parts: DeferenceParts,
): Promise<{ readonly isOurs: Promise<boolean> } | undefined> {
  const { clock, logger, persist, signal } = parts;
  const defers = async (): Promise<boolean> => {
    let result = true;
    await persist('looking for a kube-apiserver', async () => {
      result = await isTheirs(deference, parts);
    });
    return result;
  };
  if (!(await defers())) return undefined;
  const mayReplace = deference === 'while-running';
  const end = mayReplace ? 'until no kube-apiserver runs' : 'which --beside-kube-apiserver=false prevents';
  if (!signal.aborted) logger.warn({}, `leaving the default roles, the CAs and the controllers to Kubernetes, ${end}`);
  const wait = async (): Promise<boolean> => {
    do await sleep(clock, CONTROLLER_LIMITS.kubeApiserverCheckMs, signal);
    while (!signal.aborted && (await defers()));
    if (!signal.aborted) logger.info({}, 'no kube-apiserver runs, so this server now maintains the cluster');
    return !signal.aborted;
  };
  return { isOurs: mayReplace ? wait() : Promise.resolve(false) };
}

async function isTheirs(deference: Deference, { store, clock }: DeferenceParts): Promise<boolean> {
  if (deference === 'always') return true;
  const { identityLeaseSeconds, kubeApiserverSilenceMs } = CONTROLLER_LIMITS;
  const sinceMs = clock.wallMs() - (deference === 'if-found' ? 1000 * identityLeaseSeconds : kubeApiserverSilenceMs);
  const prefix = objectKey(store.prefix, leases, 'kube-system', 'apiserver-');
  const { items } = await store.list(prefix, {}, { resource: groupResource(leases) });
  // A kube-apiserver writes protobuf, and Keelson writes a Lease in JSON.
  return items
    .filter(({ value }) => isEnvelope(value))
    .some(({ value }) => Date.parse((readStoredObject(leases, value).object as Lease).spec.renewTime ?? '') > sinceMs);
}
