import type { Clock } from '../../../io/interfaces.ts';
import type { GroupResource } from '../../errors.ts';
import { Catalog } from '../../registry/catalog.ts';
import { KeyUnavailable } from '../../store/encryption/transformer.ts';
import { builtInResources, type CheckOptions } from '../../store-check/stored-resources.ts';
import { PastObjects } from '../objects.ts';
import type { Point, Span } from '../span.ts';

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
    this.past = { now: { span, revision: 0 } };
    this.objects = new PastObjects({ store: { prefix, reveal }, catalog, clock }, { ...this.past, states: none });
  }
}
