import { hash, timingSafeEqual, X509Certificate } from 'node:crypto';
import { utf8Text } from '../../../base/bytes.ts';
import { shell } from '../../../base/shell-word.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_DELETE_RANGE_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import type { Host } from '../../host/host.ts';
import { CALL } from '../../host/limits.ts';
import { MASTER_LIMITS } from './limits.ts';
import { commit, fetchRecords, StoreRecord } from './store.ts';

/** A token with which a master joins. */
export interface JoinToken {
  /** The SHA-256 of the CA's public key, by which the joining master recognizes the cluster. */
  readonly caHash: string;
  readonly id: string;
  readonly secret: string;
}

/** A token as it is stored, without its secret. */
export interface StoredToken {
  readonly id: string;
  readonly secretHash: string;
  readonly expiresMs: number;
  /** The CA that it was created for. Absent in the tokens of older versions, and in pre-shared ones. */
  readonly caHash?: string;
  /** Only in pre-shared tokens. It is sealed, so that a snapshot of the store does not suffice to pose as a master. */
  readonly sealedProofKey?: string;
  /** Set if the user has asked for a token without expiry. Release 0.7.0 gave every pre-shared token none. */
  readonly isLasting?: true;
}

/** The expiry of a token that does not expire. It is a valid date, so that readers need no special case. */
export const NEVER_MS = Date.UTC(9999, 0);

/** Outside the API servers' prefix, so that no permission in Kubernetes can read or create a master's token. */
export const TOKENS = new StoreRecord<StoredToken>('tokens');
/** Marks each pre-shared id that was ever registered, so that a restart does not bring a deleted token back. */
export const REGISTERED_TOKENS = new StoreRecord<string>('registeredTokens', { isText: true });
const FORMAT = /^keelson1\.([0-9a-f]{64})\.([0-9a-f]{8})\.([0-9a-f]{32})$/;
const NODE_TOKEN = /^[a-z0-9]{6}\.[a-z0-9]{16}$/;

/** Returns the key of a token in the store. */
export const tokenKey = (id: string): string => TOKENS.key + id;

/** Returns the token in the text form that users copy. */
export const tokenText = ({ caHash, id, secret }: JoinToken): string => `keelson1.${caHash}.${id}.${secret}`;

/** Returns the token in `text`, or undefined if it is not one. */
export function parseToken(text: string): JoinToken | undefined {
  const [, caHash, id, secret] = FORMAT.exec(text.trim().toLowerCase()) ?? [];
  return caHash === undefined || id === undefined || secret === undefined ? undefined : { caHash, id, secret };
}

/** The advice for a rejected token. Neither side of a join knows whether `keelson setup` has installed the other. */
export const NEW_TOKEN =
  'for a new token, run sudo keelson setup join-commands on a master, or keelson token create if you do not use keelson setup';

/** Reports whether a text is a node's token, or a possibly damaged token of `keelson token create`. */
export const resemblesIssuedToken = (text: string): boolean => /keelson1\./i.test(text) || NODE_TOKEN.test(text.trim());

/** Like `parseToken`. Errors: UsageError that names the `source` and never repeats the text. */
export function requireToken(text: string, source: string): JoinToken {
  const token = parseToken(text);
  if (token !== undefined) return token;
  const what = NODE_TOKEN.test(text.trim()) ? "is a node's bootstrap token" : 'is incomplete or not a join token';
  throw new UsageError(`${source} ${what}; run keelson token create on a master to get one`);
}

/** Returns the hash by which a token pins a CA. It equals kubeadm's --discovery-token-ca-cert-hash. */
export const caHashOf = (certificatePem: string): string =>
  hash('sha256', new X509Certificate(certificatePem).publicKey.export({ type: 'spki', format: 'der' }));

/** Creates a token, and deletes those that expired long ago. Errors: StoreError. */
export async function createToken(
  kv: KvClient,
  { clock, random }: Pick<Host, 'clock' | 'random'>,
  { caPem, ttlMs }: { readonly caPem: string; readonly ttlMs: number },
): Promise<JoinToken> {
  const nowMs = Math.floor(clock.wallMs());
  for (const { id, expiresMs } of await listTokens(kv))
    if (expiresMs + MASTER_LIMITS.expiredTokenMs < nowMs) await deleteToken(kv, id);
  const id = random.hex(4);
  const secret = random.hex(16);
  const caHash = caHashOf(caPem);
  const stored: StoredToken = { id, secretHash: hash('sha256', secret), expiresMs: nowMs + ttlMs, caHash };
  await commit(kv, [TOKENS.put(stored, id)]);
  return { caHash, id, secret };
}

/** Returns all tokens, ordered by id. Errors: StoreError. */
export async function listTokens(kv: KvClient): Promise<readonly StoredToken[]> {
  return [...TOKENS.allIn(await fetchRecords(kv, [TOKENS])).values()];
}

/** Deletes a token and reports whether it existed. Errors: StoreError. */
export async function deleteToken(kv: KvClient, id: string): Promise<boolean> {
  return (await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key: tokenKey(id) }, CALL)).deleted > 0;
}

/** Returns the stored token with this id and secret, even if it has expired. Errors: StoreError. */
export async function findToken(kv: KvClient, { id, secret }: JoinToken): Promise<StoredToken | undefined> {
  const stored = await readToken(kv, id);
  if (stored === undefined) return undefined;
  return timingSafeEqual(Buffer.from(stored.secretHash, 'hex'), hash('sha256', secret, 'buffer')) ? stored : undefined;
}

/** Returns the stored token with this id. Errors: StoreError. */
export async function readToken(
  kv: KvClient,
  id: string,
  call: { readonly timeoutMs: number } = CALL,
): Promise<(StoredToken & { readonly modRevision: number }) | undefined> {
  const [found] = (await kv.range({ ...EMPTY_RANGE_REQUEST, key: tokenKey(id) }, call)).kvs;
  return found && { ...decodeToken(found), modRevision: decodeKeyValue(found).modRevision };
}

const decodeToken = (row: Uint8Array): StoredToken => JSON.parse(utf8Text(decodeKeyValue(row).value)) as StoredToken;

/** Returns the command that joins another master. */
export const joinCommand = (apiUrl: string, token: JoinToken): string =>
  shell`keelson server --join ${apiUrl} --token ${tokenText(token)}`;
