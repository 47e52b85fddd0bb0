import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import { tooLarge } from '../../apiserver/errors.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { type PastValue, type Point, valueAt } from '../span.ts';
import { isRecord, releaseOf } from './helm.ts';
import { accountOf, type Item, isTerminating, isUnfinished } from './item.ts';
import type { UndeleteWriter } from './writer.ts';

/** A named or selected object, and the point whose state is restored. */
export interface Root {
  readonly place: Located;
  readonly point: Point;
}

export interface CollectOptions {
  /** Adds the cluster-scoped objects of Helm releases and the missing CRDs, without their other objects. */
  readonly withPrerequisites?: boolean;
  /** Returns the state from before the deletion of some roots, if their points may lack a part of it. */
  readonly widen?: ((roots: readonly [Root, ...Root[]]) => Promise<Point>) | undefined;
}

/** The objects that may depend on each UID. */
type Links = ReadonlyMap<string, readonly { readonly place: Located }[]>;

/** The state in which one root is collected. */
interface Source extends Root {
  readonly resources: readonly ResourceDefinition[];
  /** The root, and what has been added for it. */
  readonly added: Item[];
}

/**
 * Gathers roots and everything that their deletion takes with them: the content of a Namespace or CRD, dependents, the
 * Endpoints of Services, the token Secrets of ServiceAccounts and the volumes of claims.
 */
export class Collection {
  /** By key. A root precedes what comes back with it. */
  readonly items = new Map<string, Item>();
  readonly #query: PastQuery;
  readonly #rootKeys: ReadonlySet<string>;
  readonly #limits: UndeleteWriter['limits'];
  #sizeBytes = 0;

  /** `places` are those of all roots, each of which is restored as of its own point. */
  constructor(query: PastQuery, places: readonly Located[], limits: UndeleteWriter['limits']) {
    this.#query = query;
    this.#rootKeys = new Set(places.map(({ key }) => key));
    this.#limits = limits;
  }

  /** Adds roots of one span, oldest first, and authorizes every object. Errors: ApiError 403, 413. */
  async add(roots: readonly Root[], { withPrerequisites, widen }: CollectOptions = {}): Promise<void> {
    const { objects } = this.#query;
    const [earliest, ...later] = roots;
    if (earliest === undefined) return;
    const first = earliest.point;
    const last = (await widen?.([earliest, ...later])) ?? (later.at(-1) ?? earliest).point;
    const resources = await (first.revision === last.revision ? objects.resources(last) : objects.resourcesUntil(last));
    const links = await this.#links(roots, { resources, first, last });
    for (const root of roots) {
      const source: Source = { ...root, point: (await widen?.([root])) ?? root.point, resources, added: [] };
      await this.#addAt(source, root.place);
      if (source.added.length === 0) continue;
      await this.#addContent(source);
      await this.#addDependents(source, links);
      await this.#addCompanions(source);
      if (withPrerequisites) await this.#addPrerequisites(source);
      for (const item of source.added) await this.#authorize(item, root.point);
    }
  }

