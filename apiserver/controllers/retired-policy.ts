import { same } from '../api/meta/rules.ts';
import type { ClusterRole } from '../api/rbac/cluster-role.ts';
import type { ClusterRoleBinding } from '../api/rbac/cluster-role-binding.ts';
import { AUTOUPDATE_ANNOTATION } from '../authz/policy/bootstrap.ts';
import { ruleOf } from '../authz/policy/rule.ts';
import { isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import { builtIn, type ControllerServices, editing } from '../controller-runner/controller.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';

const GROUP = 'rbac.authorization.k8s.io';
const RETIRED_RULE = ruleOf('create | discovery.k8s.io | endpointslices/restricted');
const ROLES_WITH_RETIRED_RULE = [
  'system:controller:endpointslice-controller',
  'system:controller:endpointslicemirroring-controller',
];
const RETIRED_ACCOUNT = 'service-ca-cert-publisher';
const RETIRED_ROLE = `system:controller:${RETIRED_ACCOUNT}`;
const RETIRED_ROLE_RULES = ['create update | core | configmaps', 'create patch update | core events.k8s.io | events'];
/** Only OpenShift's API server creates this role, and its controllers need the permissions. */
const OPENSHIFT_ROLE = 'system:openshift:public-info-viewer';

const isRaced = (error: unknown): boolean => isConflict(error) || isNotFound(error);
const isDefault = ({ annotations }: ObjectMeta): boolean => annotations?.[AUTOUPDATE_ANNOTATION] === 'true';

/**
 * Removes the default permissions that Keelson 0.1.0 stored although only OpenShift defines them. An object that an
 * administrator has changed or protected stays. The RBAC caches must be ready.
 */
export async function removeRetiredPolicy({ catalog, registry }: ControllerServices): Promise<void> {
  const roles = builtIn(catalog, GROUP, 'v1', 'clusterroles');
  const bindings = builtIn(catalog, GROUP, 'v1', 'clusterrolebindings');
  if (roles === undefined || bindings === undefined) return;
  const roleNamed = (name: string) => registry.cache(roles).get('', name)?.object() as ClusterRole | undefined;
  if (roleNamed(OPENSHIFT_ROLE) !== undefined) return;

  for (const name of ROLES_WITH_RETIRED_RULE) {
    const role = roleNamed(name);
    if (role === undefined || !isDefault(role.metadata) || !role.rules?.some((one) => same(one, RETIRED_RULE)))
      continue;
    const change = editing<ClusterRole>((draft) => {
      draft.rules = (draft.rules ?? []).filter((one) => !same(one, RETIRED_RULE));
    });
    await unless(registry.update(roles, '', name, change), isRaced);
  }

  const role = roleNamed(RETIRED_ROLE);
  if (role === undefined || !isDefault(role.metadata) || !same(role.rules, RETIRED_ROLE_RULES.map(ruleOf))) return;
  const unchanged = ({ resourceVersion = '' }: ObjectMeta) => ({ preconditions: { resourceVersion } });
  const binding = registry.cache(bindings).get('', RETIRED_ROLE)?.object() as ClusterRoleBinding | undefined;
  if (binding !== undefined) {
    const subjects = [{ kind: 'ServiceAccount', name: RETIRED_ACCOUNT, namespace: 'kube-system' }];
    if (!isDefault(binding.metadata) || !same(binding.subjects, subjects)) return;
    await unless(registry.delete(bindings, '', RETIRED_ROLE, unchanged(binding.metadata)), isRaced);
  }
  await unless(registry.delete(roles, '', RETIRED_ROLE, unchanged(role.metadata)), isRaced);
}
