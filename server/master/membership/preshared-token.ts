import { hash } from 'node:crypto';
import type { Random } from '../../../base/random.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Host } from '../../host/host.ts';
import { seal, unseal } from '../state/keys/sealing.ts';
import { commit, unchangedSince } from '../state/store.ts';
import {
  NEVER_MS,
  REGISTERED_TOKENS,
  readToken,
  resemblesIssuedToken,
  type StoredToken,
  TOKENS,
  tokenKey,
} from '../state/token.ts';

/** The values that derive from a token which was chosen before its cluster existed. None reveals another. */
export interface PresharedToken {
  readonly id: string;
  /** Sent only to a verified master, like the secret of any token. */
  readonly secret: string;
  /** Authenticates discovery in both directions, and is never sent. */
  readonly proofKey: string;
}

const PREFIX = 'keelson2.';
/** The minimum length: 128 bits in hexadecimal. */
export const MIN_CHARS = 32;
const MIN_DISTINCT_CHARS = 8;
/** Returns the text of a new token with 192 random bits. */
export const generateToken = (random: Random): string => PREFIX + random.hex(24);

/** Reports whether a text has the optional prefix, with which it cannot be meant as anything but a pre-shared token. */
export const hasTokenPrefix = (text: string): boolean => text.trim().startsWith(PREFIX);

/**
 * Returns the pre-shared token in `text`, or undefined for another kind of token. It is deliberately slow.
 * Errors: UsageError for a weak token, which names the `source` and never repeats the text.
 */
export function parsePresharedToken(
  text: string,
  source: string,
  host: Pick<Host, 'stretchToken'>,
): PresharedToken | undefined {
  if (resemblesIssuedToken(text)) return undefined;
  const chosen = text.trim().slice(hasTokenPrefix(text) ? PREFIX.length : 0);
  if (!/^[!-~]*$/.test(chosen) || chosen.length < MIN_CHARS || new Set(chosen).size < MIN_DISTINCT_CHARS)
    throw new UsageError(
      `${source} must have at least ${MIN_CHARS} random ASCII characters without spaces; run keelson token generate, or keelson token create on a master`,
    );
  const keys = host.stretchToken(chosen).toString('hex');
  return { id: keys.slice(0, 8), secret: keys.slice(8, 40), proofKey: keys.slice(40) };
}

interface Registration {
  readonly token: PresharedToken;
  /** That of `pki/`. */
  readonly sealKey: string;
  /** The expiry of a new token. NEVER_MS also applies to a known one. */
  readonly expiresMs: number;
  /** Whether a known token gets that expiry too, as the masters of a restored cluster need. */
  readonly renews?: boolean;
}

/** Makes the cluster accept a token, unless it was deleted. Errors: StoreError. */
export async function registerToken(
  kv: KvClient,
  { token, sealKey, expiresMs, renews = false }: Registration,
): Promise<'added' | 'known' | 'deleted'> {
  const { id, secret, proofKey } = token;
  const found = await readToken(kv, id);
  const isLasting = expiresMs === NEVER_MS;
  const changes = isLasting ? found?.isLasting !== true : renews;
  if (openProofKey(found, sealKey) === proofKey && !changes) return 'known';
  const stored: StoredToken = {
    id,
    secretHash: hash('sha256', secret),
    expiresMs,
    sealedProofKey: seal(proofKey, sealKey),
    ...(isLasting && { isLasting }),
  };
  // A restored store may have the token, sealed with another key.
  const when = [
    found ? unchangedSince(tokenKey(id), found.modRevision) : unchangedSince(REGISTERED_TOKENS.key + id, 0),
  ];
  if (await commit(kv, [TOKENS.put(stored, id), REGISTERED_TOKENS.put('', id)], { when })) return 'added';
  return (await readToken(kv, id)) === undefined ? 'deleted' : 'known';
}

/** Returns the proof key of a stored token, if it is pre-shared and was registered with the cluster's current keys. */
export const openProofKey = (stored: StoredToken | undefined, sealKey: string): string | undefined =>
  stored?.sealedProofKey === undefined ? undefined : unseal(stored.sealedProofKey, sealKey);
