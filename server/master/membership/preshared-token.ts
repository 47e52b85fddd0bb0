import { hash, randomBytes, scryptSync } from 'node:crypto';
import { UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { seal, unseal } from '../state/keys/sealing.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { RECORDS } from '../state/records.ts';
import { put, unchangedSince } from '../state/store.ts';
import { NEVER_MS, readToken, resemblesIssuedToken, type StoredToken, tokenKey } from '../state/token.ts';

/** The values that derive from a token which was chosen before its cluster existed. None reveals another. */
export interface PresharedToken {
  readonly id: string;
  /** Sent only to a verified master, like the secret of any token. */
  readonly secret: string;
  /** Authenticates discovery in both directions, and is never sent. */
  readonly proofKey: string;
}

const PREFIX = 'keelson2.';
/** Marks each id that was ever registered, so that a restart does not bring a deleted token back. */
const REGISTERED = RECORDS.registeredTokens.key;
/** The minimum length: 128 bits in hexadecimal. */
export const MIN_CHARS = 32;
const MIN_DISTINCT_CHARS = 8;
/** Each guess costs 32 MiB. Machines share nothing but the token, so the salt is fixed. */
const SCRYPT = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 1024 * 1024 };

/** Returns the text of a new token with 192 random bits. */
export const generateToken = (): string => PREFIX + randomBytes(24).toString('hex');

/** Reports whether a text has the optional prefix, with which it cannot be meant as anything but a pre-shared token. */
export const hasTokenPrefix = (text: string): boolean => text.trim().startsWith(PREFIX);

/**
 * Returns the pre-shared token in `text`, or undefined for another kind of token. It is deliberately slow.
 * Errors: UsageError for a weak token, which names the `source` and never repeats the text.
 */
export function parsePresharedToken(text: string, source: string): PresharedToken | undefined {
  if (resemblesIssuedToken(text)) return undefined;
  const chosen = text.trim().slice(hasTokenPrefix(text) ? PREFIX.length : 0);
  if (!/^[!-~]*$/.test(chosen) || chosen.length < MIN_CHARS || new Set(chosen).size < MIN_DISTINCT_CHARS)
    throw new UsageError(
      `${source} must have at least ${MIN_CHARS} random ASCII characters without spaces; run keelson token generate, or keelson token create on a master`,
    );
  const keys = scryptSync(chosen, 'keelson pre-shared token', 52, SCRYPT).toString('hex');
  return { id: keys.slice(0, 8), secret: keys.slice(8, 40), proofKey: keys.slice(40) };
}

/** Makes the cluster accept a token, unless it was deleted. `sealKey` is that of `pki/`. Errors: StoreError. */
export async function registerToken(
  kv: KvClient,
  { token, sealKey }: { readonly token: PresharedToken; readonly sealKey: string },
): Promise<'added' | 'known' | 'deleted'> {
  const { id, secret, proofKey } = token;
  const found = await readToken(kv, id);
  if (openProofKey(found, sealKey) === proofKey) return 'known';
  const stored: StoredToken = {
    id,
    secretHash: hash('sha256', secret),
    expiresMs: NEVER_MS,
    sealedProofKey: seal(proofKey, sealKey),
  };
  // A restored store may have the token, sealed with another key.
  const compare = [found ? unchangedSince(tokenKey(id), found.modRevision) : unchangedSince(REGISTERED + id, 0)];
  const success = [put(tokenKey(id), JSON.stringify(stored)), put(REGISTERED + id, '')];
  const { succeeded } = await kv.txn({ compare, success, failure: [] }, { timeoutMs: MASTER_LIMITS.callMs });
  if (succeeded) return 'added';
  return (await readToken(kv, id)) === undefined ? 'deleted' : 'known';
}

/** Returns the proof key of a stored token, if it is pre-shared and was registered with the cluster's current keys. */
export const openProofKey = (stored: StoredToken | undefined, sealKey: string): string | undefined =>
  stored?.sealedProofKey === undefined ? undefined : unseal(stored.sealedProofKey, sealKey);
