import type { PersistentVolume } from '../../api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../api/core/persistent-volume-claim.ts';
import { tooLarge } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { groupBy } from '../../scheme/lists.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { type PastValue, type Point, valueAt } from '../span.ts';
import { type Item, isTerminating } from './item.ts';

/**
 * Returns the root and everything that its deletion takes with it, as of a point: the content of a Namespace or CRD,
 * dependents, the Endpoints of Services and the volumes of claims. The root is first. Errors: ApiError 413.
 */
export async function collect(query: PastQuery, root: Located, point: Point): Promise<readonly Item[]> {
  const collection = new Collection(query, point, await query.objects.resources(point));
  await collection.addAt(root);
  await collection.addContent(root);
  await collection.addDependents(root);
  await collection.addCompanions();
  return [...collection.items.values()];
}

class Collection {
  readonly items = new Map<string, Item>();
  readonly #query: PastQuery;
  readonly #point: Point;
  readonly #resources: readonly ResourceDefinition[];
  #sizeBytes = 0;

  constructor(query: PastQuery, point: Point, resources: readonly ResourceDefinition[]) {
    this.#query = query;
    this.#point = point;
    this.#resources = resources;
  }

  async addAt(place: Located): Promise<void> {
    const value = await valueAt(this.#point, place.key);
    if (value !== undefined) this.#add(place, value);
  }

  async addContent(root: Located): Promise<void> {
    const isNamespace = isKind(root, 'Namespace');
    if (!isNamespace && !isKind(root, 'CustomResourceDefinition')) return;
    for (const definition of this.#resources) {
      const { scope, builtIn, plural, group } = definition;
      if (isNamespace ? scope !== 'Namespaced' : builtIn || `${plural}.${group}` !== root.name) continue;
      for await (const found of this.#query.objects.list(definition, isNamespace ? root.name : '', this.#point))
        this.#add(...found);
    }
  }

  /** The dependents of a namespaced object are in its namespace; those of other objects may be anywhere. */
  async addDependents(root: Located): Promise<void> {
    const links: { readonly owner: string; readonly place: Located }[] = [];
    for (const definition of this.#resources) {
      if (definition.scope === 'Cluster' ? root.namespace !== '' : isKind(root, 'Namespace')) continue;
      for await (const [place, value] of this.#query.objects.list(definition, root.namespace, this.#point)) {
        const decoded = this.#query.objects.decode(definition, value);
        if (typeof decoded === 'string') continue;
        for (const { uid } of decoded.object.metadata?.ownerReferences ?? []) links.push({ owner: uid, place });
      }
    }
    const byOwner = groupBy(links, ({ owner }) => owner);
    // The iteration also visits the items that it adds.
    for (const owner of this.items.values())
      for (const { place } of byOwner.get(owner.uid) ?? [])
        if (owner.namespace === '' || owner.namespace === place.namespace) await this.addAt(place);
  }

  async addCompanions(): Promise<void> {
    const { objects } = this.#query;
    const [endpoints, volumes] = ['Endpoints', 'PersistentVolume'].map((kind) =>
      this.#resources.find((definition) => isKind({ definition }, kind)),
    );
    for (const item of this.items.values()) {
      if (endpoints && isKind(item, 'Service')) await this.addAt(objects.locate(endpoints, item.namespace, item.name));
      if (volumes === undefined || !isKind(item, 'PersistentVolumeClaim')) continue;
      // Anyone can name any volume in a claim. Only the volume's own reference proves the binding.
      const place = objects.locate(volumes, '', (item.object as Partial<PersistentVolumeClaim>).spec?.volumeName ?? '');
      const volume = (await objects.at(this.#point, place)) as Partial<PersistentVolume> | undefined;
      if (volume?.spec?.claimRef?.uid === item.uid) await this.addAt(place);
    }
  }

  #add(place: Located, value: PastValue): void {
    if (this.items.has(place.key)) return;
    const decoded = this.#query.objects.decode(place.definition, value);
    const { object, unknown } = typeof decoded === 'string' ? { object: { metadata: {} }, unknown: [] } : decoded;
    if (isTerminating(object)) return;
    const lossy = unknown.length === 0 ? undefined : `this server does not know its fields ${unknown.join(', ')}`;
    const fault = typeof decoded === 'string' ? decoded : lossy;
    const { uid = '', ownerReferences: owners = [] } = object.metadata ?? {};
    this.items.set(place.key, { ...place, object, uid, owners, fault, todo: 'create', outcome: 'restored', notes: [] });
    this.#sizeBytes += value.value.length;
    if (this.items.size > PAST_LIMITS.undeleteObjects || this.#sizeBytes > PAST_LIMITS.undeleteBytes)
      throw tooLarge(`one undelete restores at most ${PAST_LIMITS.undeleteObjects} objects and 256 MiB`);
  }
}
