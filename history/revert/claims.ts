import { type KubeObject, textAt } from '../../apiserver/scheme/json.ts';
import { controllerOf } from '../forecast/model.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { usersOf } from './owners.ts';

/** Claims are special among generated objects: a controller creates them again, but without their data. */

/** Returns an explanation if a claim was replaced by one with another volume. Ephemeral claims are meant to be. */
export function replacedClaim(
  {
    place,
    before = {},
    after,
    current,
  }: { readonly place: Located } & Readonly<Record<'before' | 'after' | 'current', KubeObject | undefined>>,
  manager: string | undefined,
): string | undefined {
  if (!isKind(place, 'PersistentVolumeClaim') || current === undefined || controllerOf(before)?.kind === 'Pod')
    return undefined;
  if (manager !== undefined && ![before, current].some((one) => usersOf(one).has(manager))) return undefined;
  const [old = '', ...later] = [before, after, current].map((one) => textAt(one, 'spec', 'volumeName'));
  if (old === '' || later.includes(old)) return undefined;
  return `it was replaced, and no longer has the volume ${old}. If that still exists, stop the Pods, delete the new claim and revert again`;
}

/** Reports whether an object is a claim of a StatefulSet that still exists. Errors: ApiError. */
export async function isOfRunningSet(
  { objects, past }: PastQuery,
  place: Located,
  object: KubeObject,
): Promise<boolean> {
  const owner = controllerOf(object);
  if (!isKind(place, 'PersistentVolumeClaim') || owner?.kind !== 'StatefulSet') return false;
  const sets = await objects.resource({ group: 'apps', resource: 'statefulsets' });
  return (await objects.at(past.now, objects.locate(sets, place.namespace, owner.name)))?.metadata?.uid === owner.uid;
}
