import type { Endpoints } from '../api/core/endpoints.ts';
import { endpointsKind } from '../api/core/endpoints-kind.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import { bytesForStore, objectFromStore } from '../registry/stored-form.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ObjectStore, StoreCall } from '../store/object-store.ts';

const CALL: StoreCall = { resource: { group: '', resource: 'apiServerIPInfo' } };

/**
 * The addresses of the API servers that are running, each stored in a key that expires when its server stops renewing
 * it. A kube-apiserver on the same store keeps its address here too. Source: Kubernetes
 * controlplane/reconcilers/lease.go.
 */
export class ApiServerLeases {
  readonly #store: ObjectStore;
  readonly #prefix: string;

  constructor(store: ObjectStore) {
    this.#store = store;
    this.#prefix = `${store.prefix}/masterleases/`;
  }

  async renew(address: string): Promise<void> {
    const key = this.#prefix + address;
    const object = {
      apiVersion: 'v1',
      kind: 'Endpoints',
      metadata: {},
      subsets: [{ addresses: [{ ip: address }] }],
    } as unknown as KubeObject;
    const value = bytesForStore(endpointsKind, object);
    let { value: current } = await this.#store.get(key, CALL);
    for (let attempt = 1; attempt <= CONTROLLER_LIMITS.leaseAttempts; attempt++) {
      const ttl = CONTROLLER_LIMITS.apiServerLeaseSeconds;
      const written =
        current === undefined
          ? await this.#store.create(key, value, ttl, CALL)
          : await this.#store.update(key, value, current.revision, ttl, CALL);
      if (written.done) return;
      // Another server has the same address: the lease is renewed either way.
      current = written.current;
    }
  }

  async remove(address: string): Promise<void> {
    const key = this.#prefix + address;
    const { value } = await this.#store.get(key, CALL);
    if (value !== undefined) await this.#store.delete(key, value.revision, CALL);
  }

  /** Returns the addresses, sorted and deduplicated. */
  async addresses(): Promise<readonly string[]> {
    const { items } = await this.#store.list(this.#prefix, {}, CALL);
    const ips = items.flatMap(({ value, revision }) => {
      const object = objectFromStore(endpointsKind, endpointsKind, value, revision) as unknown as Endpoints;
      return object.subsets?.[0]?.addresses?.[0]?.ip ?? [];
    });
    return [...new Set(ips)].sort();
  }
}
