import { same } from '../api/meta/rules.ts';
import type { ClusterRole } from '../api/rbac/cluster-role.ts';
import type { ClusterRoleBinding } from '../api/rbac/cluster-role-binding.ts';
import type { PolicyRule, Subject } from '../api/rbac/rbac-shapes.ts';
import type { Role } from '../api/rbac/role.ts';
import type { RoleBinding } from '../api/rbac/role-binding.ts';
import { AUTOUPDATE_ANNOTATION, bootstrapPolicy } from '../authz/policy/bootstrap.ts';
import { rulesIn } from '../authz/policy-index.ts';
import { uncovered } from '../authz/rules.ts';
import type { CachedObject } from '../cache/types.ts';
import { forEachBounded, isAlreadyThere, isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import { builtIn, type ControllerServices, editing } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import { finish } from '../scheme/steps.ts';
import { removeRetiredPolicy } from './retired-policy.ts';
import { aggregatedRules } from './role-aggregation.ts';

const GROUP = 'rbac.authorization.k8s.io';

type RbacObject = ClusterRole | Role | ClusterRoleBinding | RoleBinding;

interface Wanted {
  readonly definition: ResourceDefinition;
  readonly object: RbacObject;
}

/**
 * Reconciles the default roles and bindings: creates the missing ones, and adds missing rules, subjects, labels and
 * annotations to the others. It never removes anything. An object whose autoupdate annotation is "false" is left alone.
 * Safe to run on several servers concurrently. Source: kubernetes rbac/reconciliation.
 */
export async function reconcilePolicy(services: ControllerServices): Promise<void> {
  await forEachBounded(await policyToWrite(services), CONTROLLER_LIMITS.bootstrapConcurrency, (wanted) =>
    write(services, wanted),
  );
  await removeRetiredPolicy(services);
}

/** Returns a function that reports whether all default roles and bindings are complete. It is cheap while one is missing. */
export async function policyCheck(services: ControllerServices): Promise<() => boolean> {
  const wanted = await wantedPolicy(services);
  return () =>
    wanted.every((one) => cachedOf(services, one) !== undefined) && !wanted.some((one) => isIncomplete(services, one));
}

/** Returns the objects that are missing or incomplete. */
export const policyToWrite = async (services: ControllerServices): Promise<readonly Wanted[]> =>
  (await wantedPolicy(services)).filter((one) => isIncomplete(services, one));

const cachedOf = (
  { registry }: ControllerServices,
  { definition, object: { metadata } }: Wanted,
): CachedObject | undefined => registry.cache(definition).get(metadata.namespace ?? '', metadata.name ?? '');

function isIncomplete(services: ControllerServices, wanted: Wanted): boolean {
  const cached = cachedOf(services, wanted)?.object() as RbacObject | undefined;
  // `complete` replaces fields of the object and its metadata, and changes nothing below them.
  return cached === undefined || complete({ ...cached, metadata: { ...cached.metadata } }, wanted.object);
}

/** Returns the default policy, once the caches of its kinds are ready. */
async function wantedPolicy(services: ControllerServices): Promise<readonly Wanted[]> {
  const { clusterRoles, clusterRoleBindings, roles, roleBindings } = bootstrapPolicy(services.features);
  const all = [
    ...wantedOf(services, 'clusterroles', withAggregatedRules(clusterRoles)),
    ...wantedOf(services, 'roles', roles),
    ...wantedOf(services, 'clusterrolebindings', clusterRoleBindings),
    ...wantedOf(services, 'rolebindings', roleBindings),
  ];
  await Promise.all(
    [...new Set(all.map(({ definition }) => definition))].map((d) => services.registry.cache(d).ready()),
  );
  return all;
}

/**
 * Gives aggregating roles their final rules, so that they are usable immediately. They also aggregate each other, so
 * this takes up to as many rounds as there are such roles.
 */
function withAggregatedRules(roles: readonly ClusterRole[]): readonly ClusterRole[] {
  const isAggregated = ({ aggregationRule }: ClusterRole): boolean => aggregationRule !== undefined;
  let filled = roles;
  for (const _ of roles.filter(isAggregated))
    filled = filled.map((role) => (isAggregated(role) ? { ...role, rules: aggregatedRules(role, filled) } : role));
  return filled;
}

function wantedOf(services: ControllerServices, plural: string, objects: readonly RbacObject[]): readonly Wanted[] {
  const definition = builtIn(services.catalog, GROUP, 'v1', plural);
  return definition === undefined ? [] : objects.map((object) => ({ definition, object }));
}

async function write({ registry }: ControllerServices, { definition, object }: Wanted): Promise<void> {
  const { name = '', namespace = '' } = object.metadata;
  if (registry.cache(definition).get(namespace, name) === undefined) {
    const origin =
      name === SPLIT.name && isBinding(object) ? registry.cache(definition).get('', SPLIT.from) : undefined;
    const first = origin === undefined ? object : splitOff(origin.object() as ClusterRoleBinding, object);
    const created = await unless(registry.create(definition, namespace, first), isAlreadyThere);
    if (created !== undefined) return;
  }
  const current = await unless(registry.get(definition, namespace, name), isNotFound);
  if (current === undefined) return;
  if (isBinding(object) && roleChanged(current as RoleBinding, object)) {
    // roleRef is immutable, so recreate the binding.
    await unless(registry.delete(definition, namespace, name), isNotFound);
    await unless(registry.create(definition, namespace, object), isAlreadyThere);
    return;
  }
  const change = editing<RbacObject>((draft) => {
    complete(draft, object);
  });
  await unless(registry.update(definition, namespace, name, change), (error) => isConflict(error) || isNotFound(error));
}

/** The binding that Kubernetes 1.14 split off another. It must not reopen what an administrator has closed there. */
const SPLIT = { name: 'system:public-info-viewer', from: 'system:discovery' } as const;

function splitOff(origin: ClusterRoleBinding, wanted: RbacObject): RbacObject {
  const { labels = {}, annotations = {} } = origin.metadata;
  const binding = { ...wanted, metadata: { name: SPLIT.name, labels, annotations }, subjects: origin.subjects ?? [] };
  complete(binding, wanted);
  return binding;
}

const isBinding = (object: RbacObject): object is ClusterRoleBinding | RoleBinding => 'roleRef' in object;

const roleChanged = ({ roleRef: now }: RoleBinding, { roleRef: wanted }: RoleBinding): boolean =>
  now.kind !== wanted.kind || now.name !== wanted.name;

/** Adds the missing parts of `wanted` to `current`. Returns false if nothing is missing or it must not be changed. */
function complete(current: RbacObject, wanted: RbacObject): boolean {
  if (current.metadata.annotations?.[AUTOUPDATE_ANNOTATION] === 'false') return false;
  const changes = [
    addMissing(current.metadata, wanted.metadata, 'labels'),
    addMissing(current.metadata, wanted.metadata, 'annotations'),
    isBinding(wanted)
      ? addSubjects(current as RoleBinding, wanted) || roleChanged(current as RoleBinding, wanted)
      : addRules(current as ClusterRole, wanted),
  ];
  return changes.includes(true);
}

function addMissing(current: ObjectMeta, wanted: ObjectMeta, part: 'labels' | 'annotations'): boolean {
  const now = current[part] ?? {};
  const missing = Object.entries(wanted[part] ?? {}).filter(([key]) => now[key] === undefined);
  if (missing.length > 0) current[part] = { ...now, ...Object.fromEntries(missing) };
  return missing.length > 0;
}

function addRules(current: ClusterRole, wanted: ClusterRole): boolean {
  if (wanted.aggregationRule !== undefined) {
    if (current.aggregationRule !== undefined) return false;
    current.aggregationRule = wanted.aggregationRule;
    return true;
  }
  if (same(current.rules, wanted.rules)) return false;
  const missing = finish(uncovered(rulesIn(current), rulesIn(wanted)));
  if (missing.length === 0) return false;
  current.rules = [...(current.rules ?? []), ...(missing as PolicyRule[])];
  return true;
}

function addSubjects(current: RoleBinding, wanted: RoleBinding): boolean {
  const keyOf = ({ kind, namespace = '', name }: Subject): string => [kind, namespace, name].join(' ');
  const now = (current.subjects ?? []).map(keyOf);
  const missing = (wanted.subjects ?? []).filter((subject) => !now.includes(keyOf(subject)));
  if (missing.length > 0) current.subjects = [...(current.subjects ?? []), ...missing];
  return missing.length > 0;
}
