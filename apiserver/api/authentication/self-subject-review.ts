import type { ResourceDefinition } from '../../registry/definition.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, message, shape } from '../../scheme/shapes.ts';
import { defineReview, type ReviewHandler } from '../review.ts';
import { userInfo } from './user-info.ts';

export const selfSubjectReviewStatus = shape(
  'io.k8s.api.authentication.v1.SelfSubjectReviewStatus',
  'Result of a SelfSubjectReview.',
  {
    userInfo: message(1, userInfo, 'Attributes of the user who sent the request.'),
  },
);

export const selfSubjectReview = kind(
  'io.k8s.api.authentication.v1.SelfSubjectReview',
  { group: 'authentication.k8s.io', version: 'v1', kind: 'SelfSubjectReview' },
  'SelfSubjectReview returns the identity that the API server authenticated the caller as. It is not stored.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    status: message(2, selfSubjectReviewStatus, 'Result of the review. Read-only; set by the system.'),
  },
);
export type SelfSubjectReview = Infer<typeof selfSubjectReview>;

/** SelfSubjectReview. Source: Kubernetes authentication.k8s.io/v1. */
export function selfSubjectReviews(review: ReviewHandler<SelfSubjectReview>): ResourceDefinition {
  return defineReview(selfSubjectReview, { plural: 'selfsubjectreviews', scope: 'Cluster' }, review);
}
