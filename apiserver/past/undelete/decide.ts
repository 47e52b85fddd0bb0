import type { PersistentVolume } from '../../api/core/persistent-volume.ts';
import { forEachBounded } from '../../client/calls.ts';
import type { Catalog } from '../../registry/catalog.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { groupBy } from '../../scheme/lists.ts';
import type { OwnerReference } from '../../scheme/meta-v1.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Point } from '../span.ts';
import { type Item, isContainer, isTerminating, isUnfinished, settle } from './item.ts';
import { isEarly } from './waves.ts';

export interface DecideOptions {
  readonly catalog: Catalog;
  readonly point: Point;
  /** Whether the client named the point. */
  readonly isExplicit: boolean;
}

/** Compares the items, of which the root is first, with the present, and records what is to be done with each. */
export async function decide(query: PastQuery, items: readonly Item[], options: DecideOptions): Promise<void> {
  const [root] = items;
  if (root === undefined) return;
  const present = new Present(query);
  await forEachBounded(items, PAST_LIMITS.reads, async (item) => compare(item, await present.of(item)));
  if (root.outcome === 'exists' && !options.isExplicit) {
    // An earlier undelete has created everything. What is missing now was deleted after it.
    for (const item of items) if (item.todo === 'create') settle(item, 'skipped', 'it was deleted after the undelete');
  }
  for (const item of items) {
    if (item.todo === 'create') await checkContainers({ query, present, root, point: options.point }, item);
    if (item.todo === 'create' && !fitsDefinition(options.catalog, item))
      settle(item, 'failed', `its CRD no longer defines ${item.object.apiVersion} ${item.object.kind} in this scope`);
    if (isKind(item, 'PersistentVolume')) noteVolume(item, await present.of(item));
  }
  await checkOwners(items, (item, owner) => present.has(options.catalog, item, owner));
}

/** The objects that exist now. */
class Present {
  readonly #query: PastQuery;
  readonly #found = new Map<string, Promise<KubeObject | undefined>>();

  constructor(query: PastQuery) {
    this.#query = query;
  }

  of(place: Located): Promise<KubeObject | undefined> {
    const found = this.#found.get(place.key) ?? this.#query.objects.at(this.#query.past.now, place);
    this.#found.set(place.key, found);
    return found;
  }

  /** Reports whether an owner exists. As for the garbage collector, one of an unknown kind does. */
  async has(catalog: Catalog, { namespace }: Item, { apiVersion, kind, name, uid }: OwnerReference): Promise<boolean> {
    const group = apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')));
    const served = catalog.all().find((one) => one.group === group && one.kind === kind && one.stored);
    if (served === undefined) return true;
    const { objects } = this.#query;
    const found = await this.of(
      objects.locate(await objects.resource({ group, resource: served.plural }), namespace, name),
    );
    return found?.metadata?.uid === uid && !isTerminating(found);
  }
}

function compare(item: Item, current: KubeObject | undefined): void {
  if (current === undefined) {
    if (item.fault !== undefined) settle(item, 'failed', item.fault);
  } else if (current.metadata?.uid !== item.uid) settle(item, 'conflict', 'another object has this name now');
  else if (isTerminating(current)) settle(item, 'conflict', 'it is still being deleted');
  else if (isUnfinished(current)) item.todo = 'finish';
  else settle(item, 'exists');
}

async function checkContainers(
  { query, present, root, point }: { query: PastQuery; present: Present; root: Item; point: Point },
  item: Item,
): Promise<void> {
  for (const container of query.objects.containersOf(item)) {
    if (container.key === root.key) {
      if (root.outcome === 'failed') settle(item, 'skipped', `its ${root.definition.kind} is not restored`);
      continue;
    }
    const title = `its ${container.definition.kind} "${container.name}"`;
    const current = await present.of(container);
    if (current === undefined || isTerminating(current)) return settle(item, 'skipped', `${title} is deleted`);
    if (!isKind(container, 'Namespace') || (await query.objects.isSameNamespace(container.name, point))) continue;
    // The new namespace may belong to others, so objects move there only on request.
    const note = `${title} was deleted, and another one has that name now`;
    if (root.namespace === item.namespace) item.notes.push(note);
    else return settle(item, 'skipped', note);
  }
}

/** An object in a version that its present CRD lacks could not be converted, and would break every list. */
function fitsDefinition(catalog: Catalog, { definition, object }: Item): boolean {
  const [served] = definition.builtIn ? [] : catalog.versionsOf(definition.group, definition.plural);
  if (served === undefined) return true;
  const isKnown = served.knownVersions?.some((version) => object.apiVersion === `${served.group}/${version}`) ?? true;
  return isKnown && served.scope === definition.scope && served.kind === object.kind;
}

function noteVolume(item: Item, current: KubeObject | undefined): void {
  const [old, now] = [item.object, current] as readonly (Partial<PersistentVolume> | undefined)[];
  if (now !== undefined && now.spec?.claimRef?.uid !== old?.spec?.claimRef?.uid)
    item.notes.push('it is no longer reserved for its claim');
  else if (item.outcome !== 'exists' && old?.spec?.persistentVolumeReclaimPolicy === 'Delete')
    item.notes.push('its reclaim policy is Delete, so its data may be gone');
}

/**
 * Skips the dependents that would not last: the garbage collector deletes one without any owner, and a controller that
 * has kept running has replaced those that it needs.
 */
async function checkOwners(
  items: readonly Item[],
  exists: (item: Item, owner: OwnerReference) => Promise<boolean>,
): Promise<void> {
  const byUid = new Map(items.map((item) => [item.uid, item]));
  const links = items.flatMap((item) => item.owners.map(({ uid }) => ({ uid, item })));
  const dependents = groupBy(links, ({ uid }) => uid);
  const queue = items.filter(({ owners }) => owners.length > 0);
  for (const item of queue) {
    if (item.todo === 'nothing' && item.outcome !== 'conflict') continue;
    const controller = byUid.get(item.owners.find((owner) => owner.controller === true)?.uid ?? '');
    // An interrupted undelete may have written such an owner and not yet its dependents.
    const isPending =
      controller !== undefined && isEarly(controller) && (isContainer(controller) || items[0]?.todo === 'finish');
    const isReplaced = item !== items[0] && item.todo !== 'finish' && controller?.outcome === 'exists' && !isPending;
    let isHeld = false;
    for (const owner of item.owners) {
      const outcome = byUid.get(owner.uid)?.outcome;
      isHeld ||= outcome === undefined ? await exists(item, owner) : outcome === 'restored' || outcome === 'exists';
    }
    if (isHeld && !isReplaced) continue;
    const { kind, name } = (isReplaced ? item.owners.find(({ controller }) => controller) : item.owners[0]) ?? {};
    item.notes.length = 0;
    settle(item, 'skipped', `its owner ${kind} "${name}" ${isReplaced ? 'exists and manages it' : 'is deleted'}`);
    for (const link of dependents.get(item.uid) ?? []) queue.push(link.item);
  }
}
