import { objectMeta } from '../scheme/meta-v1.ts';
import { bool, type Infer, list, message, shape, text } from '../scheme/shapes.ts';

/** The file of --audit-policy-file, Policy of audit.k8s.io/v1. Source: apiserver apis/audit/v1/types.go. */

const groupResources = shape('audit.v1.GroupResources', 'Resources of one API group.', {
  group: text(1, 'Name of the API group. Empty is the core group, and `*` matches all groups.'),
  resources: list(2, 'string', 'pods, pods/log, pods/*, */scale or *. Empty matches all.'),
  resourceNames: list(3, 'string', 'Object names. Empty matches all.'),
});
const rule = shape('audit.v1.PolicyRule', 'Sets the audit level of the requests that match all of its fields.', {
  level: text(1, 'Audit level: None, Metadata, Request or RequestResponse.', { required: true }),
  users: list(2, 'string', 'User names. Empty matches all.'),
  userGroups: list(3, 'string', 'User groups. Empty matches all.'),
  verbs: list(4, 'string', 'Verbs to match. If empty, all match.'),
  resources: list(5, groupResources, 'Resources to match. If empty, all match.'),
  namespaces: list(
    6,
    'string',
    'Namespaces; the empty string matches cluster-scoped resources. An empty list matches all.',
  ),
  nonResourceURLs: list(7, 'string', 'Non-resource paths to match. A trailing `*` matches any suffix.'),
  omitStages: list(8, 'string', 'Stages for which no event is recorded.'),
  omitManagedFields: bool(9, 'Whether to omit `managedFields` from recorded bodies.', { optional: true }),
});
export const policy = shape('audit.v1.Policy', 'Rules that select the requests to record and the level of detail.', {
  apiVersion: text(0, 'audit.k8s.io/v1'),
  kind: text(0, 'Policy'),
  metadata: message(1, objectMeta, 'Ignored.', { optional: true }),
  rules: list(2, rule, 'Rules evaluated in order; the first match applies.', { required: true, omitted: true }),
  omitStages: list(3, 'string', 'Stages for which no event is recorded, for all rules.'),
  omitManagedFields: bool(4, 'Whether to omit `managedFields` from recorded bodies. A rule can override it.'),
});
export type Policy = Infer<typeof policy>;
export type PolicyRule = Infer<typeof rule>;
