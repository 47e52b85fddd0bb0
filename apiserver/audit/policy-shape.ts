import { objectMeta } from '../scheme/meta-v1.ts';
import { bool, type Infer, list, message, shape, text } from '../scheme/shapes.ts';

/** The file of --audit-policy-file, Policy of audit.k8s.io/v1. Source: apiserver apis/audit/v1/types.go. */

const groupResources = shape('audit.v1.GroupResources', 'Resources of one group.', {
  group: text(1, 'The group; empty: the core group, *: every group.'),
  resources: list(2, 'string', 'pods, pods/log, pods/*, */scale or *. Empty matches all.'),
  resourceNames: list(3, 'string', 'Object names. Empty matches all.'),
});
const rule = shape('audit.v1.PolicyRule', 'How requests are recorded that fit every field.', {
  level: text(1, 'None, Metadata, Request or RequestResponse.', { required: true }),
  users: list(2, 'string', 'User names. Empty matches all.'),
  userGroups: list(3, 'string', 'User groups. Empty matches all.'),
  verbs: list(4, 'string', 'Verbs; none: all.'),
  resources: list(5, groupResources, 'Resources; none: all.'),
  namespaces: list(
    6,
    'string',
    'Namespaces; the empty string matches cluster-scoped resources. An empty list matches all.',
  ),
  nonResourceURLs: list(7, 'string', 'Paths, which may end with *.'),
  omitStages: list(8, 'string', 'Stages without an event.'),
  omitManagedFields: bool(9, 'Bodies are recorded without managedFields.', { optional: true }),
});
export const policy = shape('audit.v1.Policy', 'Rules that select the requests to record and the level of detail.', {
  apiVersion: text(0, 'audit.k8s.io/v1'),
  kind: text(0, 'Policy'),
  metadata: message(1, objectMeta, 'Without effect.', { optional: true }),
  rules: list(2, rule, 'The first one that fits counts.', { required: true, omitted: true }),
  omitStages: list(3, 'string', 'Stages without an event, whatever the rule.'),
  omitManagedFields: bool(4, 'Bodies are recorded without managedFields, unless the rule says otherwise.'),
});
export type Policy = Infer<typeof policy>;
export type PolicyRule = Infer<typeof rule>;
