import type { ResourceDefinition } from '../../registry/definition.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, message, shape } from '../../scheme/shapes.ts';
import { defineReview, type ReviewHandler } from '../review.ts';
import {
  nonResourceAttributes,
  resourceAttributes,
  subjectAccessReviewSpec,
  subjectAccessReviewStatus,
} from './access-review-shapes.ts';
import { authorizationOptions } from './conditional-decisions.ts';

export const subjectAccessReview = kind(
  'io.k8s.api.authorization.v1.SubjectAccessReview',
  { group: 'authorization.k8s.io', version: 'v1', kind: 'SubjectAccessReview' },
  'SubjectAccessReview checks whether a user or group may perform an action. It is not stored.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, subjectAccessReviewSpec, 'User and request to authorize.', { required: true }),
    status: message(3, subjectAccessReviewStatus, 'Result of the review. Read-only; set by the system.'),
  },
);
export type SubjectAccessReview = Infer<typeof subjectAccessReview>;

export const localSubjectAccessReview = kind(
  'io.k8s.api.authorization.v1.LocalSubjectAccessReview',
  { group: 'authorization.k8s.io', version: 'v1', kind: 'LocalSubjectAccessReview' },
  'LocalSubjectAccessReview checks whether a user or group may perform an action in one namespace. ' +
    'It is not stored.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(
      2,
      subjectAccessReviewSpec,
      'User and request to authorize. The namespace of the request must equal `metadata.namespace`.',
      { required: true },
    ),
    status: message(3, subjectAccessReviewStatus, 'Result of the review. Read-only; set by the system.'),
  },
);
export type LocalSubjectAccessReview = Infer<typeof localSubjectAccessReview>;

export const selfSubjectAccessReviewSpec = shape(
  'io.k8s.api.authorization.v1.SelfSubjectAccessReviewSpec',
  'Specifies either a resource request or a non-resource request to authorize for the caller.',
  {
    resourceAttributes: message(1, resourceAttributes, 'Resource request to authorize.', { optional: true }),
    nonResourceAttributes: message(2, nonResourceAttributes, 'Non-resource request to authorize.', { optional: true }),
    authorizationOptions: authorizationOptions(3),
  },
);

export const selfSubjectAccessReview = kind(
  'io.k8s.api.authorization.v1.SelfSubjectAccessReview',
  { group: 'authorization.k8s.io', version: 'v1', kind: 'SelfSubjectAccessReview' },
  'SelfSubjectAccessReview checks whether the caller may perform an action. It is not stored.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, selfSubjectAccessReviewSpec, 'Request to authorize for the caller.', { required: true }),
    status: message(3, subjectAccessReviewStatus, 'Result of the review. Read-only; set by the system.'),
  },
);
export type SelfSubjectAccessReview = Infer<typeof selfSubjectAccessReview>;

/** LocalSubjectAccessReview. Source: Kubernetes authorization.k8s.io/v1. */
export function localSubjectAccessReviews(review: ReviewHandler<LocalSubjectAccessReview>): ResourceDefinition {
  return defineReview(localSubjectAccessReview, { plural: 'localsubjectaccessreviews', scope: 'Namespaced' }, review);
}

/** SelfSubjectAccessReview. Source: Kubernetes authorization.k8s.io/v1. */
export function selfSubjectAccessReviews(review: ReviewHandler<SelfSubjectAccessReview>): ResourceDefinition {
  return defineReview(selfSubjectAccessReview, { plural: 'selfsubjectaccessreviews', scope: 'Cluster' }, review);
}

/** SubjectAccessReview. Source: Kubernetes authorization.k8s.io/v1. */
export function subjectAccessReviews(review: ReviewHandler<SubjectAccessReview>): ResourceDefinition {
  return defineReview(subjectAccessReview, { plural: 'subjectaccessreviews', scope: 'Cluster' }, review);
}
