import type { builtInResources } from '../api/built-ins.ts';
import type { Authenticator } from '../authn/authenticator.ts';
import { reviewSelf, reviewToken } from '../authn/reviews.ts';
import type { ObjectLookup } from '../authn/service-account.ts';
import { tokenId } from '../authn/service-account-token.ts';
import { createToken } from '../authn/token-request.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { reviewLocalAccess, reviewSelfAccess, reviewSelfRules, reviewSubjectAccess } from '../authz/reviews.ts';
import { crdStrategy } from '../crd/strategy.ts';
import type { ServerSettings } from './options.ts';

interface ReviewParts {
  /** Authenticates the tokens of TokenReviews. */
  readonly tokens: Authenticator;
  readonly authorizer: Authorizer;
  readonly lookup: ObjectLookup;
}

/** Returns the handlers of the kinds that are computed rather than stored: reviews and token requests. */
export function reviewHandlers(
  { clock, random, serviceAccounts, tuning }: ServerSettings,
  { tokens, authorizer, lookup }: ReviewParts,
): Omit<Parameters<typeof builtInResources>[0], 'serviceClaims'> {
  const { signing, issuers, apiAudiences, maxTokenSeconds, extendsTokens = true } = serviceAccounts;
  const issuer = {
    key: signing,
    issuer: issuers[0] ?? '',
    apiAudiences,
    maxExpirationSeconds: maxTokenSeconds,
    extendsExpiration: extendsTokens,
    lookup,
    clock,
    random,
  };
  return {
    createToken: async (request, serviceAccount, context) => {
      const { audit } = context;
      const answer = await createToken(request, serviceAccount, issuer, (text) => context.warn(text));
      const id = tokenId(answer.status.token ?? '');
      audit?.annotate('authentication.kubernetes.io/issued-credential-id', `JTI=${id}`);
      return answer;
    },
    reviewToken: (review) => reviewToken(review, tokens, apiAudiences),
    apiAudiences,
    reviewSelf,
    reviewSubjectAccess: (review) => reviewSubjectAccess(review, authorizer, tuning?.features),
    reviewSelfAccess: (review, context) => reviewSelfAccess(review, context, authorizer, tuning?.features),
    reviewLocalAccess: (review, context) =>
      reviewLocalAccess(review, context.info.namespace, authorizer, tuning?.features),
    reviewSelfRules: (review, context) => reviewSelfRules(review, context, authorizer),
    customResourceDefinitions: crdStrategy,
  };
}
