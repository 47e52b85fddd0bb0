import { BoundedMap } from '../../base/bounded-map.ts';
import { dataBytes, ownText } from '../../base/own-text.ts';
import { Entry } from '../cache/entry.ts';
import type { Place } from '../cache/store-source.ts';
import { type KubeObject, textAt } from '../scheme/json.ts';
import { spliceResourceVersion } from '../store/served-bytes.ts';
import type { ResourceDefinition } from './definition.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { beginsAs, hasCurrentLayout } from './stored-object.ts';

/** An object that is being written, and its bytes. */
export interface Written {
  readonly object: KubeObject;
  readonly stored: Buffer;
  /** All of it was pruned and defaulted with its present schema, so a read of a custom resource would change nothing. */
  readonly isDecoded?: boolean;
}

interface OwnWrite {
  readonly writer: symbol;
  readonly stored: Buffer;
  /** The values of the kind's `indexedFields`. */
  readonly indexed: readonly string[];
}

/** By key. Failed writes are never reported, so all resources share one bound. */
const expected = new BoundedMap<OwnWrite>(REGISTRY_LIMITS.ownWriteBytes);

/**
 * The values that this server is writing to one resource. When the store reports one of them, the watch cache need not
 * scan it for damage or for its indexed fields. A write that is forgotten here is read like that of any other server.
 */
export class OwnWrites {
  readonly #storage: ResourceDefinition;
  readonly #paths: readonly (readonly string[])[];
  readonly #writer = Symbol();

  /** `storage` is the definition of the storage version. */
  constructor(storage: ResourceDefinition) {
    this.#storage = storage;
    this.#paths = (storage.indexedFields ?? []).map((field) => field.split('.'));
  }

  /** Announces a write of an object in this definition's version. */
  expect(key: string, { stored, object, isDecoded = false }: Written): void {
    const storage = this.#storage;
    if (!(storage.builtIn ? hasCurrentLayout(storage, stored) : isDecoded && beginsAs(storage, stored))) return;
    const indexed = this.#paths.map((path) => ownText(textAt(object, ...path)));
    expected.adopt(key, { writer: this.#writer, stored, indexed }, stored.buffer.byteLength + dataBytes(indexed));
  }

  /** Returns the entry for a value that the store reports, or undefined if that is not the expected one. */
  entryOf(key: string, place: Place, value: Buffer, revision: number): Entry | undefined {
    const own = expected.get(key);
    if (own?.writer !== this.#writer) return undefined;
    expected.delete(key);
    if (!own.stored.equals(value)) return undefined;
    const entry = new Entry(place, revision, spliceResourceVersion(value, revision));
    entry.isOwn = true;
    for (const [i, field] of (this.#storage.indexedFields ?? []).entries())
      entry.remember(field, () => own.indexed[i] ?? '');
    return entry;
  }
}
