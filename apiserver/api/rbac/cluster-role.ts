import { objectMeta } from '../../scheme/meta-v1.ts';
import { pathSegment } from '../../scheme/names.ts';
import { type Infer, kind, list, message } from '../../scheme/shapes.ts';
import { createdAtColumn, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { validateAggregation, validateRules } from './rbac-rules.ts';
import { aggregationRule, policyRule } from './rbac-shapes.ts';

export const clusterRole = kind(
  'io.k8s.api.rbac.v1.ClusterRole',
  { group: 'rbac.authorization.k8s.io', version: 'v1', kind: 'ClusterRole' },
  'A set of permissions in the cluster, or for use by role bindings.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    rules: list(2, policyRule, 'The permissions.', { listType: 'atomic', written: true }),
    aggregationRule: message(3, aggregationRule, 'When set, the rules are gathered from other cluster roles.', {
      optional: true,
    }),
  },
);
export type ClusterRole = Infer<typeof clusterRole>;

/** ClusterRole. Source: Kubernetes rbac.authorization.k8s.io/v1. */
export const clusterRoles = defineKind(clusterRole, {
  plural: 'clusterroles',
  scope: 'Cluster',
  validate: (role) => [...validateRules(role.rules, false), ...validateAggregation(role.aggregationRule)],
  strategy: { allowCreateOnUpdate: true, validateName: pathSegment },
  columns: [nameColumn, createdAtColumn],
});
