import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { TokenRequest, TokenRequestSpec } from '../api/authentication/token-request.ts';
import type { Pod } from '../api/core/pod.ts';
import { DEFAULT_TOKEN_SECONDS, type ServiceAccount } from '../api/core/service-account.ts';
import { badRequest, conflict, fieldInvalid, invalid, notFound } from '../errors.ts';
import {
  EXTENDABLE_EXPIRATION_SECONDS,
  EXTENDED_EXPIRATION_SECONDS,
  MAX_EXPIRATION_SECONDS,
  MIN_EXPIRATION_SECONDS,
} from './limits.ts';
import type { ObjectLookup } from './service-account.ts';
import { type BoundObject, issueToken } from './service-account-token.ts';
import type { VerifyingKey } from './token-keys.ts';

/** The settings of `serviceaccounts/token`. */
export interface TokenIssuer {
  readonly key: VerifyingKey;
  readonly issuer: string;
  readonly apiAudiences: readonly string[];
  /** A longer requested lifetime is reduced to this; 0 means no limit. */
  readonly maxExpirationSeconds: number;
  /** Whether the tokens of Pods' default volumes stay valid for longer than requested. */
  readonly extendsExpiration: boolean;
  readonly lookup: ObjectLookup;
  readonly clock: Clock;
  readonly random: Random;
}

const TOKEN_REQUEST = { group: 'authentication.k8s.io', kind: 'TokenRequest' };

/**
 * Serves a TokenRequest for `account`, an existing ServiceAccount. `warn` is called if the token's lifetime is shorter
 * than requested. Errors: 400, 404, 409, 422 as kube-apiserver.
 */
export async function createToken(
  { metadata, spec }: TokenRequest,
  account: ServiceAccount,
  issuer: TokenIssuer,
  warn: (text: string) => void,
): Promise<TokenRequest> {
  const nowMs = issuer.clock.wallMs();
  const { name = '', namespace = '', uid = '' } = account.metadata;
  const wantedSeconds = expirationOf(spec);
  const audiences = spec.audiences?.length ? spec.audiences : [...issuer.apiAudiences];
  const bound = await boundObject(spec, namespace, name, issuer.lookup);
  const { maxExpirationSeconds } = issuer;
  const isShortened = maxExpirationSeconds > 0 && wantedSeconds > maxExpirationSeconds;
  const expirationSeconds = isShortened ? maxExpirationSeconds : wantedSeconds;
  if (isShortened) {
    warn(`requested expiration of ${wantedSeconds} seconds shortened to ${maxExpirationSeconds} seconds`);
  }
  const isExtended =
    issuer.extendsExpiration &&
    bound.pod !== undefined &&
    expirationSeconds === EXTENDABLE_EXPIRATION_SECONDS &&
    audiences.every((audience) => issuer.apiAudiences.includes(audience));
  const longestSeconds = Math.min(EXTENDED_EXPIRATION_SECONDS, maxExpirationSeconds || Number.POSITIVE_INFINITY);
  // The response reports the requested expiry even for an extended token, so that the kubelet still rotates it.
  const { token, expiresMs } = await issueToken(
    {
      namespace,
      serviceAccount: { name, uid },
      ...bound,
      audiences,
      expirationSeconds,
      extendedSeconds: isExtended ? longestSeconds : undefined,
    },
    issuer,
    nowMs,
  );
  return {
    kind: 'TokenRequest',
    apiVersion: 'authentication.k8s.io/v1',
    metadata: { ...metadata, name, namespace, uid, creationTimestamp: seconds(nowMs) },
    spec: { ...spec, expirationSeconds, audiences },
    status: { token, expirationTimestamp: seconds(expiresMs) },
  };
}

const seconds = (atMs: number): string => `${new Date(atMs).toISOString().slice(0, 19)}Z`;

function expirationOf({ expirationSeconds }: TokenRequestSpec): number {
  const value = expirationSeconds ?? DEFAULT_TOKEN_SECONDS;
  const path = 'spec.expirationSeconds';
  if (value < MIN_EXPIRATION_SECONDS) {
    throw invalid(TOKEN_REQUEST, '', [fieldInvalid(path, value, 'may not specify a duration less than 10 minutes')]);
  }
  if (value > MAX_EXPIRATION_SECONDS) {
    throw invalid(TOKEN_REQUEST, '', [
      fieldInvalid(path, value, 'may not specify a duration larger than 2^32 seconds'),
    ]);
  }
  return value;
}

const BINDABLE = { Pod: 'pods', Secret: 'secrets', Node: 'nodes' } as const;

async function boundObject(
  { boundObjectRef }: TokenRequestSpec,
  namespace: string,
  serviceAccount: string,
  lookup: ObjectLookup,
): Promise<{ readonly pod?: BoundObject; readonly secret?: BoundObject; readonly node?: BoundObject }> {
  if (!boundObjectRef) return {};
  const { kind = '', apiVersion = '', name = '', uid: wanted = '' } = boundObjectRef;
  const [group, version] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  if (group !== '' || !(kind === 'Pod' || kind === 'Secret' || kind === 'Node')) {
    throw badRequest(`cannot bind token to object of type ${group}/${version}, Kind=${kind}`);
  }
  const resource = BINDABLE[kind];
  const object = await lookup.find(resource, kind === 'Node' ? '' : namespace, name);
  if (object === undefined) throw notFound({ group: '', resource }, name);
  const uid = object.metadata?.uid ?? '';
  if (wanted !== '' && wanted !== uid) {
    throw conflict(
      { group: '', resource: kind },
      name,
      `the UID in the bound object reference (${wanted}) does not match the UID in record. The object might have been deleted and then recreated`,
    );
  }
  if (kind === 'Secret') return { secret: { name, uid } };
  if (kind === 'Node') return { node: { name, uid } };
  const { serviceAccountName, nodeName = '' } = (object as Pod).spec;
  if (serviceAccountName !== serviceAccount) {
    throw badRequest(
      `cannot bind token for serviceaccount "${serviceAccount}" to pod running with different serviceaccount name.`,
    );
  }
  return { pod: { name, uid }, ...(nodeName === '' ? {} : { node: await nodeOfPod(nodeName, lookup) }) };
}

/**
 * Returns the Pod's node, which lets policies restrict a DaemonSet's Pods to their node's objects. It has no UID if the
 * Node does not exist.
 */
async function nodeOfPod(name: string, lookup: ObjectLookup): Promise<BoundObject> {
  const node = await lookup.find('nodes', '', name);
  return { name, uid: node?.metadata?.uid ?? '' };
}
