import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import { unavailableFields } from '../../apiserver/api/gates/restrictions.ts';
import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { ApiError } from '../../apiserver/errors.ts';
import type { Catalog } from '../../apiserver/registry/catalog.ts';
import type { Features } from '../../apiserver/scheme/features.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Harm } from '../reports.ts';
import { skipFinished, skipHarmful, skipRevoked } from './harmful.ts';
import { accountOf, type Item, isContainer, isRoot, isTerminating, isUnfinished, settle } from './item.ts';
import { type OwnerState, Present } from './present.ts';
import { skipDeletedAgain } from './repeat.ts';
import { protectDisks } from './volumes.ts';
import { isEarly } from './waves.ts';
import type { UndeleteWriter } from './writer.ts';

export interface DecideOptions {
  readonly catalog: Catalog;
  /** Those of the cluster, if they are known. */
  readonly features?: Features;
  /** The object that the client has named; undefined for a selection. */
  readonly named: Item | undefined;
  /** Whether the client named the point. */
  readonly isExplicit: boolean;
  readonly allowed: readonly Harm[];
  readonly writer: UndeleteWriter;
}

/** The items by key. */
type Items = ReadonlyMap<string, Item>;

/** Compares the items with the present, and records what is to be done with each. */
export async function decide(query: PastQuery, items: Items, options: DecideOptions): Promise<void> {
  const { catalog, named } = options;
  const present = new Present(query, catalog);
  const all = [...items.values()];
  await forEachBounded(all, PAST_LIMITS.reads, async (item) => compare(item, await present.of(item)));
  if (!options.isExplicit) await skipDeletedAgain(query, items);
  for (const item of all) {
    if (item.todo === 'create') await checkContainers({ query, present, items, named }, item);
    if (item.todo === 'create' && !fitsDefinition(catalog, item))
      settle(item, 'failed', `its CRD no longer defines ${item.object.apiVersion} ${item.object.kind} in this scope`);
  }
  if (!options.allowed.includes('data-loss')) await protectDisks(query, all);
  for (const item of all) if (isKind(item, 'PersistentVolume')) noteVolume(item, await present.of(item));
  await options.writer.review?.(all);
  if (named === undefined) await checkAdmission({ query, present, items }, options);
  const skipOrphans = (): Promise<void> => checkOwners(items, present);
  await skipOrphans();
  if (options.isExplicit) await skipFinished(query, all, options.allowed);
  // An interrupted undelete has restored the account of a token, which therefore looks as if it had been revoked.
  const isResumed = (item: Item): boolean =>
    items.get(item.rootKey)?.todo === 'finish' && accountOf(item, item.object) !== undefined;
  const tokens = all.filter((item) => item !== named && !isResumed(item));
  if (!options.allowed.includes('tokens')) await skipRevoked(query, tokens);
  // A skipped owner leaves its claim behind, without which the claim's volume would be destroyed.
  do await skipOrphans();
  while (await skipHarmful(query, all, options.allowed));
  for (const item of all) if (item.todo === 'create') await checkAccount({ query, present, items }, item);
  for (const item of all) if (item.todo === 'create') noteUnavailable(item, options.features);
}

function compare(item: Item, current: KubeObject | undefined): void {
  if (current === undefined) {
    if (item.fault !== undefined) settle(item, 'failed', item.fault);
  } else if (current.metadata?.uid !== item.uid) settle(item, 'conflict', 'another object has this name now');
  else if (isTerminating(current)) settle(item, 'conflict', 'it is still being deleted');
  else if (isUnfinished(current)) item.todo = 'finish';
  else settle(item, 'exists');
}

interface Context {
  readonly query: PastQuery;
  readonly present: Present;
  readonly items: Items;
}

async function checkContainers(
  { query, present, items, named }: Context & Pick<DecideOptions, 'named'>,
  item: Item,
): Promise<void> {
  for (const container of query.objects.containersOf(item)) {
    const title = `its ${container.definition.kind} "${container.name}"`;
    const planned = items.get(container.key);
    if (planned?.outcome === 'failed') return settle(item, 'skipped', `${title} is not restored`);
    const home = planned?.todo === 'create' ? planned.object : await present.of(container);
    if (home === undefined || isTerminating(home)) return settle(item, 'skipped', `${title} is deleted`);
    if (!isKind(container, 'Namespace') || home.metadata?.uid === item.namespaceUid) continue;
    // The new namespace may belong to others, so objects move there only on request.
    const note = `${title} was deleted, and another one has that name now`;
    if (named?.namespace === item.namespace || named?.key === container.key) item.notes.push(note);
    else return settle(item, 'skipped', note);
  }
}

/**
 * An owner is written after its dependents, which its rejection would leave behind. Admission cannot judge an object
 * whose Namespace or CRD is yet to be written.
 */
