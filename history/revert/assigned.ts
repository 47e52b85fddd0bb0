/** The fields that stay once they are set, whichever manager has them. */

import { type FieldSet, fieldSet } from '../../apiserver/apply/field-set.ts';
import { storedManagers } from '../../apiserver/apply/managers.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { at, isObject, type Json, type KubeObject } from '../../apiserver/scheme/json.ts';
import type { KnownKind } from '../../apiserver/scheme/known-kinds.ts';
import { usersOf } from './owners.ts';

const inSpec = (...names: readonly string[]): readonly (readonly string[])[] => names.map((name) => ['spec', name]);

const ASSIGNED: Partial<Record<KnownKind['kind'], readonly (readonly string[])[]>> = {
  DaemonSet: [['metadata', 'annotations', 'deprecated.daemonset.template.generation']],
  Deployment: [['metadata', 'annotations', 'deployment.kubernetes.io/revision']],
  Node: inSpec('podCIDR', 'podCIDRs', 'providerID'),
  PersistentVolume: inSpec('claimRef'),
  PersistentVolumeClaim: inSpec('volumeName', 'storageClassName'),
  Pod: inSpec('nodeName', 'ephemeralContainers'),
  Service: inSpec('clusterIP', 'clusterIPs', 'ipFamilies', 'healthCheckNodePort'),
};

const pathsOf = ({ builtIn, kind }: ResourceDefinition, object: KubeObject): readonly (readonly string[])[] =>
  ((builtIn && ASSIGNED[kind as KnownKind['kind']]) || []).filter((path) => at(object, ...path));

/** Returns the fields that the control plane has assigned to an object. */
export const assignedFields = (definition: ResourceDefinition, object: KubeObject): FieldSet =>
  fieldSet(...pathsOf(definition, object).map((path) => path.map((name) => `f:${name}`)));

/** Such a field of the spec that has got another value, usually because its object was replaced. */
export interface Reassigned {
  readonly name: string;
  /** Whether a user has chosen the old or the new value, such as `clusterIP: None`. */
  readonly isChosen: boolean;
}

/** Returns the fields that were reassigned from `before` to `after`, and still differ. */
export function findReassigned(
  definition: ResourceDefinition,
  { before, after, current }: Readonly<Record<'before' | 'after' | 'current', KubeObject>>,
): readonly Reassigned[] {
  const isReplaced = before.metadata?.uid !== after.metadata?.uid;
  return pathsOf(definition, current).flatMap(([root, name = '']) => {
    const [old, ...later] = [before, after, current].map((object) => essenceOf(at(object, 'spec', name)));
    if (root !== 'spec' || later.some((value) => sameJson(value, old))) return [];
    const isChosen = [before, after].some((object) => isSetByUser(object, name));
    return old !== undefined || (isReplaced && isChosen) ? [{ name, isChosen }] : [];
  });
}

/** An update may change a list after its first item, and the binder completes a reference. */
function essenceOf(value: Json | undefined): Json | undefined {
  if (Array.isArray(value)) return value[0];
  return isObject(value) ? `${value['namespace']}/${value['name']}` : value;
}

function isSetByUser(object: KubeObject, name: string): boolean {
  const users = usersOf(object);
  return storedManagers(object).some(({ manager, fields }) => users.has(manager) && fields['f:spec']?.[`f:${name}`]);
}
