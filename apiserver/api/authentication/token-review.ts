import type { ResourceDefinition } from '../../registry/definition.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { defineReview, type ReviewHandler } from '../review.ts';
import { userInfo } from './user-info.ts';

export const tokenReviewSpec = shape('io.k8s.api.authentication.v1.TokenReviewSpec', 'Input of a TokenReview.', {
  token: text(1, 'Bearer token to authenticate.', { required: true, omitted: true }),
  audiences: list(
    2,
    'string',
    'Audiences that the caller accepts; the token must be valid for at least one. ' +
      'Defaults to the audiences of the API server.',
    { listType: 'atomic' },
  ),
});

export const tokenReviewStatus = shape('io.k8s.api.authentication.v1.TokenReviewStatus', 'Result of a TokenReview.', {
  authenticated: bool(1, 'Whether the token is valid and identifies a user.'),
  user: message(2, userInfo, 'User that the token identifies.'),
  audiences: list(4, 'string', 'Audiences from `spec.audiences` for which the token is valid.', { listType: 'atomic' }),
  error: text(3, 'Error that prevented the token from being authenticated, if any.'),
});

export const tokenReview = kind(
  'io.k8s.api.authentication.v1.TokenReview',
  { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenReview' },
  'TokenReview authenticates a bearer token and returns its user. It is not stored.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, tokenReviewSpec, 'Token to authenticate, and the audiences to check it against.', {
      required: true,
    }),
    status: message(3, tokenReviewStatus, 'Result of the review. Read-only; set by the system.'),
  },
);
export type TokenReview = Infer<typeof tokenReview>;

/** TokenReview. Source: Kubernetes authentication.k8s.io/v1. */
export function tokenReviews(review: ReviewHandler<TokenReview>): ResourceDefinition {
  return defineReview(tokenReview, { plural: 'tokenreviews', scope: 'Cluster' }, review);
}
