import { selects } from '../api/meta/label-selector.ts';
import type { LabelSelector } from '../scheme/meta-v1.ts';
import type { Shape } from '../scheme/shapes.ts';
import type { Change, EncodedObject, Informers, Stored } from './informer.ts';

/** Which object a controller works on. */
export interface Key {
  /** '' for objects of the whole cluster. */
  readonly namespace: string;
  readonly name: string;
}

export const keyOf = ({ metadata }: Stored): Key => ({
  namespace: metadata.namespace ?? '',
  name: metadata.name ?? '',
});
export const keyText = ({ namespace, name }: Key): string => (namespace === '' ? name : `${namespace}/${name}`);
export function textKey(text: string): Key {
  const slash = text.indexOf('/');
  return { namespace: text.slice(0, Math.max(slash, 0)), name: text.slice(slash + 1) };
}

/** Changes that wake a controller. */
export interface Source {
  ready(): Promise<void>;
  /** Adds the keys that there are, and those of later changes. Returns what ends it. */
  start(add: (key: Key) => void): () => void;
}

/** Undefined: the kind is not served here. */
export type Watch = (caches: Informers) => Source | undefined;

/** The objects that the controller works on. */
export const each = <T extends Stored>(shape: Shape<T>): Watch => related(shape, (object) => [keyOf(object)]);

/** Objects of another kind: `keysOf` tells which keys one of them concerns. It is asked for the state before a change and the one after it. */
export function related<T extends Stored>(
  shape: Shape<T>,
  keysOf: (object: T, caches: Informers, change: Change<T>) => Iterable<Key>,
): Watch {
  return (caches) => {
    const cache = caches.of(shape);
    if (cache === undefined) return undefined;
    return {
      ready: () => cache.cache.ready(),
      start: (add) => {
        const tell = (change: Change<T>): void => {
          // A key starts at once when it can: one that both states name would be worked on twice.
          const keys = new Map<string, Key>();
          for (const object of [change.before, change.now])
            if (object !== undefined) for (const key of keysOf(object, caches, change)) keys.set(keyText(key), key);
          for (const key of keys.values()) add(key);
        };
        const stop = cache.listen(tell);
        for (const object of cache.list())
          for (const key of keysOf(object, caches, { now: object, before: undefined })) add(key);
        return stop;
      },
    };
  };
}

/** What is known of an object without decoding it. */
type Head = Pick<EncodedObject, 'namespace' | 'name' | 'labels'>;

/**
 * Like `related`, where names and labels tell which keys an object concerns: objects are not decoded for it.
 * The keys `always` are there even when no object is.
 */
export function relatedByName<T extends Stored>(
  shape: Shape<T>,
  keysOf: (object: Head, caches: Informers) => Iterable<Key>,
  always: readonly Key[] = [],
): Watch {
  return (caches) => {
    const cache = caches.of(shape)?.cache;
    if (cache === undefined) return undefined;
    return {
      ready: () => cache.ready(),
      start: (add) => {
        const addAll = (objects: readonly Head[], others: readonly Key[] = []): void => {
          const keys = new Map(others.map((key) => [keyText(key), key]));
          for (const object of objects) for (const key of keysOf(object, caches)) keys.set(keyText(key), key);
          for (const key of keys.values()) add(key);
        };
        const stop = cache.subscribe((events) =>
          addAll(events.flatMap(({ object, previous }) => (previous === undefined ? [object] : [previous, object]))),
        );
        addAll(cache.listReadable(), always);
        return stop;
      },
    };
  };
}

/** The one key of a controller that looks at everything together. */
export const ALL: Key = { namespace: '', name: 'all' };

/** No objects: `reconcile` is called once at the start, and when it asked for it. */
export const atStart: Watch = () => ({
  ready: async () => {},
  start: (add) => {
    add(ALL);
    return () => {};
  },
});

/** A watch that a controller can do without: where the kind is not served, it wakes nothing. */
export const ifServed =
  (watch: Watch): Watch =>
  (caches) =>
    watch(caches) ?? { ready: async () => {}, start: () => () => {} };

/** All objects of a kind under one key. */
export const together = <T extends Stored>(shape: Shape<T>): Watch => relatedByName(shape, () => [ALL], [ALL]);

/**
 * Objects that belong to those of `owner`, and those without a controller that one of them may adopt: `selectorOf` tells which it selects by their labels.
 */
export function ownedBy<O extends Stored, D extends Stored>(
  owner: Shape<O>,
  dependent: Shape<D>,
  selectorOf: (owner: O) => LabelSelector | undefined | null = () => undefined,
): Watch {
  const gvk = owner.groupVersionKinds?.[0];
  return related(dependent, ({ metadata }, caches) => {
    const namespace = metadata.namespace ?? '';
    const reference = metadata.ownerReferences?.find(({ controller }) => controller === true);
    if (reference !== undefined) {
      const group = reference.apiVersion.includes('/') ? reference.apiVersion.split('/')[0] : '';
      return reference.kind === gvk?.kind && group === gvk?.group ? [{ namespace, name: reference.name }] : [];
    }
    const candidates = caches.of(owner)?.list(namespace) ?? [];
    return candidates.filter((one) => selects(selectorOf(one), metadata.labels)).map(keyOf);
  });
}
