/** The parts of access reviews. Source: Kubernetes authorization.k8s.io/v1. */

import { fieldSelectorRequirement, labelSelectorRequirement } from '../../scheme/meta-v1.ts';
import { bool, type Infer, list, map, message, shape, text } from '../../scheme/shapes.ts';
import { authorizationOptions, conditionalDecision } from './conditional-decisions.ts';

export const labelSelectorAttributes = shape(
  'io.k8s.api.authorization.v1.LabelSelectorAttributes',
  'Label selector of the request under review. Set either `rawSelector` or `requirements`.',
  {
    rawSelector: text(1, 'Selector in the string form used in a query parameter.'),
    requirements: list(2, labelSelectorRequirement, 'Selector in parsed form. An object must meet all requirements.', {
      listType: 'atomic',
    }),
  },
);

export const fieldSelectorAttributes = shape(
  'io.k8s.api.authorization.v1.FieldSelectorAttributes',
  'Field selector of the request under review. Set either `rawSelector` or `requirements`.',
  {
    rawSelector: text(1, 'Selector in the string form used in a query parameter.'),
    requirements: list(2, fieldSelectorRequirement, 'Selector in parsed form. An object must meet all requirements.', {
      listType: 'atomic',
    }),
  },
);

export const resourceAttributes = shape(
  'io.k8s.api.authorization.v1.ResourceAttributes',
  'Attributes of a request for an API resource.',
  {
    namespace: text(1, 'Namespace of the request. Empty means all namespaces, or a cluster-scoped resource.'),
    verb: text(2, 'API verb, such as get, list, watch, create or delete. `*` means all verbs.'),
    group: text(3, 'API group of the resource. Empty means the core group, and `*` all groups.'),
    version: text(4, 'API version of the resource. `*` means all versions.'),
    resource: text(5, 'Plural name of the resource, such as pods. `*` means all resources.'),
    subresource: text(6, 'Subresource, such as status. Empty means the main resource.'),
    name: text(7, 'Name of the object. Empty means all objects.'),
    fieldSelector: message(8, fieldSelectorAttributes, 'Field selector that narrows the request.', { optional: true }),
    labelSelector: message(9, labelSelectorAttributes, 'Label selector that narrows the request.', { optional: true }),
  },
);
export type ResourceAttributes = Infer<typeof resourceAttributes>;

export const nonResourceAttributes = shape(
  'io.k8s.api.authorization.v1.NonResourceAttributes',
  'Attributes of a request for a path that is not an API resource, such as `/healthz`.',
  {
    path: text(1, 'URL path of the request.'),
    verb: text(2, 'HTTP method of the request, in lowercase.'),
  },
);

export const subjectAccessReviewSpec = shape(
  'io.k8s.api.authorization.v1.SubjectAccessReviewSpec',
  'Specifies a user and either a resource request or a non-resource request to authorize.',
  {
    resourceAttributes: message(1, resourceAttributes, 'Resource request to authorize.', { optional: true }),
    nonResourceAttributes: message(2, nonResourceAttributes, 'Non-resource request to authorize.', { optional: true }),
    user: text(3, 'Name of the user to check. At least one of `user` and `groups` must be set.'),
    groups: list(4, 'string', 'Groups to check. They are not derived from `user`.', { listType: 'atomic' }),
    extra: map(5, 'string-list', 'Additional attributes of the user, as an authenticator would provide them.'),
    uid: text(6, 'UID of the user to check.'),
    authorizationOptions: authorizationOptions(7),
  },
);
export type SubjectAccessReviewSpec = Infer<typeof subjectAccessReviewSpec>;

export const subjectAccessReviewStatus = shape(
  'io.k8s.api.authorization.v1.SubjectAccessReviewStatus',
  'Result of an access review.',
  {
    allowed: bool(1, 'Whether the request would be allowed.', { required: true }),
    denied: bool(
      4,
      'Whether an authorizer explicitly denied the request. ' +
        'If neither this nor `allowed` is true, no authorizer had an opinion.',
    ),
    reason: text(2, 'Human-readable explanation of the decision, if any.'),
    evaluationError: text(3, 'Error that occurred during authorization. A decision may have been reached despite it.'),
    conditionalDecision,
  },
);
export type SubjectAccessReviewStatus = Infer<typeof subjectAccessReviewStatus>;
