import { timingSafeEqual } from 'node:crypto';
import type { Clock } from '../../io/interfaces.ts';
import type { Secret } from '../api/core/secret.ts';
import type { ServiceAccount } from '../api/core/service-account.ts';
import type { UserInfo } from '../request.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { AuthenticationResult, Authenticator, CredentialNotes, Credentials } from './authenticator.ts';
import { INVALID_SINCE } from './legacy-token-use.ts';
import { DELETION_LEEWAY_MS } from './limits.ts';
import { type BoundObject, type TokenClaims, TokenError, type TokenVerifier } from './service-account-token.ts';
import { serviceAccountGroups, serviceAccountUserName } from './users.ts';

/** Finds the objects that a token is bound to. `namespace`: '' for nodes. */
export interface ObjectLookup {
  find(
    resource: 'serviceaccounts' | 'secrets' | 'pods' | 'nodes',
    namespace: string,
    name: string,
  ): Promise<KubeObject | undefined>;
}

export interface ServiceAccountOptions {
  readonly verifier: TokenVerifier;
  readonly lookup: ObjectLookup;
  readonly apiAudiences: readonly string[];
  readonly clock: Clock;
  /** Accepts a legacy token by its signature alone, even if its Secret or ServiceAccount is gone. */
  readonly skipsLegacyLookup?: boolean | undefined;
  /** Called when the token that a Secret holds is used. */
  readonly onLegacyUse?: ((secret: Secret) => void) | undefined;
}

/**
 * Authenticates service-account tokens. It checks the signature, times and audience, and that every bound object is
 * still the same one.
 */
export function serviceAccountAuthenticator(options: ServiceAccountOptions): Authenticator {
  return {
    name: 'service-account',
    async authenticate(credentials: Credentials, wanted: readonly string[]): Promise<AuthenticationResult> {
      const token = credentials.bearerToken;
      if (token === undefined) return { type: 'none' };
      try {
        const claims = await options.verifier.verify(token, options.clock.wallMs());
        const accepted = wanted.length === 0 ? options.apiAudiences : wanted;
        // Legacy tokens carry no audience and are meant for the API server.
        const has = claims.legacy ? options.apiAudiences : claims.audiences;
        const audiences = has.filter((audience) => accepted.includes(audience));
        if (audiences.length === 0) throw new TokenError('token audiences are not those of this server', true);
        if (!claims.legacy || options.skipsLegacyLookup !== true) await checkBindings(claims, token, options);
        return {
          type: 'user',
          user: userOf(claims),
          audiences,
          ...(claims.legacy ? await legacyNotes(claims, options) : staleNotes(claims, options.clock.wallMs())),
        };
      } catch (error) {
        if (!(error instanceof TokenError)) throw error;
        return error.ours ? { type: 'rejected', why: error.message } : { type: 'none' };
      }
    },
  };
}

