import type { EndpointAddress, Endpoints } from '../../apiserver/api/core/endpoints.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { pods } from '../../apiserver/api/core/pod-kind.ts';
import type { EndpointSlice } from '../../apiserver/api/discovery/endpoint-slice.ts';
import type { Registry } from '../../apiserver/registry/registry.ts';
import type { Clock } from '../../io/interfaces.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind } from '../objects.ts';
import { hasEnded, type Item } from '../undelete/item.ts';

type Target = EndpointAddress['targetRef'];

/**
 * Keeps restored Pods and endpoints off the addresses that other Pods have now, which would get their requests. The
 * Pod's node gives it a new address when it starts the containers.
 */
export class PodAddresses {
  readonly #registry: Registry;
  readonly #clock: Clock;
  /** The UIDs by address: of existing Pods, and of those of this undelete. */
  #existing = new Map<string, string>();
  readonly #restored = new Map<string, string>();
  #readMs = Number.NEGATIVE_INFINITY;

  constructor(registry: Registry, clock: Clock) {
    this.#registry = registry;
    this.#clock = clock;
  }

  /** Removes the addresses of other Pods from an item. Errors: ApiError. */
  async clearTaken(item: Item): Promise<void> {
    if (!isKind(item, 'Pod', 'Endpoints', 'EndpointSlice')) return;
    if (this.#clock.nowMs() - this.#readMs >= PAST_LIMITS.settleMs) await this.#read();
    const isOwn = (address: string, target: Target): boolean =>
      target?.kind !== 'Pod' || !this.#isTaken(address, target.uid);
    if (isKind(item, 'Pod')) this.#clearPod(item);
    else if (isKind(item, 'Endpoints')) filterEndpoints(item.object as Endpoints, isOwn);
    else {
      const slice = item.object as EndpointSlice;
      if (slice.endpoints)
        slice.endpoints = slice.endpoints.filter(({ addresses, targetRef }) =>
          (addresses ?? []).every((address) => isOwn(address, targetRef)),
        );
    }
  }

  async #read(): Promise<void> {
    const cache = this.#registry.cache(pods);
    await cache.ready();
    await cache.waitFresh();
    this.#existing = new Map();
    for (const [i, cached] of cache.listReadable().entries()) {
      if ((i + 1) % PAST_LIMITS.objectsPerTurn === 0) await this.#clock.turn();
      const facts = cached.remember('undelete addresses', () => {
        const pod = cached.object() as Pod;
        return [pod.metadata.uid, ...addressesOf(pod)].join(' ');
      });
      const [uid = '', ...addresses] = facts.split(' ');
      for (const address of addresses) this.#existing.set(address, uid);
    }
    this.#readMs = this.#clock.nowMs();
  }

  #isTaken(address: string, uid: string | undefined): boolean {
    return (this.#existing.get(address) ?? this.#restored.get(address) ?? uid) !== uid;
  }

  #clearPod({ object, uid, notes }: Item): void {
    const pod = object as Pod;
    const taken = addressesOf(pod).find((address) => this.#isTaken(address, uid));
    if (taken === undefined) {
      for (const address of addressesOf(pod)) this.#restored.set(address, uid);
      return;
    }
    const { status } = pod;
    delete status.podIP;
    delete status.podIPs;
    for (const container of status.containerStatuses ?? []) container.ready = false;
    for (const condition of status.conditions ?? [])
      if (condition.type === 'Ready' || condition.type === 'ContainersReady') condition.status = 'False';
    notes.push(`another Pod has its address ${taken} now, so it is not ready until its node gives it a new one`);
  }
}

/** A Pod that has ended has released its addresses, and one in the host's network shares those of its node. */
const addressesOf = (pod: Pod): readonly string[] =>
  hasEnded(pod) || pod.spec.hostNetwork === true
    ? []
    : [pod.status.podIP ?? '', ...(pod.status.podIPs ?? []).map(({ ip }) => ip)].filter(Boolean);

function filterEndpoints(endpoints: Endpoints, isKept: (address: string, target: Target) => boolean): void {
  for (const subset of endpoints.subsets ?? []) {
    for (const field of ['addresses', 'notReadyAddresses'] as const) {
      const kept = subset[field]?.filter(({ ip, targetRef }) => isKept(ip, targetRef)) ?? [];
      if (kept.length > 0) subset[field] = kept;
      else delete subset[field];
    }
  }
  // A subset without addresses is invalid.
  const subsets = endpoints.subsets?.filter(({ addresses, notReadyAddresses }) => addresses ?? notReadyAddresses) ?? [];
  if (subsets.length > 0) endpoints.subsets = subsets;
  else delete endpoints.subsets;
}
