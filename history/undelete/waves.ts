import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { UndeleteRules } from '../../apiserver/registry/definition.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { isKind } from '../objects.ts';
import type { Item } from './item.ts';

/** Objects that are written in one transaction. */
export type Group = readonly Item[];

/**
 * The waves of the kinds that others need. They do not wait for their dependents. Pods end the last one, because
 * containers get the addresses of the Services that exist when they start.
 */
const EARLY: readonly UndeleteRules['wave'][] = ['containers', 'prerequisites', 'data', 'services'];

const earlyOf = ({ definition }: Item): number => EARLY.indexOf(definition.undelete?.wave);

/** Reports whether an object may be written before its dependents. */
export const isEarly = (item: Item): boolean => earlyOf(item) >= 0;

/**
 * Orders the objects to create. A controller must find its dependents when it first sees an owner, or it would create
 * others, so an owner is in a later wave than they are.
 */
export function wavesOf(items: readonly Item[]): readonly (readonly Group[])[] {
  const leaders = leadersOf(items);
  const waves = waveNumbers(items);
  const groups = [...groupBy(items, (item) => leaders.get(item) ?? item)].map(([leader, members]) => ({
    wave: waves.get(leader) ?? 0,
    leader,
    members: [leader, ...members.filter((member) => member !== leader)],
  }));
  groups.sort((a, b) => a.wave - b.wave || Number(isKind(a.leader, 'Pod')) - Number(isKind(b.leader, 'Pod')));
  return [...groupBy(groups, ({ wave }) => wave).values()].map((wave) => wave.map(({ members }) => members));
}

/** Maps each object that a controller would replace or remove at once to the object that it must accompany. */
function leadersOf(items: readonly Item[]): ReadonlyMap<Item, Item> {
  const id = (kind: string, namespace: string, name: string): string => `${kind}/${namespace}/${name}`;
  const builtIns = items.filter(({ definition }) => definition.builtIn);
  const byId = new Map(builtIns.map((item) => [id(item.definition.kind, item.namespace, item.name), item]));
  const leaderOf = ({ definition, namespace, name, object, owners }: Item): string => {
    const own = `${definition.kind}/${name}`;
    if (own === 'ServiceAccount/default' || own === 'ConfigMap/kube-root-ca.crt') return id('Namespace', '', namespace);
    if (definition.kind === 'Endpoints') return id('Service', namespace, name);
    if (definition.kind === 'EndpointSlice') return id('Service', namespace, owners[0]?.name ?? '');
    if (definition.kind !== 'PersistentVolume') return '';
    const claim = (object as Partial<PersistentVolume>).spec?.claimRef;
    return id('PersistentVolumeClaim', claim?.namespace ?? '', claim?.name ?? '');
  };
  return new Map(
    builtIns.flatMap((item) => {
      const leader = byId.get(leaderOf(item));
      return leader === undefined ? [] : [[item, leader] as const];
    }),
  );
}

/** Numbers the waves from the leaves up. The members of a cycle of owners share one wave. */
function waveNumbers(items: readonly Item[]): ReadonlyMap<Item, number> {
  const byUid = new Map(items.map((item) => [item.uid, item]));
  const ownersOf = (item: Item): readonly Item[] =>
    item.owners.flatMap(({ uid }) => byUid.get(uid) ?? []).filter((owner) => !isEarly(owner));
  const waiting = new Map<Item, number>();
  for (const owner of items.flatMap(ownersOf)) waiting.set(owner, (waiting.get(owner) ?? 0) + 1);
  const waves = new Map(items.map((item) => [item, earlyOf(item) < 0 ? EARLY.length : earlyOf(item)]));
  const ready = items.filter((item) => !waiting.has(item));
  for (const item of ready) {
    for (const owner of ownersOf(item)) {
      waves.set(owner, Math.max(waves.get(owner) ?? 0, (waves.get(item) ?? 0) + 1));
      waiting.set(owner, (waiting.get(owner) ?? 0) - 1);
      if (waiting.get(owner) === 0) ready.push(owner);
    }
  }
  // A kind of the last wave comes earlier if an owner must find it.
  for (const item of items)
    if (item.definition.undelete?.wave === 'last' && ownersOf(item).length === 0)
      waves.set(item, Number.MAX_SAFE_INTEGER);
  return waves;
}
