import { difference, type FieldSet, fieldSet, has, isEmpty } from './field-set.ts';
import { namedFields } from './managed-kind.ts';
import { type Manager, managerKey, withFields } from './managers.ts';
import { fieldElement } from './path-element.ts';

/**
 * The replica count has different paths in an object and in its Scale, so its managed field must be translated. Source:
 * managedfields ScaleHandler.
 */

const SCALE_VERSION = 'autoscaling/v1';
const IN_SCALE: FieldSet = namedFields('spec.replicas');

/** The path of an object's replica count, such as `spec.replicas`. */
type Place = string;
const pathOf = (place: Place): readonly string[] => place.split('.').map(fieldElement);

/** Returns the managers of an object's replicas, as those of its Scale. */
export const managersOfScale = (parents: readonly Manager[], place: Place): readonly Manager[] =>
  parents
    .filter(({ fields }) => has(fields, pathOf(place)))
    .map((manager) => ({ ...withFields(manager, IN_SCALE), apiVersion: SCALE_VERSION }));

/** Returns the managers of an object after its Scale was written. `apiVersion`: that of the request's resource. */
export function managersAfterScale(
  parents: readonly Manager[],
  scale: readonly Manager[],
  place: Place,
  apiVersion: string,
): readonly Manager[] {
  const replicas = fieldSet(pathOf(place));
  const owners = scale.filter(({ fields }) => has(fields, pathOf('spec.replicas')));
  const left = new Map(owners.map((manager) => [managerKey(manager), manager]));
  const result: Manager[] = [];
  for (const manager of parents) {
    if (left.delete(managerKey(manager)) || !has(manager.fields, pathOf(place))) {
      result.push(manager);
      continue;
    }
    const fields = difference(manager.fields, replicas);
    if (!isEmpty(fields)) result.push(withFields(manager, fields));
  }
  // A new manager's timestamp is not recorded.
  for (const manager of left.values()) result.push({ ...withFields(manager, replicas), apiVersion, time: undefined });
  return result;
}
