import type { GroupResource } from '../../apiserver/errors.ts';
import { Catalog } from '../../apiserver/registry/catalog.ts';
import { groupResource } from '../../apiserver/registry/object-meta.ts';
import { bytesForStore } from '../../apiserver/registry/stored-form.ts';
import { withKeys } from '../../apiserver/scheme/pending-key.ts';
import { KeyUnavailable } from '../../apiserver/store/encryption/transformer.ts';
import { builtInResources, type CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import type { Clock } from '../../io/interfaces.ts';
import { type Located, PastObjects } from '../objects.ts';
import { type Change, type Point, type Span, valueAt } from '../span.ts';

/** A store on which no API server runs. */
export interface StoredState extends Pick<CheckOptions, 'prefix' | 'transformerOf'> {
  readonly read: Span['read'];
  readonly clock: Clock;
}

/** Presents such a store to the forecast, as a history of one revision. */
export class StoredPoint {
  readonly objects: PastObjects;
  readonly past: { readonly now: Point };
  /** The resources whose KMS has failed. It is not asked again, because each attempt may wait for a timeout. */
  readonly unavailable = new Map<string, KeyUnavailable>();
  readonly #transformerOf: StoredState['transformerOf'];

  constructor({ prefix, transformerOf, read, clock }: StoredState) {
    const unknown = (): undefined => undefined;
    const none = async function* (): AsyncGenerator<never> {};
    const span: Span = { source: 'archive', from: 0, to: 0, read, changes: none, timeOf: unknown, revisionAt: unknown };
    const catalog = new Catalog();
    catalog.replace([], [...builtInResources().values()].flat());
    const reveal = (of: GroupResource, key: string, stored: Buffer): Buffer => {
      try {
        const failure = this.unavailable.get(of.resource);
        if (failure !== undefined) throw failure;
        return transformerOf(of).fromStorage(stored, key).value;
      } catch (error) {
        if (error instanceof KeyUnavailable) this.unavailable.set(of.resource, error);
        throw error;
      }
    };
    this.#transformerOf = transformerOf;
    this.past = { now: { span, revision: 0 } };
    this.objects = new PastObjects({ store: { prefix, reveal }, catalog, clock }, { ...this.past, states: none });
  }

  /**
   * Returns the write that changes an object, with the revision that it replaces, or undefined if that would lose a
   * field. Errors: TransformError.
   */
  async rewrite<T>({ definition, key }: Located, change: 'delete' | ((draft: T) => void)): Promise<Change | undefined> {
    const stored = await valueAt(this.past.now, key);
    if (stored === undefined) return undefined;
    if (change === 'delete') return { ...stored, value: undefined };
    const decoded = await this.objects.decode(definition, stored);
    if (typeof decoded !== 'object' || decoded.unknown.length > 0) return undefined;
    change(decoded.object as T);
    const transformer = this.#transformerOf(groupResource(definition));
    const value = await withKeys(() => transformer.toStorage(bytesForStore(definition, decoded.object), key));
    return { ...stored, value };
  }
}
