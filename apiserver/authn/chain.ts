import type { AuthenticationResult, Authenticator, Credentials } from './authenticator.ts';
import { ANONYMOUS, withAuthenticatedGroup } from './users.ts';

/**
 * Tries each authenticator in order; the first that identifies the user wins and system:authenticated is added.
 * Credentials that no authenticator accepts are rejected, even where anonymous requests are allowed: a mistyped token
 * must not turn into another user.
 */
export function authenticatorChain(
  authenticators: readonly Authenticator[],
  options: { readonly anonymous: () => boolean | readonly string[] },
): Authenticator {
  return {
    name: 'chain',
    async authenticate(credentials: Credentials, audiences: readonly string[]): Promise<AuthenticationResult> {
      const refusals: string[] = [];
      for (const authenticator of authenticators) {
        const result = await authenticator.authenticate(credentials, audiences);
        if (result.type === 'user') return { ...result, user: withAuthenticatedGroup(result.user) };
        if (result.type === 'rejected') refusals.push(result.why);
      }
      // In kube-apiserver's words: clients see them in a TokenReview.
      if (credentials.bearerToken !== undefined) refusals.unshift('invalid bearer token');
      if (refusals.length > 0)
        return { type: 'rejected', why: refusals.length === 1 ? (refusals[0] ?? '') : `[${refusals.join(', ')}]` };
      const anonymous = options.anonymous();
      if (typeof anonymous === 'boolean' ? anonymous : anonymous.includes(credentials.path ?? ''))
        return { type: 'user', user: ANONYMOUS, audiences: [] };
      return { type: 'none' };
    },
  };
}

/** Returns the bearer token authenticators, which TokenReview uses. */
export function tokenAuthenticators(authenticators: readonly Authenticator[]): Authenticator {
  return authenticatorChain(authenticators, { anonymous: () => false });
}
