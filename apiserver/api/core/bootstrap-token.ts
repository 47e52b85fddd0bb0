import { createHmac } from 'node:crypto';
import { readMoment } from '../../scheme/moment.ts';
import type { Secret } from './secret.ts';

/** The type of the Secrets in kube-system that hold bootstrap tokens. */
export const BOOTSTRAP_TOKEN_TYPE = 'bootstrap.kubernetes.io/token';
const SIGNATURE_PREFIX = 'jws-kubeconfig-';

/** A token with which a new node verifies the cluster and requests its certificate. */
export interface BootstrapToken {
  readonly id: string;
  readonly secret: string;
  /** The expiry time, or Infinity if the token does not expire. */
  readonly expiresMs: number;
  /** Whether cluster-info is signed with it. */
  readonly signs: boolean;
}

/** Returns one value of a Secret as text, or '' if it has none. */
export const secretText = ({ data }: Secret, key: string): string =>
  Buffer.from(data?.[key] ?? '', 'base64').toString();

/** Returns the expiry time of a token's Secret: Infinity if it has none, and 0 if the time is invalid. */
export function tokenExpiryMs(secret: Secret): number {
  const expiration = secretText(secret, 'expiration');
  if (expiration === '') return Number.POSITIVE_INFINITY;
  const read = readMoment(expiration, { isMicro: false });
  return 'fault' in read ? 0 : Date.parse(read.text) || 0;
}

/** Returns the token in a Secret, or undefined if the Secret is not a well-formed token. */
export function bootstrapTokenOf(object: Secret): BootstrapToken | undefined {
  if (object.type !== BOOTSTRAP_TOKEN_TYPE) return undefined;
  const id = secretText(object, 'token-id');
  const secret = secretText(object, 'token-secret');
  if (!/^[a-z0-9]{6}$/.test(id) || object.metadata.name !== `bootstrap-token-${id}` || secret === '') return undefined;
  const signs = secretText(object, 'usage-bootstrap-signing') === 'true';
  return { id, secret, expiresMs: tokenExpiryMs(object), signs };
}

/** Returns the key of a token's signature in cluster-info. */
export const signatureKey = (id: string): string => SIGNATURE_PREFIX + id;

/**
 * Returns the data of cluster-info with one signature of its kubeconfig for each valid signing token, and no other.
 * Source: pkg/controller/bootstrap/bootstrapsigner.go.
 */
export function signedClusterInfo(
  data: Readonly<Record<string, string>>,
  { tokens, nowMs }: { readonly tokens: readonly BootstrapToken[]; readonly nowMs: number },
): Record<string, string> {
  const { kubeconfig } = data;
  if (kubeconfig === undefined) return data;
  return Object.fromEntries([
    ...Object.entries(data).filter(([key]) => !key.startsWith(SIGNATURE_PREFIX)),
    ...tokens
      .filter(({ signs, expiresMs }) => signs && expiresMs > nowMs)
      .map((token) => [signatureKey(token.id), detachedSignature(kubeconfig, token)]),
  ]);
}

/** Returns a JWS without its payload (RFC 7515, appendix F). kubeadm compares the text, so the header's order matters. */
function detachedSignature(content: string, { id, secret }: BootstrapToken): string {
  const encoded = (text: string): string => Buffer.from(text).toString('base64url');
  const header = encoded(JSON.stringify({ alg: 'HS256', kid: id }));
  const signature = createHmac('sha256', secret).update(`${header}.${encoded(content)}`);
  return `${header}..${signature.digest('base64url')}`;
}