async function checkAdmission({ query, items }: Context, { writer }: DecideOptions): Promise<void> {
  const owners = new Set([...items.values()].flatMap((item) => item.owners.map(({ uid }) => uid)));
  for (const item of items.values()) {
    if (item.todo !== 'create' || !isRoot(item) || isEarly(item) || !owners.has(item.uid)) continue;
    if (query.objects.containersOf(item).some(({ key }) => items.get(key)?.todo === 'create')) continue;
    try {
      await writer.tryCreate(item);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      settle(item, 'failed', error.message);
    }
  }
}

/** Skips a token Secret without its ServiceAccount, which would not last. */
async function checkAccount({ query: { objects }, present, items }: Context, item: Item): Promise<void> {
  const wanted = accountOf(item, item.object);
  if (wanted === undefined) return;
  const accounts = await objects.resource({ group: '', resource: 'serviceaccounts' });
  const place = objects.locate(accounts, item.namespace, wanted.name);
  const planned = items.get(place.key);
  const { uid } = (planned?.todo === 'create' ? planned.object : await present.of(place))?.metadata ?? {};
  if (uid === undefined || uid !== (wanted.uid ?? uid))
    settle(item, 'skipped', `its ServiceAccount "${wanted.name}" is deleted`);
}

/** An object in a version that its present CRD lacks could not be converted, and would break every list. */
function fitsDefinition(catalog: Catalog, { definition, object }: Item): boolean {
  const [served] = definition.builtIn ? [] : catalog.versionsOf(definition.group, definition.plural);
  if (served === undefined) return true;
  const isKnown = served.versionSchemas?.has(object.apiVersion ?? '') ?? true;
  return isKnown && served.scope === definition.scope && served.kind === object.kind;
}

/** The cluster may have returned to an earlier release, or switched a gate off, since the deletion. */
function noteUnavailable({ definition, object, notes }: Item, features: Features | undefined): void {
  if (!definition.builtIn || features === undefined) return;
  const lacked = unavailableFields(object, definition.schema, features).find(
    ({ field }) => !field.startsWith('status'),
  );
  if (lacked !== undefined)
    notes.push(`it may not work: its ${lacked.field} needs another Kubernetes release or a feature gate`);
}

function noteVolume(item: Item, current: KubeObject | undefined): void {
  const [old, now] = [item.object, current] as readonly (Partial<PersistentVolume> | undefined)[];
  const was = old?.spec?.claimRef;
  const is = now?.spec?.claimRef;
  const isReserved = is?.uid ? is.uid === was?.uid : is?.name === was?.name;
  if (now !== undefined && !isReserved) item.notes.push('it is no longer reserved for its claim');
  else if (item.outcome !== 'exists' && old?.spec?.persistentVolumeReclaimPolicy === 'Delete')
    item.notes.push('its reclaim policy is Delete, so its data may be gone');
}

const OWNER_FAULTS: Readonly<Record<Exclude<OwnerState, 'lasts'>, string>> = {
  deleted: 'is deleted',
  undefined: 'is deleted, and so is its CRD; undelete that CRD first',
  doomed: 'will be deleted with its own owner, CRD or namespace',
};

/**
 * Skips the dependents that would not last: the garbage collector deletes one without any owner, and a controller that
 * has kept running has replaced those that it needs.
 */
async function checkOwners(byKey: Items, present: Present): Promise<void> {
  const items = [...byKey.values()];
  const byUid = new Map(items.map((item) => [item.uid, item]));
  const links = items.flatMap((item) => item.owners.map(({ uid }) => ({ uid, item })));
  const dependents = groupBy(links, ({ uid }) => uid);
  const isRestored = (uid: string): boolean => byUid.get(uid)?.outcome === 'restored';
  const queue = items.filter(({ owners }) => owners.length > 0);
  for (const item of queue) {
    if (item.todo === 'nothing' && item.outcome !== 'conflict') continue;
    const controller = byUid.get(item.owners.find((owner) => owner.controller === true)?.uid ?? '');
    // An interrupted undelete may have written such an owner and not yet its dependents.
    const isPending =
      controller !== undefined &&
      isEarly(controller) &&
      (isContainer(controller) || byKey.get(item.rootKey)?.todo === 'finish');
    const isReplaced = !isRoot(item) && item.todo !== 'finish' && controller?.outcome === 'exists' && !isPending;
    const faults: string[] = [];
    for (const owner of item.owners) {
      if (isRestored(owner.uid)) break;
      const isLeftOut = (byUid.get(owner.uid)?.outcome ?? 'exists') !== 'exists';
      const state = isLeftOut ? 'deleted' : await present.stateOf(owner, { namespace: item.namespace, isRestored });
      if (state === 'lasts') break;
      faults.push(OWNER_FAULTS[state]);
    }
    if (faults.length < item.owners.length && !isReplaced) continue;
    const { kind, name } = (isReplaced ? item.owners.find(({ controller }) => controller) : item.owners[0]) ?? {};
    item.notes.length = 0;
    settle(item, 'skipped', `its owner ${kind} "${name}" ${isReplaced ? 'exists and manages it' : faults[0]}`);
    for (const link of dependents.get(item.uid) ?? []) queue.push(link.item);
  }
}