async function checkBindings(
  claims: TokenClaims,
  token: string,
  { lookup, clock, onLegacyUse }: ServiceAccountOptions,
): Promise<void> {
  const { namespace } = claims;
  const nowMs = clock.wallMs();
  await mustLive('serviceaccounts', namespace, claims.serviceAccount);
  if (claims.pod !== undefined) await mustLive('pods', namespace, claims.pod);
  if (claims.node !== undefined && claims.pod === undefined) await mustLive('nodes', '', claims.node);
  if (claims.secret === undefined) return;
  if (!claims.legacy) return mustLive('secrets', namespace, claims.secret);
  const secret = (await lookup.find('secrets', namespace, claims.secret.name)) as Secret | undefined;
  if (secret?.metadata.deletionTimestamp !== undefined) throw new TokenError('Token has been invalidated', true);
  const stored = Buffer.from(secret?.data?.['token'] ?? '', 'base64');
  const given = Buffer.from(token, 'utf8');
  if (stored.length !== given.length || !timingSafeEqual(stored, given)) {
    throw new TokenError("token does not match server's copy", true);
  }
  if (secret !== undefined) onLegacyUse?.(secret);
  if (secret?.metadata.labels?.[INVALID_SINCE]) {
    const place = `${namespace}/${claims.secret.name} for service account ${namespace}/${claims.serviceAccount.name}`;
    throw new TokenError(
      `the token in secret ${place} has been marked invalid. Use tokens from the TokenRequest API or manually created secret-based tokens, or remove the '${INVALID_SINCE}' label from the secret to temporarily allow use of this token`,
      true,
    );
  }

  async function mustLive(
    resource: 'serviceaccounts' | 'secrets' | 'pods' | 'nodes',
    space: string,
    bound: BoundObject,
  ): Promise<void> {
    const object = await lookup.find(resource, space, bound.name);
    if (object === undefined) throw new TokenError(`the ${resource} object of the token has been deleted`, true);
    if (object.metadata?.uid !== bound.uid) {
      throw new TokenError(`the ${resource} object of the token is not the one it was issued for`, true);
    }
    const deleted = object.metadata.deletionTimestamp;
    if (deleted !== undefined && (claims.legacy || Date.parse(deleted) + DELETION_LEEWAY_MS < nowMs)) {
      throw new TokenError(`the ${resource} object of the token is being deleted`, true);
    }
  }
}

/** A Secret that its ServiceAccount lists was generated by a release before 1.24. */
async function legacyNotes(
  { namespace, serviceAccount, secret }: TokenClaims,
  { lookup, skipsLegacyLookup }: ServiceAccountOptions,
): Promise<CredentialNotes> {
  const annotations = { [LEGACY]: serviceAccountUserName(namespace, serviceAccount.name) };
  if (skipsLegacyLookup || secret === undefined) return { annotations };
  const account = (await lookup.find('serviceaccounts', namespace, serviceAccount.name)) as ServiceAccount | undefined;
  if (!account?.secrets?.some(({ name }) => name === secret.name))
    return { annotations: { ...annotations, [`${LEGACY}-manual-secret`]: secret.name } };
  return {
    annotations: { ...annotations, [`${LEGACY}-autogenerated-secret`]: secret.name },
    warning:
      'Use tokens from the TokenRequest API or manually created secret-based tokens instead of auto-generated secret-based tokens.',
  };
}

const LEGACY = 'authentication.k8s.io/legacy-token';

/** Notes the use of an extended token that its Pod should have replaced. */
function staleNotes({ namespace, serviceAccount, warnAfterMs }: TokenClaims, nowMs: number): CredentialNotes {
  if (warnAfterMs === undefined || nowMs <= warnAfterMs) return {};
  const subject = serviceAccountUserName(namespace, serviceAccount.name);
  const text = `subject: ${subject}, seconds after warning threshold: ${Math.floor((nowMs - warnAfterMs) / 1000)}`;
  return { annotations: { 'authentication.k8s.io/stale-token': text } };
}

function userOf(claims: TokenClaims): UserInfo {
  const extra: Record<string, readonly string[]> = {};
  if (claims.id !== '') extra['authentication.kubernetes.io/credential-id'] = [`JTI=${claims.id}`];
  if (claims.pod !== undefined) {
    extra['authentication.kubernetes.io/pod-name'] = [claims.pod.name];
    extra['authentication.kubernetes.io/pod-uid'] = [claims.pod.uid];
  }
  if (claims.node !== undefined) {
    extra['authentication.kubernetes.io/node-name'] = [claims.node.name];
    if (claims.node.uid !== '') extra['authentication.kubernetes.io/node-uid'] = [claims.node.uid];
  }
  return {
    name: serviceAccountUserName(claims.namespace, claims.serviceAccount.name),
    uid: claims.serviceAccount.uid,
    groups: serviceAccountGroups(claims.namespace),
    extra,
  };
}
