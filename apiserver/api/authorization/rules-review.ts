import type { ResourceDefinition } from '../../registry/definition.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { defineReview, type ReviewHandler } from '../review.ts';

export const resourceRule = shape(
  'io.k8s.api.authorization.v1.ResourceRule',
  'Actions that the user may perform on API resources.',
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
  },
);

export type ResourceRule = Infer<typeof resourceRule>;

export const nonResourceRule = shape(
  'io.k8s.api.authorization.v1.NonResourceRule',
  'Actions that the user may perform on non-resource paths.',
  {
    verbs: list(
      1,
      'string',
      'Lowercase HTTP methods that the rule covers, such as get or post. `*` matches all methods.',
      { required: true, listType: 'atomic' },
    ),
    nonResourceURLs: list(2, 'string', 'URL paths that the rule covers. A trailing `*` matches any suffix.', {
      listType: 'atomic',
    }),
  },
);

export const selfSubjectRulesReviewSpec = shape(
  'io.k8s.api.authorization.v1.SelfSubjectRulesReviewSpec',
  'Input of a SelfSubjectRulesReview.',
  {
    namespace: text(1, 'Namespace to list the rules for. Required.'),
  },
);

export const subjectRulesReviewStatus = shape(
  'io.k8s.api.authorization.v1.SubjectRulesReviewStatus',
  'Actions that the caller may perform in a namespace. The list may be incomplete.',
  {
    resourceRules: list(
      1,
      resourceRule,
      'Rules for API resources, in no particular order and possibly with duplicates.',
      { required: true, listType: 'atomic' },
    ),
    nonResourceRules: list(
      2,
      nonResourceRule,
      'Rules for non-resource paths, in no particular order and possibly with duplicates.',
      { required: true, listType: 'atomic' },
    ),
    incomplete: bool(3, 'Whether rules may be missing, typically because an authorizer cannot list its rules.', {
      required: true,
    }),
    evaluationError: text(4, 'Error that occurred while collecting the rules. The lists may then be incomplete.'),
  },
);

export const selfSubjectRulesReview = kind(
  'io.k8s.api.authorization.v1.SelfSubjectRulesReview',
  { group: 'authorization.k8s.io', version: 'v1', kind: 'SelfSubjectRulesReview' },
  'SelfSubjectRulesReview lists the actions that the caller may perform in a namespace. ' +
    'It is not stored, and is meant for display rather than for access decisions.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, selfSubjectRulesReviewSpec, 'Specifies the namespace to list the rules for.', { required: true }),
    status: message(3, subjectRulesReviewStatus, 'Result of the review. Read-only; set by the system.'),
  },
);
export type SelfSubjectRulesReview = Infer<typeof selfSubjectRulesReview>;

/** SelfSubjectRulesReview. Source: Kubernetes authorization.k8s.io/v1. */
export function selfSubjectRulesReviews(review: ReviewHandler<SelfSubjectRulesReview>): ResourceDefinition {
  return defineReview(selfSubjectRulesReview, { plural: 'selfsubjectrulesreviews', scope: 'Cluster' }, review);
}
