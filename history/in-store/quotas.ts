import { resourceQuotas } from '../../apiserver/api/core/resource-quota-kind.ts';
import type { Charge } from '../../apiserver/registry/charge.ts';
import { groupResource } from '../../apiserver/registry/object-meta.ts';
import { decodeUnconverted } from '../../apiserver/registry/stored-form.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { resourcePrefix } from '../../apiserver/store/keys.ts';
import type { ConditionalPut, ObjectStore } from '../../apiserver/store/object-store.ts';
import { encodeStored } from '../../apiserver/store/served-bytes.ts';

const resource = groupResource(resourceQuotas);

interface Quota {
  readonly key: string;
  readonly revision: number;
  object: KubeObject;
  isCharged: boolean;
}

/** The stored ResourceQuotas with the charges of some restored objects. Those of a namespace are read once. */
export class ChargedQuotas {
  readonly #store: ObjectStore;
  readonly #byNamespace = new Map<string, readonly Quota[]>();

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  /** Adds a charge, and returns the keys of its quotas. Errors: ApiError; after a 403, nothing has been added. */
  async add(namespace: string, charge: Charge): Promise<readonly string[]> {
    const all = this.#byNamespace.get(namespace) ?? (await this.#read(namespace));
    this.#byNamespace.set(namespace, all);
    const quotas = all.filter(({ object }) => charge.concerns(object) && !charge.awaits(object));
    const charged = quotas.map(({ object }) => charge.addTo(object));
    for (const [i, quota] of quotas.entries()) {
      quota.object = charged[i] ?? quota.object;
      quota.isCharged ||= charged[i] !== undefined;
    }
    return quotas.map(({ key }) => key);
  }

  /** The writes that store the charges. */
  get puts(): readonly ConditionalPut[] {
    return [...this.#byNamespace.values()]
      .flat()
      .filter(({ isCharged }) => isCharged)
      .map(({ key, object, revision }) => ({ key, value: encodeStored(object), expected: revision, resource }));
  }

  async #read(namespace: string): Promise<readonly Quota[]> {
    const prefix = resourcePrefix(this.#store.prefix, resourceQuotas, namespace);
    const { items } = await this.#store.list(prefix, {}, { resource });
    return items.map(({ key, value, revision }) => {
      const { object } = decodeUnconverted(resourceQuotas, value);
      return { key, revision, object, isCharged: false };
    });
  }
}
