import type { ClusterRole } from '../../apiserver/api/rbac/cluster-role.ts';
import type { RoleBinding } from '../../apiserver/api/rbac/role-binding.ts';
import { AUTOUPDATE_ANNOTATION } from '../../apiserver/authz/policy/bootstrap.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { isKind, type Located } from '../objects.ts';
import type { Difference } from './differences.ts';

/** Any tenant can set a label, but not in these scopes. */
const SYSTEM_SCOPES = ['', 'kube-system', 'kube-public', 'kube-flannel'];

const isReconciled = ({ metadata: { labels = {}, annotations = {} } = {} }: KubeObject): boolean =>
  labels['addons.keelson/managed'] === 'true' ||
  (labels['kubernetes.io/bootstrapping'] === 'rbac-defaults' && annotations[AUTOUPDATE_ANNOTATION] !== 'false');

/** Reports whether a role, binding or account differs only in ways that Keelson causes and repeats by itself. */
export function isOwnChange(place: Located, { old, last }: Difference): boolean {
  if (!isKind(place, 'ClusterRole', 'Role', 'ClusterRoleBinding', 'RoleBinding', 'ServiceAccount')) return false;
  if (isKind(place, 'ServiceAccount') && place.name === 'default') return old === undefined;
  if (!SYSTEM_SCOPES.includes(place.namespace) || ![old ?? last, last].every(isReconciled)) return false;
  if (old === undefined) return true;
  if (isKind(place, 'ServiceAccount')) return false;
  // A release adds rules. An administrator has removed any rule, or changed any subject.
  const { rules, aggregationRule } = last as ClusterRole;
  const keepsRules = ((old as ClusterRole).rules ?? []).every((rule) => rules?.some((each) => sameJson(each, rule)));
  const keepsSubjects = sameJson((old as RoleBinding).subjects, (last as RoleBinding).subjects);
  return keepsSubjects && (keepsRules || aggregationRule !== undefined);
}
