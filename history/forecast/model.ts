import type { Pod } from '../../apiserver/api/core/pod.ts';
import { tooLarge } from '../../apiserver/errors.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { KnownKind } from '../../apiserver/scheme/known-kinds.ts';
import type { OwnerReference } from '../../apiserver/scheme/meta-v1.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind, type Located, type PastObjects } from '../objects.ts';
import type { Point } from '../span.ts';
import { isTerminating } from '../undelete/item.ts';

/** The name of a built-in kind. */
export type Kind = KnownKind['kind'];

/** An object that exists, or that is to be restored. */
export interface Known<T = KubeObject> extends Located {
  /** It has no metadata if it cannot be decoded. */
  readonly object: T & KubeObject;
  /** The result of an accepted update. The update may still fail, so both versions count. */
  updated?: (T & KubeObject) | undefined;
  readonly isRestored: boolean;
}

/** A deletion by a controller. */
export interface Removal {
  readonly target: Known;
  /** Set if it depends on a controller's choice, or on time. */
  readonly isUncertain?: boolean;
  /** `turnover`: a workload replaces or prunes its own objects. `data`: a volume's content is lost. */
  readonly nature?: 'turnover' | 'data';
}

/** Returns the states that an object may have after the accepted writes. */
export const versionsOf = <T>({ object, updated }: Known<T>): readonly T[] => (updated ? [object, updated] : [object]);
/** Returns an object's owner references. */
export const ownersOf = ({ metadata }: KubeObject): readonly OwnerReference[] => metadata?.ownerReferences ?? [];
/** Returns the reference to an object's controlling owner. */
export const controllerOf = (object: KubeObject): OwnerReference | undefined =>
  ownersOf(object).find(({ controller }) => controller);
/** Reports whether an object could be decoded. */
export const isReadable = ({ object }: Known): boolean => object.metadata !== undefined;

interface ModelSource {
  readonly objects: PastObjects;
  readonly past: { readonly now: Point };
}

/** The present objects, read on demand and regardless of the caller's permissions. Methods fail with ApiError. */
export class Model {
  /** The objects that the writes so far may delete. */
  readonly gone = new Set<Known>();
  readonly #query: ModelSource;
  readonly #byKey = new Map<string, Known>();
  /** By the UID of an owner, and by `listId`. */
  readonly #dependents = new Map<string, Known[]>();
  readonly #lists = new Map<string, Known[]>();
  /** By `listId` and the UID of the controller, which is empty for none. */
  readonly #controlled = new Map<string, Known[]>();
  readonly #readLists = new Set<string>();
  readonly #readScopes = new Set<string>();
  #resources: Promise<readonly ResourceDefinition[]> | undefined;

  constructor(query: ModelSource) {
    this.#query = query;
  }

  resources(): Promise<readonly ResourceDefinition[]> {
    this.#resources ??= this.#query.objects.resources(this.#query.past.now);
    return this.#resources;
  }

