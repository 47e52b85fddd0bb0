import { Entry } from '../cache/entry.ts';
import type { Place } from '../cache/store-source.ts';
import { type KubeObject, textAt } from '../scheme/json.ts';
import { spliceResourceVersion } from '../store/served-bytes.ts';
import type { ResourceDefinition } from './definition.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { hasCurrentLayout } from './stored-object.ts';

interface OwnWrite {
  readonly stored: Buffer;
  /** The values of the kind's `indexedFields`. */
  readonly indexed: readonly string[];
}

/**
 * The values that this server is writing to one resource. When the store reports one of them, the watch cache need not
 * scan it for damage or for its indexed fields. A write that is forgotten here is read like that of any other server.
 */
export class OwnWrites {
  readonly #storage: ResourceDefinition;
  readonly #paths: readonly (readonly string[])[];
  readonly #byKey = new Map<string, OwnWrite>();
  #sizeBytes = 0;

  /** `storage` is the definition of the storage version. */
  constructor(storage: ResourceDefinition) {
    this.#storage = storage;
    this.#paths = (storage.indexedFields ?? []).map((field) => field.split('.'));
  }

  /** Announces that `object`, which is in the storage version, is being written as `stored`. */
  expect(key: string, stored: Buffer, object: KubeObject): void {
    if (!hasCurrentLayout(this.#storage, stored)) return;
    this.#forget(key);
    // Failed writes are never reported.
    if (this.#sizeBytes + stored.length > REGISTRY_LIMITS.ownWriteBytes) {
      this.#byKey.clear();
      this.#sizeBytes = 0;
    }
    this.#byKey.set(key, { stored, indexed: this.#paths.map((path) => textAt(object, ...path)) });
    this.#sizeBytes += stored.length;
  }

  /** Returns the entry for a value that the store reports, or undefined if that is not the expected one. */
  entryOf(key: string, place: Place, value: Buffer, revision: number): Entry | undefined {
    const own = this.#forget(key);
    if (own === undefined || !own.stored.equals(value)) return undefined;
    const entry = new Entry(place, revision, spliceResourceVersion(value, revision));
    entry.isOwn = true;
    for (const [i, field] of (this.#storage.indexedFields ?? []).entries())
      entry.remember(field, () => own.indexed[i] ?? '');
    return entry;
  }

  #forget(key: string): OwnWrite | undefined {
    const own = this.#byKey.get(key);
    if (own !== undefined && this.#byKey.delete(key)) this.#sizeBytes -= own.stored.length;
    return own;
  }
}
