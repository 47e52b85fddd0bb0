import type { ResourceDefinition } from '../registry/definition.ts';
import { customResourceDefinitions } from './apiextensions/custom-resource-definition.ts';
import { selfSubjectReviews } from './authentication/self-subject-review.ts';
import { tokenReviews } from './authentication/token-review.ts';
import {
  localSubjectAccessReviews,
  selfSubjectAccessReviews,
  subjectAccessReviews,
} from './authorization/access-reviews.ts';
import { selfSubjectRulesReviews } from './authorization/rules-review.ts';
import { serviceAccounts } from './core/service-account.ts';
import { services as serviceKind } from './core/service-kind.ts';
import { KINDS } from './kinds.ts';
import type { BuiltInServices } from './services.ts';

/** Every kind that is built in. */
export function builtInResources(services: BuiltInServices): readonly ResourceDefinition[] {
  return [
    serviceAccounts(services.createToken, services.apiAudiences),
    selfSubjectReviews(services.reviewSelf),
    tokenReviews(services.reviewToken),
    localSubjectAccessReviews(services.reviewLocalAccess),
    selfSubjectAccessReviews(services.reviewSelfAccess),
    selfSubjectRulesReviews(services.reviewSelfRules),
    subjectAccessReviews(services.reviewSubjectAccess),
    customResourceDefinitions(services),
    ...KINDS.map((kind) => (kind === serviceKind ? withClaims(kind, services) : kind)),
  ];
}

const withClaims = (kind: ResourceDefinition, { serviceClaims }: BuiltInServices): ResourceDefinition => ({
  ...kind,
  strategy: { ...kind.strategy, ...serviceClaims },
});
