import type { SelfSubjectReview } from '../api/authentication/self-subject-review.ts';
import type { TokenReview } from '../api/authentication/token-review.ts';
import type { UserInfo as ApiUserInfo } from '../api/authentication/user-info.ts';
import { badRequest } from '../errors.ts';
import type { RequestContext, UserInfo } from '../request.ts';
import type { Authenticator } from './authenticator.ts';

/** Encodes UserInfo as in authentication.k8s.io/v1, omitting empty fields. */
export function userInfoJson(user: UserInfo): ApiUserInfo {
  const extra = Object.fromEntries(Object.entries(user.extra).map(([key, values]) => [key, [...values]]));
  return {
    ...(user.name === '' ? {} : { username: user.name }),
    ...(user.uid === '' ? {} : { uid: user.uid }),
    ...(user.groups.length === 0 ? {} : { groups: [...user.groups] }),
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

/**
 * TokenReview: finds the user of a token. The response contains the token, as kube-apiserver's does. Errors: 400
 * without a token.
 */
export async function reviewToken(
  review: TokenReview,
  authenticator: Authenticator,
  apiAudiences: readonly string[],
): Promise<TokenReview> {
  const { token = '', audiences: wanted = [] } = review.spec;
  if (token === '') throw badRequest('token is required for TokenReview in authentication');
  const credentials = { bearerToken: token, clientCertificate: undefined, headers: {} };
  const result = await authenticator.authenticate(credentials, wanted.length === 0 ? apiAudiences : wanted);
  if (result.type !== 'user') {
    const error = result.type === 'rejected' ? result.why : 'invalid bearer token';
    // kube-apiserver overwrites only the verdict; the rest of the status is returned as it was sent.
    const { authenticated: _, ...sent } = review.status;
    return { ...review, status: { ...sent, error } };
  }
  return {
    ...review,
    status: {
      authenticated: true,
      user: userInfoJson(result.user),
      ...(result.audiences.length === 0 ? {} : { audiences: [...result.audiences] }),
    },
  };
}

/** SelfSubjectReview: `kubectl auth whoami`. */
export async function reviewSelf(review: SelfSubjectReview, context: RequestContext): Promise<SelfSubjectReview> {
  return { ...review, status: { userInfo: userInfoJson(context.user) } };
}