  /** Adds an object, unless its place is known already. */
  add({ definition, namespace, name, key }: Located, object: KubeObject, { isRestored = false } = {}): Known {
    const old = this.#byKey.get(key);
    if (old !== undefined) return old;
    if (this.#byKey.size >= PAST_LIMITS.forecastObjects)
      throw tooLarge(`cannot predict the consequences among more than ${PAST_LIMITS.forecastObjects} objects`);
    const known = { definition, namespace, name, key, object: trimmed(definition, object), isRestored };
    this.#byKey.set(key, known);
    for (const { uid } of ownersOf(object)) append(this.#dependents, uid, known);
    for (const scope of new Set(['', namespace])) append(this.#lists, listId(definition, scope), known);
    append(this.#controlled, `${listId(definition, namespace)} ${controllerOf(object)?.uid ?? ''}`, known);
    return known;
  }

  async at(place: Located): Promise<Known | undefined> {
    const { objects, past } = this.#query;
    const object = this.#byKey.get(place.key)?.object ?? (await objects.at(past.now, place));
    return object && this.add(place, object);
  }

  /** Returns the object that a reference in a namespace names, whatever its UID. */
  async find(
    {
      apiVersion = '',
      kind,
      name = '',
    }: { readonly apiVersion?: string | undefined; readonly kind: string; readonly name?: string | undefined },
    namespace: string,
  ): Promise<Known | undefined> {
    const group = apiVersion.split('/').at(-2) ?? '';
    const definition = (await this.resources()).find((one) => one.group === group && one.kind === kind);
    return definition && this.at(this.#query.objects.locate(definition, namespace, name));
  }

  /** Returns the objects of a resource in one namespace, or in all. */
  async list(definition: ResourceDefinition, namespace: string): Promise<readonly Known[]> {
    const { objects, past } = this.#query;
    const id = listId(definition, namespace);
    if (!this.#readLists.has(id) && !this.#readLists.has(listId(definition, ''))) {
      for await (const [place, value] of objects.list(definition, namespace, past.now)) {
        const object = await objects.shown(definition, value);
        this.add(place, typeof object === 'string' ? {} : object);
      }
      this.#readLists.add(id);
    }
    return this.#lists.get(id) ?? [];
  }

  /** Returns the readable objects of a built-in kind, whose type is `T`. */
  async all<T = KubeObject>(kind: Kind, namespace: string): Promise<readonly Known<T>[]> {
    const definition = (await this.resources()).find((one) => isKind({ definition: one }, kind));
    return (definition ? await this.list(definition, namespace) : []).filter(isReadable) as Known<T>[];
  }

  /** Like `all`, for the objects of one namespace with the controller `uid`, or with '' for those without any. */
  async controlledBy<T = KubeObject>(kind: Kind, namespace: string, uid: string): Promise<readonly Known<T>[]> {
    const definition = (await this.resources()).find((one) => isKind({ definition: one }, kind));
    if (definition === undefined) return [];
    await this.list(definition, namespace);
    return (this.#controlled.get(`${listId(definition, namespace)} ${uid}`) ?? []).filter(isReadable) as Known<T>[];
  }

  /** Returns the objects that name an owner. Those of a namespaced owner are in its namespace. */
  async dependentsOf({ namespace, object }: Known): Promise<readonly Known[]> {
    if (!this.#readScopes.has(namespace)) {
      for (const definition of await this.resources())
        if (namespace === '' || definition.scope === 'Namespaced') await this.list(definition, namespace);
      this.#readScopes.add(namespace);
    }
    const all = this.#dependents.get(object.metadata?.uid ?? '') ?? [];
    return all.filter((one) => namespace === '' || one.namespace === namespace);
  }

  /** Reports whether an object is going to be deleted, through the writes so far or a deletion that has begun. */
  async isDoomed(known: Known, visiting = new Map<Known, boolean>()): Promise<boolean> {
    if (this.gone.has(known) || isTerminating(known.object)) return true;
    const decided = visiting.get(known);
    if (decided !== undefined) return decided;
    // The members of a cycle of owners hold each other.
    visiting.set(known, false);
    let isDoomed = !known.isRestored && (await this.lacksOwners(known, visiting));
    for (const place of this.#query.objects.containersOf(known)) {
      const container = await this.at(place);
      isDoomed ||= container !== undefined && (await this.isDoomed(container, visiting));
    }
    visiting.set(known, isDoomed);
    return isDoomed;
  }

  /** Reports whether an object has owners, none of which lasts. Source: pkg/controller/garbagecollector. */
  async lacksOwners({ namespace, object }: Known, visiting = new Map<Known, boolean>()): Promise<boolean> {
    for (const reference of ownersOf(object)) {
      const owner = await this.find(reference, namespace);
      if (owner?.object.metadata?.uid === reference.uid && !(await this.isDoomed(owner, visiting))) return false;
    }
    return ownersOf(object).length > 0;
  }
}

const listId = ({ storagePath }: ResourceDefinition, namespace: string): string => `${storagePath} ${namespace}`;

function append(groups: Map<string, Known[]>, id: string, known: Known): void {
  const group = groups.get(id);
  if (group === undefined) groups.set(id, [known]);
  else group.push(known);
}

/** Drops the large parts that no rule reads, because a model may hold the whole cluster. */
function trimmed(definition: ResourceDefinition, object: KubeObject): KubeObject {
  if (object.metadata === undefined || isKind({ definition }, 'PersistentVolumeClaim')) return object;
  const short = Object.entries(object.metadata.annotations ?? {}).filter(
    ([, text]) => text.length <= PAST_LIMITS.forecastAnnotationLength,
  );
  const metadata = { ...object.metadata, managedFields: [], annotations: Object.fromEntries(short) };
  if (!definition.builtIn || isKind({ definition }, 'CustomResourceDefinition')) return { metadata };
  const { data: _, binaryData: __, ...rest } = object;
  if (definition.kind !== 'Pod') return { ...rest, metadata };
  const {
    spec: { nodeName, volumes, tolerations },
    status: { phase },
  } = object as Pod;
  return { metadata, spec: { nodeName, volumes, tolerations }, status: { phase } };
}
