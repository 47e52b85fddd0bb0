import { compare } from '../../apiserver/apply/compare.ts';
import { type FieldSet, isEmpty, overlaps, union, unionOf } from '../../apiserver/apply/field-set.ts';
import { type Manager, managerKey, storedManagers } from '../../apiserver/apply/managers.ts';
import { ItemError } from '../../apiserver/apply/parts.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';

/** The field managers of Kubernetes' own components. */
const COMPONENTS = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
  'cloud-controller-manager',
];

/** Returns the entries of the components, and of other programs that write the object's status. */
function controllersOf(object: KubeObject): readonly Manager[] {
  const all = storedManagers(object);
  const reporters = all.filter(({ subresource, manager }) => subresource === 'status' && !/^kubectl/.test(manager));
  const names = new Set([...COMPONENTS, ...reporters.map(({ manager }) => manager)]);
  return all.filter(({ manager }) => names.has(manager));
}

/** Returns the fields that controllers other than `except` manage. */
export const controlledFields = (object: KubeObject, except: string | undefined): FieldSet =>
  unionOf(controllersOf(object).flatMap(({ manager, fields }) => (manager === except ? [] : [fields])));

/** Returns the names of the managers that are not controllers. */
export function usersOf(object: KubeObject): ReadonlySet<string> {
  const controllers = new Set(controllersOf(object).map(({ manager }) => manager));
  return new Set(storedManagers(object).flatMap(({ manager }) => (controllers.has(manager) ? [] : [manager])));
}

/** Reports whether a component or a provisioner has created an object, such as the claim of a StatefulSet. */
export function isProvisioned(object: KubeObject): boolean {
  const managers = storedManagers(object).filter(({ subresource }) => subresource === '');
  return (
    object.metadata?.annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined ||
    managers.some(({ manager, fields }) => COMPONENTS.includes(manager) && fields['f:spec']?.['f:accessModes']) ||
    (managers.length > 0 && managers.every(({ manager }) => COMPONENTS.includes(manager)))
  );
}

/**
 * Returns the manager that wrote a version: the one with the changed fields, or else with a renewed entry. An update
 * that only removes fields leaves no trace. A revert leaves an entry without fields (registry/record-managers.ts).
 */
export function writerOfVersion(
  { schema }: ResourceDefinition,
  before: KubeObject | undefined,
  after: KubeObject,
): Manager | undefined {
  const idOf = (one: Manager): string => `${managerKey(one)} ${one.time}`;
  const old = new Set(storedManagers(before ?? {}).map(idOf));
  const all = storedManagers(after);
  const renewed = all.filter((one) => !old.has(idOf(one)));
  const reverter = renewed.find(({ fields }) => isEmpty(fields));
  if (reverter !== undefined || before === undefined) return reverter ?? renewed[0];
  try {
    const { modified, added } = compare(schema, before, after);
    const written = union(modified, added);
    return all.find(({ fields }) => overlaps(fields, written)) ?? renewed[0];
  } catch (error) {
    if (error instanceof ItemError) return undefined;
    throw error;
  }
}