  /** An object that exists at any of the points exists at the last one, or is deleted before it. */
  async #links(
    roots: readonly Root[],
    { resources, first, last }: Pick<Source, 'resources'> & { readonly first: Point; readonly last: Point },
  ): Promise<Links> {
    const { objects } = this.#query;
    const scopes = scopesOfDependents(roots);
    const links: { readonly owner: string; readonly place: Located }[] = [];
    const note = (place: Located, object: KubeObject | string | undefined): void => {
      if (typeof object !== 'object') return;
      for (const { uid } of object.metadata?.ownerReferences ?? []) links.push({ owner: uid, place });
    };
    for (const definition of resources) {
      const namespace = scopes[definition.scope];
      if (namespace === undefined) continue;
      for await (const [place, value] of objects.list(definition, namespace, last))
        note(place, await objects.shown(definition, value));
    }
    if (first.revision < last.revision) {
      for await (const { place, revision } of objects.deletions(last)) {
        const namespace = scopes[place.definition.scope];
        if (revision > first.revision && (namespace === '' || namespace === place.namespace))
          note(place, await objects.at({ ...last, revision: revision - 1 }, place));
      }
    }
    return groupBy(links, ({ owner }) => owner);
  }

  async #addContent(source: Source): Promise<void> {
    const { place: root, point, resources } = source;
    const isNamespace = isKind(root, 'Namespace');
    if (!isNamespace && !isKind(root, 'CustomResourceDefinition')) return;
    for (const definition of resources) {
      const { scope, builtIn, plural, group } = definition;
      if (isNamespace ? scope !== 'Namespaced' : builtIn || `${plural}.${group}` !== root.name) continue;
      for await (const found of this.#query.objects.list(definition, isNamespace ? root.name : '', point))
        await this.#add(source, ...found);
    }
  }

  async #addDependents(source: Source, links: Links): Promise<void> {
    // The iteration also visits the items that it adds.
    for (const owner of source.added) {
      for (const { place } of links.get(owner.uid) ?? []) {
        if (this.items.has(place.key) || (owner.namespace !== '' && owner.namespace !== place.namespace)) continue;
        const { ownerReferences } = (await this.#query.objects.at(source.point, place))?.metadata ?? {};
        if (ownerReferences?.some(({ uid }) => uid === owner.uid)) await this.#addAt(source, place);
      }
    }
  }

  async #addCompanions(source: Source): Promise<void> {
    const { objects } = this.#query;
    const [endpoints, secrets, volumes] = (['Endpoints', 'Secret', 'PersistentVolume'] as const).map((kind) =>
      source.resources.find((definition) => isKind({ definition }, kind)),
    );
    for (const item of source.added) {
      if (endpoints && isKind(item, 'Service'))
        await this.#addAt(source, objects.locate(endpoints, item.namespace, item.name));
      if (secrets && isKind(item, 'ServiceAccount') && !isKind(source.place, 'Namespace'))
        await this.#addTokens(source, item, secrets);
      if (volumes === undefined || !isKind(item, 'PersistentVolumeClaim')) continue;
      // Anyone can name any volume in a claim. Only the volume's own reference proves the binding.
      const place = objects.locate(volumes, '', (item.object as Partial<PersistentVolumeClaim>).spec?.volumeName ?? '');
      const volume = (await objects.at(source.point, place)) as Partial<PersistentVolume> | undefined;
      if (volume?.spec?.claimRef?.uid === item.uid) await this.#addAt(source, place);
    }
  }

  async #addPrerequisites(source: Source): Promise<void> {
    const { objects, past } = this.#query;
    const releases = new Set(
      source.added.flatMap((item) => (isRecord(item, item.object) ? [releaseOf(item, item.object)] : [])),
    );
    for (const definition of releases.size === 0 ? [] : source.resources.filter(({ scope }) => scope === 'Cluster')) {
      for await (const [place, value] of objects.list(definition, '', source.point)) {
        const object = await objects.shown(definition, value);
        if (typeof object !== 'string' && releases.has(releaseOf(place, object))) await this.#add(source, place, value);
      }
    }
    const containers = new Map(source.added.flatMap((item) => objects.containersOf(item)).map((one) => [one.key, one]));
    for (const place of containers.values()) {
      if (isKind(place, 'Namespace')) continue;
      const current = await objects.at(past.now, place);
      if (current === undefined || isUnfinished(current)) await this.#addAt(source, place);
    }
  }

  /** A caller who may not undelete Secrets gets the account without them. */
  async #addTokens(source: Source, account: Item, secrets: ResourceDefinition): Promise<void> {
    const { objects, access } = this.#query;
    for await (const [place, value] of objects.list(secrets, account.namespace, source.point)) {
      const secret = await objects.shown(secrets, value);
      const { name, uid = account.uid } = (typeof secret === 'string' ? undefined : accountOf(place, secret)) ?? {};
      if (name !== account.name || uid !== account.uid) continue;
      if ((await access.allows('undelete', place)) && (await access.allows('create', { ...place, name: '' })))
        await this.#add(source, place, value);
    }
  }

  async #addAt(source: Source, place: Located): Promise<void> {
    const value = await valueAt(source.point, place.key);
    if (value !== undefined) await this.#add(source, place, value);
  }

  async #add({ place: root, point, added }: Source, place: Located, value: PastValue): Promise<void> {
    const { objects } = this.#query;
    if (this.items.has(place.key) || (place.key !== root.key && this.#rootKeys.has(place.key))) return;
    const decoded = await objects.decode(place.definition, value);
    const { object, unknown } = typeof decoded === 'string' ? { object: { metadata: {} }, unknown: [] } : decoded;
    if (isTerminating(object)) return;
    const lossy = unknown.length === 0 ? undefined : `this server does not know its fields ${unknown.join(', ')}`;
    const fault = typeof decoded === 'string' ? decoded : lossy;
    const { uid = '', ownerReferences: owners = [] } = object.metadata ?? {};
    const namespaceUid = place.namespace === '' ? undefined : await objects.namespaceUid(place.namespace, point);
    const origin = { rootKey: root.key, revision: point.revision, namespaceUid };
    const item: Item = {
      ...place,
      ...origin,
      object,
      uid,
      owners,
      fault,
      todo: 'create',
      outcome: 'restored',
      notes: [],
    };
    this.items.set(place.key, item);
    added.push(item);
    this.#sizeBytes += value.value.length;
    const { objects: most, bytes } = this.#limits;
    if (this.items.size > most || this.#sizeBytes > bytes)
      throw tooLarge(`one undelete restores at most ${most} objects and ${bytes / 2 ** 20} MiB`);
  }

  async #authorize(item: Item, point: Point): Promise<void> {
    const { access } = this.#query;
    const isCovered = await access.reaches('undelete', item, point);
    await access.demand('undelete', isCovered ? item : { ...item, namespace: '' });
    await access.demand('create', { ...item, name: '' });
  }
}

/**
 * Returns the namespace in which to look for dependents of each scope: empty for all, undefined for none. Those of a
 * namespaced object are in its namespace, and a Namespace has its content anyway; those of others may be anywhere.
 */
function scopesOfDependents(roots: readonly Root[]): Record<ResourceDefinition['scope'], string | undefined> {
  const places = roots.map(({ place }) => place);
  const homes = new Set(places.filter((place) => !isKind(place, 'Namespace')).map(({ namespace }) => namespace));
  return {
    Cluster: places.some(({ namespace }) => namespace === '') ? '' : undefined,
    Namespaced: homes.size > 1 ? '' : [...homes][0],
  };
}
