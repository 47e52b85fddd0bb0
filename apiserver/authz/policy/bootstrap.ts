import type { ClusterRole } from '../../api/rbac/cluster-role.ts';
import type { ClusterRoleBinding } from '../../api/rbac/cluster-role-binding.ts';
import type { PolicyRule, Subject } from '../../api/rbac/rbac-shapes.ts';
import type { Role } from '../../api/rbac/role.ts';
import type { RoleBinding } from '../../api/rbac/role-binding.ts';
import { BASELINE_FEATURES, type Features } from '../../scheme/features.ts';
import type { ObjectMeta } from '../../scheme/meta-v1.ts';
import { AGGREGATED_ROLES, AGGREGATION_LABELS, CLUSTER_ROLE_BINDINGS, ROLE_BINDINGS } from './bindings.ts';
import { COMPONENT_ROLES } from './components.ts';
import { CONTROLLER_ROLES } from './controllers.ts';
import { NAMESPACED_ROLES } from './namespaced.ts';
import { PEOPLE_ROLES } from './people.ts';
import { availableLines, type RuleLine, ruleOf } from './rule.ts';

export const AUTOUPDATE_ANNOTATION = 'rbac.authorization.kubernetes.io/autoupdate';
const API_VERSION = 'rbac.authorization.k8s.io/v1';
const GROUP = 'rbac.authorization.k8s.io';

/** Returns every RBAC object of a fresh cluster, roles before the bindings that name them. */
export function bootstrapPolicy(features = BASELINE_FEATURES): {
  readonly clusterRoles: readonly ClusterRole[];
  readonly clusterRoleBindings: readonly ClusterRoleBinding[];
  readonly roles: readonly Role[];
  readonly roleBindings: readonly RoleBinding[];
} {
  return {
    clusterRoles: clusterRoles(features),
    clusterRoleBindings: clusterRoleBindings(features),
    roles: rolesOf(NAMESPACED_ROLES, features).map(([path, lines]) =>
      object('Role', metadataOf(path), { rules: rules(lines) }),
    ),
    roleBindings: Object.entries(ROLE_BINDINGS).map(([path, { role, subjects }]) =>
      binding('RoleBinding', metadataOf(path), 'Role', role, subjects),
    ),
  };
}

function clusterRoles(features: Features): readonly ClusterRole[] {
  const aggregated = AGGREGATED_ROLES.map(({ name, from, into }) =>
    object(
      'ClusterRole',
      { name, labels: aggregation(into) },
      {
        rules: null,
        aggregationRule: { clusterRoleSelectors: [{ matchLabels: aggregation(from) }] },
      },
    ),
  );
  const controllers = rolesOf(CONTROLLER_ROLES, features).map(
    ([name, lines]) => [`system:controller:${name}`, lines] as const,
  );
  const plain = [...rolesOf(PEOPLE_ROLES, features), ...rolesOf(COMPONENT_ROLES, features), ...controllers];
  return [
    ...aggregated,
    ...plain.map(([name, lines]) =>
      object('ClusterRole', { name, labels: aggregation(AGGREGATION_LABELS[name]) }, { rules: rules(lines) }),
    ),
  ];
}

function clusterRoleBindings(features: Features): readonly ClusterRoleBinding[] {
  const roles = new Map(rolesOf({ ...PEOPLE_ROLES, ...COMPONENT_ROLES }, features));
  const people = Object.entries(CLUSTER_ROLE_BINDINGS)
    .filter(([name]) => roles.has(name))
    .map(([name, subjects]) => binding('ClusterRoleBinding', { name }, 'ClusterRole', name, subjects));
  const controllers = rolesOf(CONTROLLER_ROLES, features).map(([account]) => {
    const name = `system:controller:${account}`;
    return binding('ClusterRoleBinding', { name }, 'ClusterRole', name, [`ServiceAccount kube-system/${account}`]);
  });
  return [...people, ...controllers];
}

const aggregation = (suffix: string | undefined): Record<string, string> =>
  suffix === undefined ? {} : { [`rbac.authorization.k8s.io/${suffix}`]: 'true' };

function metadataOf(path: string): ObjectMeta {
  const slash = path.indexOf('/');
  return { name: path.slice(slash + 1), namespace: path.slice(0, slash) };
}

/** Returns the roles with the rules that a server has. A role exists if one of its rules does. */
function rolesOf(
  roles: Readonly<Record<string, readonly RuleLine[]>>,
  features: Features,
): readonly (readonly [name: string, lines: readonly string[]])[] {
  return Object.entries(roles)
    .map(([name, lines]) => [name, availableLines(lines, features)] as const)
    .filter(([, lines]) => lines.length > 0);
}

const rules = (lines: readonly string[]): PolicyRule[] => lines.map(ruleOf);

function object<T>(kind: string, metadata: ObjectMeta, content: T): T & Pick<Role, 'kind' | 'apiVersion' | 'metadata'> {
  return {
    kind,
    apiVersion: API_VERSION,
    metadata: {
      ...metadata,
      labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults', ...metadata.labels },
      annotations: { [AUTOUPDATE_ANNOTATION]: 'true' },
    },
    ...content,
  };
}

function binding(
  kind: string,
  metadata: ObjectMeta,
  roleKind: string,
  role: string,
  subjects: readonly string[],
): RoleBinding {
  return object(kind, metadata, {
    ...(subjects.length === 0 ? {} : { subjects: subjects.map(subjectOf) }),
    roleRef: { apiGroup: GROUP, kind: roleKind, name: role },
  });
}

function subjectOf(text: string): Subject {
  const [kind = '', name = ''] = text.split(' ');
  if (kind !== 'ServiceAccount') return { kind, apiGroup: GROUP, name };
  const [namespace = '', account = ''] = name.split('/');
  return { kind, name: account, namespace };
}
