import type { CustomResourceDefinition } from '../apiserver/api/apiextensions/crd-schema.ts';
import { builtIn } from '../apiserver/controller-runner/controller.ts';
import { storageDefinitionOf } from '../apiserver/crd/definitions-of.ts';
import { type GroupResource, internalError, notFound } from '../apiserver/errors.ts';
import type { Catalog } from '../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import { groupResource, metaOf } from '../apiserver/registry/object-meta.ts';
import { decodeUnconverted, objectFromStore, storedApiVersion } from '../apiserver/registry/stored-form.ts';
import type { StoredObject } from '../apiserver/registry/stored-object.ts';
import { apiVersionOf } from '../apiserver/scheme/decode.ts';
import type { KubeObject } from '../apiserver/scheme/json.ts';
import type { KnownKind } from '../apiserver/scheme/known-kinds.ts';
import { withKeys } from '../apiserver/scheme/pending-key.ts';
import { KeyUnavailable, TransformError } from '../apiserver/store/encryption/transformer.ts';
import { objectKey, parseObjectPath, resourcePrefix } from '../apiserver/store/keys.ts';
import type { ObjectStore } from '../apiserver/store/object-store.ts';
import { UnreadableValue } from '../apiserver/store/unreadable.ts';
import type { Clock } from '../io/interfaces.ts';
import { PAST_LIMITS } from './limits.ts';
import type { Past } from './past.ts';
import type { ObjectName } from './reports.ts';
import { keysUnder, type PastValue, type Point, valueAt } from './span.ts';

/** The place of one object. `definition` is the storage version of its resource. */
export interface Located {
  readonly definition: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
  readonly key: string;
}

/** The revision at which an object was gone. */
export interface Deletion {
  readonly place: Located;
  readonly revision: number;
}

/** The object that a request names. */
export type Named = GroupResource & { readonly namespace: string; readonly name: string };

export const objectName = ({ definition, namespace, name }: Located): ObjectName => ({
  ...groupResource(definition),
  kind: definition.kind,
  namespace,
  name,
});

/** Reports whether a definition is a built-in kind. */
export const isKind = ({ definition }: Pick<Located, 'definition'>, ...kinds: readonly KnownKind['kind'][]): boolean =>
  definition.builtIn && (kinds as readonly string[]).includes(definition.kind);

/** Events expire, and only describe other objects. */
export const expires = ({ strategy }: ResourceDefinition): boolean => strategy.ttlSeconds !== undefined;

/** A decoded object. One from a cluster's API has a resourceVersion that is not the revision of its value. */
export type Decoded = StoredObject & { readonly resourceVersion?: string | undefined };

/** Decodes a decrypted value. Errors: UnreadableValue, ApiError. */
export type ObjectDecoder = (place: Located, plain: Buffer) => Promise<Decoded>;

interface Parts {
  readonly store: Decrypter;
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** Default: as a store's value. */
  readonly decode?: ObjectDecoder | undefined;
}

type Decrypter = Pick<ObjectStore, 'prefix' | 'reveal'>;
type States = Pick<Past, 'now' | 'states'>;

/** Finds and decodes the objects in past values, including those of CRDs that no longer exist. */
export class PastObjects {
  readonly namespaces: ResourceDefinition;
  readonly #crds: ResourceDefinition;
  readonly #store: Decrypter;
  readonly #catalog: Catalog;
  readonly #clock: Clock;
  readonly #past: States;
  readonly #decode: ObjectDecoder | undefined;
  readonly #namespaceUids = new Map<string, Promise<string | undefined>>();

