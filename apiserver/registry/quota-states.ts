import { BoundedMap } from '../../base/bounded-map.ts';
import { ownText } from '../../base/own-text.ts';
import type { Compare } from '../../proto/gen/etcd.ts';
import type { ResourceCache } from '../cache/types.ts';
import type { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { isNotAfter } from '../store/compares.ts';
import { resourcePrefix } from '../store/keys.ts';
import type { ObjectStore, StoredValue } from '../store/object-store.ts';
import type { ResourceDefinition } from './definition.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { markerOf } from './markers.ts';
import { groupResource } from './object-meta.ts';
import type { ObjectReads } from './object-reads.ts';
import { lossOnRewrite } from './rewrite.ts';

/** The ResourceQuotas of one namespace. */
export interface QuotaPlace {
  readonly resource: ResourceDefinition;
  readonly store: ObjectStore;
  readonly cache: ResourceCache;
  readonly namespace: string;
}

/** A stored state of a quota. */
export interface QuotaState {
  readonly key: string;
  readonly object: KubeObject;
  readonly revision: number;
  /** Why it cannot be written back, if so. */
  readonly loss?: ApiError | undefined;
}

export interface Quotas {
  readonly states: readonly QuotaState[];
  /** The condition that the namespace has no other quotas, and no other limits. */
  readonly selection: Compare;
}

/** Returns the condition that no quota or limit of a namespace has changed after a revision. */
export const selectionAt = ({ store, resource, namespace }: QuotaPlace, revision: number): Compare =>
  isNotAfter(markerOf(store.prefix, { resource, namespace, name: '' }) ?? '', revision);

/** A decoded object takes about this many times the size of its JSON. */
const DECODED_SIZE = 4;

/** Finds the states of quotas. It remembers those that this server has written, which the watch cache may still lack. */
export class QuotaStates {
  readonly #reads: ObjectReads;
  readonly #known = new BoundedMap<QuotaState>(REGISTRY_LIMITS.knownQuotaBytes);

  constructor(reads: ObjectReads) {
    this.#reads = reads;
  }

  /** Returns the newest states that are known without a read. Errors: ApiError. */
  async cached(place: QuotaPlace): Promise<Quotas> {
    const { resource, cache, namespace } = place;
    const selection = selectionAt(place, cache.revision);
    const states: QuotaState[] = [];
    for (const { name, resourceVersion } of cache.list(namespace)) {
      const known = this.#known.get(this.#reads.keyOf(resource, namespace, name));
      if (known !== undefined && known.revision >= resourceVersion) states.push(known);
      else {
        const value = this.#reads.cached(resource, namespace, name);
        if (value === undefined) return this.stored(place);
        states.push(await this.#decode(resource, value));
      }
    }
    return { states, selection };
  }

  /** Reads the states from the store. Errors: ApiError. */
  async stored(place: QuotaPlace): Promise<Quotas> {
    const { resource, store, namespace } = place;
    const call = { resource: groupResource(resource), isShared: true };
    const { items, revision } = await store.list(resourcePrefix(store.prefix, resource, namespace), {}, call);
    const states = await Promise.all(items.map((value) => this.#decode(resource, value)));
    return { states, selection: selectionAt(place, revision) };
  }

  remember(state: QuotaState, storedBytes: number): void {
    this.#known.adopt(state.key, state, DECODED_SIZE * storedBytes);
  }

  async #decode(resource: ResourceDefinition, stored: StoredValue): Promise<QuotaState> {
    const decoded = await this.#reads.decodeForWrite(resource, stored);
    const { object } = decoded;
    const state = {
      key: ownText(stored.key),
      object,
      revision: stored.revision,
      loss: lossOnRewrite(resource, object, decoded),
    };
    this.remember(state, stored.value.length);
    return state;
  }
}
