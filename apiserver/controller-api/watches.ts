import { selects } from '../api/meta/label-selector.ts';
import type { LabelSelector } from '../scheme/meta-v1.ts';
import type { Shape } from '../scheme/shapes.ts';
import type { Change, EncodedObject, Informer, Informers, Stored } from './informer.ts';

/** Identifies the object that a controller reconciles. */
export interface Key {
  /** '' for cluster-scoped objects. */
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
  /**
   * Builds state that takes long in a large cluster, and keeps it current until the returned function is called. That
   * happens directly before `start`, with no change in between. A standby prepares its sources before it leads.
   */
  prepare?(): (() => void) | undefined;
  /** Adds the existing keys and those of later changes. Returns a function that stops the watch. */
  start(add: (key: Key) => void): () => void;
  /**
   * Yields the existing keys that `start` has left out, a few at a time. Changes are processed in between. An object
   * that causes an error is reported and skipped.
   */
  sweep?(onError: (error: unknown) => void): Iterable<readonly Key[]>;
}

/** Creates a source of keys. Returns undefined if the kind is not served here. */
export type Watch = (caches: Informers) => Source | undefined;

/** Watches the objects that the controller reconciles. */
export const each = <T extends Stored>(shape: Shape<T>): Watch => related(shape, (object) => [keyOf(object)]);

/**
 * Watches objects of another kind. `keysOf` returns the keys that an object affects, and is called with its state
 * before and after each change.
 */
export const related = <T extends Stored>(shape: Shape<T>, keysOf: KeysOf<T>): Watch =>
  watchOf(shape, keysOf, { addsExisting: true });

/** Like `related`, but skips the objects that exist at the start, for a controller whose `each` adds all its keys. */
export const changesOf = <T extends Stored>(shape: Shape<T>, keysOf: KeysOf<T>): Watch =>
  watchOf(shape, keysOf, { addsExisting: false });

/** Adds the objects that exist at the start, and no later changes. */
export const existing =
  <T extends Stored>(shape: Shape<T>): Watch =>
  (caches) => {
    const cache = caches.of(shape)?.cache;
    if (cache === undefined) return undefined;
    return {
      ready: () => cache.ready(),
      start: (add) => {
        for (const { namespace, name } of cache.listReadable()) add({ namespace, name });
        return () => {};
      },
    };
  };

/** Like `related`, for a kind with very many objects. The controller starts before all existing ones are visited. */
export function relatedInSlices<T extends Stored>(shape: Shape<T>, keysOf: KeysOf<T>): Watch {
  return (caches) => {
    const cache = caches.of(shape);
    const changes = changesOf(shape, keysOf)(caches);
    if (cache === undefined || changes === undefined) return undefined;
    const currentKeys = ({ namespace, name }: Key, onError: (error: unknown) => void): readonly Key[] => {
      try {
        const now = cache.get(namespace, name);
        return now === undefined ? [] : [...keysOf(now, caches, { now, before: undefined })];
      } catch (error) {
        onError(error);
        return [];
      }
    };
    return {
      ...changes,
      *sweep(onError) {
        const objects = cache.cache.listReadable();
        for (let i = 0; i < objects.length; i += SWEEP_STEP)
          yield objects.slice(i, i + SWEEP_STEP).flatMap((key) => currentKeys(key, onError));
      },
    };
  };
}

const SWEEP_STEP = 256;

/** Adds a `prepare` step on the objects of a kind to a watch of that kind. */
export function prepared<T extends Stored>(
  watch: Watch,
  shape: Shape<T>,
  prepare: (objects: Informer<T>) => (() => void) | undefined,
): Watch {
  return (caches) => {
    const cache = caches.of(shape);
    const source = watch(caches);
    return cache && source && { ...source, prepare: () => prepare(cache) };
  };
}

type KeysOf<T> = (object: T, caches: Informers, change: Change<T>) => Iterable<Key>;

function watchOf<T extends Stored>(
  shape: Shape<T>,
  keysOf: KeysOf<T>,
  { addsExisting }: { readonly addsExisting: boolean },
): Watch {
  return (caches) => {
    const cache = caches.of(shape);
    if (cache === undefined) return undefined;
    return {
      ready: () => cache.cache.ready(),
      start: (add) => {
        const onChange = (change: Change<T>): void => {
          // Deduplicate the keys: work on a key starts immediately, so one that both states name would be processed
          // twice.
          const keys = new Map<string, Key>();
          for (const object of [change.before, change.now])
            if (object !== undefined) for (const key of keysOf(object, caches, change)) keys.set(keyText(key), key);
          for (const key of keys.values()) add(key);
        };
        const stop = cache.listen(onChange);
        for (const object of addsExisting ? cache.list() : [])
          for (const key of keysOf(object, caches, { now: object, before: undefined })) add(key);
        return stop;
      },
    };
  };
}

/** The metadata of an object that is available without decoding it. */
type Head = Pick<EncodedObject, 'namespace' | 'name' | 'labels'>;

/**
 * Like `related`, but derives the keys from names and labels, without decoding objects. The keys in `always` are added
 * even if no object exists.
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

/** The one key of a controller that reconciles everything together. */
export const ALL: Key = { namespace: '', name: 'all' };

/** Watches no objects. `reconcile` is called once at the start, and then only when it schedules itself. */
export const atStart: Watch = () => ({
  ready: async () => {},
  start: (add) => {
    add(ALL);
    return () => {};
  },
});

/** Makes a watch optional: if the kind is not served, it never fires. */
export const ifServed =
  (watch: Watch): Watch =>
  (caches) =>
    watch(caches) ?? { ready: async () => {}, start: () => () => {} };

/** Maps all objects of a kind to one key. */
export const together = <T extends Stored>(shape: Shape<T>): Watch => relatedByName(shape, () => [ALL], [ALL]);

/**
 * Watches the objects that objects of `owner` own, and the orphans that they may adopt. `selectorOf` returns an owner's
 * label selector. Use it together with `each(owner)`.
 */
export function ownedBy<O extends Stored, D extends Stored>(
  owner: Shape<O>,
  dependent: Shape<D>,
  selectorOf: (owner: O) => LabelSelector | undefined | null = () => undefined,
): Watch {
  const gvk = owner.groupVersionKinds?.[0];
  const changes = changesOf(dependent, ({ metadata }, caches) => {
    const namespace = metadata.namespace ?? '';
    const reference = metadata.ownerReferences?.find(({ controller }) => controller === true);
    if (reference !== undefined) {
      const group = reference.apiVersion.includes('/') ? reference.apiVersion.split('/')[0] : '';
      return reference.kind === gvk?.kind && group === gvk?.group ? [{ namespace, name: reference.name }] : [];
    }
    const candidates = caches.of(owner)?.list(namespace) ?? [];
    return candidates.filter((one) => selects(selectorOf(one), metadata.labels)).map(keyOf);
  });
  // The first lookup builds the index.
  return prepared(changes, dependent, (dependents) => void dependents.controlledBy({ metadata: {} }));
}