  constructor(parts: Parts, past: States) {
    const namespaces = builtIn(parts.catalog, '', 'v1', 'namespaces');
    const crds = builtIn(parts.catalog, 'apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
    if (namespaces === undefined || crds === undefined) throw internalError('namespaces or CRDs are not served');
    this.namespaces = namespaces;
    this.#crds = crds;
    this.#store = parts.store;
    this.#catalog = parts.catalog;
    this.#clock = parts.clock;
    this.#past = past;
    this.#decode = parts.decode;
  }

  locate(definition: ResourceDefinition, namespace: string, name: string): Located {
    const home = definition.scope === 'Namespaced' ? namespace : '';
    return { definition, namespace: home, name, key: objectKey(this.#store.prefix, definition, home, name) };
  }

  /** Returns the place of a key that belongs to `definition`. */
  locateKey(definition: ResourceDefinition, key: string): Located {
    const path = key.slice(resourcePrefix(this.#store.prefix, definition).length);
    return { definition, key, ...parseObjectPath(definition, path) };
  }

  /** Returns the Namespace and the CRD without which an object cannot exist. */
  containersOf({ definition, namespace }: Located): readonly Located[] {
    return [
      ...(namespace === '' ? [] : [this.locate(this.namespaces, '', namespace)]),
      ...(definition.builtIn ? [] : [this.locate(this.#crds, '', `${definition.plural}.${definition.group}`)]),
    ];
  }

  /** Returns a resource by its present definition, or else by its last CRD. Errors: ApiError 404. */
  async resource({ group, resource }: GroupResource): Promise<ResourceDefinition> {
    const [served] = this.#catalog.versionsOf(group, resource).filter(({ stored }) => stored);
    const known = served?.builtIn ? this.builtIns().find((one) => one.storagePath === served.storagePath) : served;
    if (known !== undefined) return known;
    if (group.includes('.')) {
      for await (const { value } of this.#past.states(this.locate(this.#crds, '', `${resource}.${group}`).key)) {
        const definition = value && (await this.#definedBy(value));
        if (definition !== undefined) return definition;
      }
    }
    throw notFound({ group: '', resource: 'resource type' }, group === '' ? resource : `${resource}.${group}`);
  }

  /** Returns the resources that existed at any of the points, without Events. */
  async resources(...points: readonly Point[]): Promise<readonly ResourceDefinition[]> {
    const found = new Map(this.builtIns().map((definition) => [definition.storagePath, definition]));
    for (const point of points) {
      for await (const [{ name }, value] of this.list(this.#crds, '', point)) {
        const [plural, ...group] = name.split('.');
        const definition = found.has(`${group.join('.')}/${plural}`) ? undefined : await this.#definedBy(value);
        if (definition !== undefined && !found.has(definition.storagePath))
          found.set(definition.storagePath, definition);
        await this.#clock.turn();
      }
    }
    return [...found.values()].filter((definition) => !expires(definition));
  }

  /** Returns the resources that existed at any time from the start of a span until `end`, without Events. */
  async resourcesUntil({ span, revision: end }: Point): Promise<readonly ResourceDefinition[]> {
    const found = new Map((await this.resources({ span, revision: end })).map((one) => [one.storagePath, one]));
    const crds = keysUnder(resourcePrefix(this.#store.prefix, this.#crds));
    for await (const { key, revision } of span.changes(crds, { deletionsOnly: true })) {
      const value = revision > end ? undefined : await valueAt({ span, revision: revision - 1 }, key);
      const definition = value && (await this.#definedBy(value));
      if (definition !== undefined && !found.has(definition.storagePath)) found.set(definition.storagePath, definition);
    }
    return [...found.values()];
  }

  /** Yields the deletions from the start of a span until `end`, oldest first, without those of Events. */
  async *deletions(end: Point): AsyncGenerator<Deletion> {
    const byPath = new Map((await this.resourcesUntil(end)).map((definition) => [definition.storagePath, definition]));
    const prefix = `${this.#store.prefix}/`;
    for await (const { key, revision } of end.span.changes(keysUnder(prefix), { deletionsOnly: true })) {
      const [first = '', second = ''] = key.slice(prefix.length).split('/', 2);
      const definition = byPath.get(`${first}/${second}`) ?? byPath.get(first);
      if (definition !== undefined && revision <= end.revision)
        yield { place: this.locateKey(definition, key), revision };
    }
  }

  /** Yields the objects of a resource at a point, in one namespace or in all. */
  async *list(
    definition: ResourceDefinition,
    namespace: string,
    { span, revision }: Point,
  ): AsyncGenerator<readonly [Located, PastValue]> {
    let count = 0;
    for await (const value of span.read(
      keysUnder(resourcePrefix(this.#store.prefix, definition, namespace)),
      revision,
    )) {
      if (++count % PAST_LIMITS.objectsPerTurn === 0) await this.#clock.turn();
      yield [this.locateKey(definition, value.key), value];
    }
  }

  /** Decodes a value in the version in which it was stored. Returns the reason if that fails. */
  async decode(definition: ResourceDefinition, { key, value }: PastValue): Promise<Decoded | string> {
    try {
      const plain = await withKeys(() => this.#store.reveal(groupResource(definition), key, value));
      return await (this.#decode?.(this.locateKey(definition, key), plain) ?? decodeUnconverted(definition, plain));
    } catch (error) {
      if (error instanceof KeyUnavailable) return error.message;
      if (error instanceof TransformError) return 'it cannot be decrypted with the present keys';
      if (error instanceof UnreadableValue) return `it cannot be decoded: ${error.message}`;
      throw error;
    }
  }

  /** Like `decode`, with the resourceVersion, for a response. */
  async shown(definition: ResourceDefinition, value: PastValue): Promise<KubeObject | string> {
    const decoded = await this.decode(definition, value);
    if (typeof decoded === 'string') return decoded;
    metaOf(decoded.object).resourceVersion = String(value.revision);
    return decoded.object;
  }

  /** Returns an object at a point. One that cannot be decoded has no metadata. */
  async at(point: Point, { definition, key }: Located): Promise<KubeObject | undefined> {
    const value = await valueAt(point, key);
    const shown = value && (await this.shown(definition, value));
    return typeof shown === 'string' ? {} : shown;
  }

  /** Reports whether the namespace of this name at a point is the one that exists now. */
  async isSameNamespace(name: string, point: Point): Promise<boolean> {
    const [then, now] = await Promise.all([this.namespaceUid(name, point), this.namespaceUid(name, this.#past.now)]);
    return then !== undefined && then === now;
  }

  namespaceUid(name: string, point: Point): Promise<string | undefined> {
    const id = `${point.revision} ${name}`;
    const uid =
      this.#namespaceUids.get(id) ??
      this.at(point, this.locate(this.namespaces, '', name)).then((found) => found?.metadata?.uid);
    this.#namespaceUids.set(id, uid);
    return uid;
  }

  /** Lets other requests run. */
  async yieldTurn(): Promise<void> {
    await this.#clock.turn();
  }

  /** Returns the storage versions of the built-in resources. */
  builtIns(): readonly ResourceDefinition[] {
    return this.#catalog
      .all()
      .filter((one) => one.builtIn && one.stored && storedApiVersion(one) === apiVersionOf(one));
  }

  async #definedBy({ key, value }: PastValue): Promise<ResourceDefinition | undefined> {
    try {
      const plain = await withKeys(() => this.#store.reveal(groupResource(this.#crds), key, value));
      return storageDefinitionOf(objectFromStore(this.#crds, this.#crds, plain, 0) as CustomResourceDefinition);
    } catch (error) {
      if (error instanceof TransformError || error instanceof UnreadableValue) return undefined;
      throw error;
    }
  }
}
