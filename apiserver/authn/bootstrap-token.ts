import { hash, timingSafeEqual } from 'node:crypto';
import type { Clock } from '../../io/interfaces.ts';
import { BOOTSTRAP_TOKEN_TYPE, secretText, tokenExpiryMs } from '../api/core/bootstrap-token.ts';
import type { Secret } from '../api/core/secret.ts';
import { type Authenticator, apiAudiencesAmong } from './authenticator.ts';

const TOKEN = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const GROUP = 'system:bootstrappers';
const EXTRA_GROUP = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

/**
 * Authenticates the tokens with which new nodes request their certificate: `id.secret`, kept in the Secret
 * `bootstrap-token-<id>` of kube-system. `secretOf` finds it by its name. A token of another format is left to the
 * other authenticators. Source: Kubernetes plugin/pkg/auth/authenticator/token/bootstrap.
 */
export function bootstrapTokenAuthenticator(options: {
  readonly secretOf: (name: string) => Promise<Secret | undefined>;
  readonly apiAudiences: readonly string[];
  readonly clock: Clock;
}): Authenticator {
  return {
    name: 'bootstrap-token',
    async authenticate({ bearerToken = '' }, wanted) {
      const [, id, secret] = TOKEN.exec(bearerToken) ?? [];
      if (id === undefined || secret === undefined) return { type: 'none' };
      const audiences = apiAudiencesAmong(wanted, options.apiAudiences);
      if (audiences === undefined) return { type: 'none' };
      const found = await options.secretOf(`bootstrap-token-${id}`);
      const groups = found && groupsOf(found, { id, secret, nowMs: options.clock.wallMs() });
      if (groups === undefined) return { type: 'none' };
      return { type: 'user', user: { name: `system:bootstrap:${id}`, uid: '', groups, extra: {} }, audiences };
    },
  };
}

/** Returns the groups of the token's user, or undefined if the Secret does not accept this token. */
function groupsOf(
  secret: Secret,
  token: { readonly id: string; readonly secret: string; readonly nowMs: number },
): readonly string[] | undefined {
  const value = (key: string): string => secretText(secret, key);
  if (secret.metadata.deletionTimestamp !== undefined || secret.type !== BOOTSTRAP_TOKEN_TYPE) return undefined;
  if (!isSame(value('token-secret'), token.secret) || value('token-id') !== token.id) return undefined;
  if (tokenExpiryMs(secret) <= token.nowMs) return undefined;
  if (value('usage-bootstrap-authentication') !== 'true') return undefined;
  const extra = value('auth-extra-groups');
  const groups = extra === '' ? [] : extra.split(',');
  return groups.every((group) => EXTRA_GROUP.test(group)) ? [...new Set([GROUP, ...groups])].sort() : undefined;
}

const digestOf = (text: string): Buffer => hash('sha256', text, 'buffer');
const isSame = (a: string, b: string): boolean => timingSafeEqual(digestOf(a), digestOf(b));
