/** Shapes that roles and bindings share. Source: Kubernetes rbac.authorization.k8s.io/v1. */
import { labelSelector } from '../../scheme/meta-v1.ts';
import { type Infer, list, shape, text } from '../../scheme/shapes.ts';

export const policyRule = shape(
  'io.k8s.api.rbac.v1.PolicyRule',
  'Allows a set of verbs on either API resources or non-resource URLs.',
  {
    verbs: list(1, 'string', 'Verbs that the rule covers, such as get, list or create. `*` matches all verbs.', {
      required: true,
      listType: 'atomic',
    }),
    apiGroups: list(
      2,
      'string',
      'API groups that the rule covers. The empty string is the core group, and `*` matches all groups.',
      { listType: 'atomic' },
    ),
    resources: list(
      3,
      'string',
      'Resources that the rule covers, such as `pods` or `pods/log`. `*` matches all resources.',
      { listType: 'atomic' },
    ),
    resourceNames: list(4, 'string', 'Names of the objects that the rule covers. If empty, it covers all objects.', {
      listType: 'atomic',
    }),
    nonResourceURLs: list(
      5,
      'string',
      'Non-resource paths that the rule covers, such as `/healthz`; a trailing `*` matches any suffix. ' +
        'Allowed only in ClusterRoles.',
      { listType: 'atomic' },
    ),
  },
);
export type PolicyRule = Infer<typeof policyRule>;

export const subject = shape(
  'io.k8s.api.rbac.v1.Subject',
  'A user, group or ServiceAccount that a binding applies to.',
  {
    kind: text(1, 'Kind of the subject: User, Group or ServiceAccount.', { required: true }),
    apiGroup: text(
      2,
      'API group of the subject. Defaults to `rbac.authorization.k8s.io` for users and groups, and is empty ' +
        'for ServiceAccounts.',
    ),
    name: text(3, 'Name of the user, group or ServiceAccount.', { required: true }),
    namespace: text(
      4,
      'Namespace of a ServiceAccount subject. Required in a ClusterRoleBinding; in a RoleBinding, that of the ' +
        'binding is used if unset.',
    ),
  },
  { mapType: 'atomic' },
);
export type Subject = Infer<typeof subject>;

export const roleRef = shape(
  'io.k8s.api.rbac.v1.RoleRef',
  'Reference to the role that a binding grants.',
  {
    apiGroup: text(1, 'API group of the role. Defaults to `rbac.authorization.k8s.io`, the only allowed value.', {
      written: true,
      default: '',
    }),
    kind: text(2, 'Kind of the role: Role or ClusterRole.', { required: true }),
    name: text(3, 'Name of the role.', { required: true }),
  },
  { mapType: 'atomic' },
);
export type RoleRef = Infer<typeof roleRef>;

export const aggregationRule = shape(
  'io.k8s.api.rbac.v1.AggregationRule',
  'Selects the ClusterRoles whose rules are combined into an aggregated ClusterRole.',
  {
    clusterRoleSelectors: list(
      1,
      labelSelector,
      'Label selectors for ClusterRoles. The rules of every role that matches one of them are included.',
      { listType: 'atomic' },
    ),
  },
);
