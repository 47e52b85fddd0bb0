import type { Strategy } from '../registry/definition.ts';
import type { CustomResourceDefinition } from './apiextensions/crd-schema.ts';
import type { SelfSubjectReview } from './authentication/self-subject-review.ts';
import type { TokenReview } from './authentication/token-review.ts';
import type {
  LocalSubjectAccessReview,
  SelfSubjectAccessReview,
  SubjectAccessReview,
} from './authorization/access-reviews.ts';
import type { SelfSubjectRulesReview } from './authorization/rules-review.ts';
import type { CreateToken } from './core/service-account.ts';
import type { DeletionRules, KindFacts } from './define-kind.ts';
import type { ReviewHandler } from './review.ts';

/**
 * Functions that higher layers provide to the built-in kinds: handlers of reviews and tokens, and rules that need more
 * than the object.
 */
export interface BuiltInServices {
  /** Serves the serviceaccounts/token subresource. */
  readonly createToken: CreateToken;
  readonly reviewToken: ReviewHandler<TokenReview>;
  readonly reviewSelf: ReviewHandler<SelfSubjectReview>;
  readonly reviewSubjectAccess: ReviewHandler<SubjectAccessReview>;
  readonly reviewSelfAccess: ReviewHandler<SelfSubjectAccessReview>;
  /** The audiences of a token whose request names none. */
  readonly apiAudiences?: readonly string[];
  /** The namespace is `context.info.namespace`. */
  readonly reviewLocalAccess: ReviewHandler<LocalSubjectAccessReview>;
  readonly reviewSelfRules: ReviewHandler<SelfSubjectRulesReview>;
  /** Allocates the addresses and ports of Services. If absent, none are allocated. */
  readonly serviceClaims?: Pick<Strategy, 'reserve' | 'released' | 'completeStored'>;
  /** The rules of CustomResourceDefinitions, beyond their defaults. */
  readonly customResourceDefinitions?: CustomResourceDefinitionRules;
}

export type CustomResourceDefinitionRules = Pick<
  KindFacts<CustomResourceDefinition>,
  'rules' | 'prepareForUpdate' | 'prepareForCreate' | 'warnings'
> &
  Pick<DeletionRules<CustomResourceDefinition>, 'beginDeletion'> & {
    readonly validateStatus?: KindFacts<CustomResourceDefinition>['validate'];
  };
