import { withKeys } from '../../../apiserver/scheme/pending-key.ts';
import {
  type CreateKms,
  encryptionOf,
  type TransformerOf,
  unencrypted,
} from '../../../apiserver/store/encryption/encryption.ts';
import {
  KeyUnavailable,
  type Revealed,
  TransformError,
  type ValueTransformer,
} from '../../../apiserver/store/encryption/transformer.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { EMPTY_PUT_REQUEST, type KeyValue } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { encryptionConfigOf } from '../state/settings/secret-keys.ts';
import { type ClusterSettings, textIn } from '../state/settings/values.ts';
import { readPages, unchangedSince } from '../state/store.ts';
import { SETTINGS_LIMITS } from './limits.ts';

type Encrypting = Pick<ClusterSettings, 'values' | 'keys'>;

const SECRETS = { group: '', resource: 'secrets' };

/**
 * Encrypts every Secret with the current key. It works on the store, so that no webhook can reject or change a Secret.
 * One that is written meanwhile has that key already. Errors: StoreError.
 */
export async function rewriteSecrets(kv: KvClient, settings: Encrypting): Promise<void> {
  const transformer = transformersOf(settings)(SECRETS);
  const rewrite = async ({ key, value: stored, modRevision, lease }: KeyValue): Promise<void> => {
    const revealed = await withKeys(() => reveal(transformer, stored, key));
    if (revealed?.isStale !== true) return;
    const value = await withKeys(() => transformer.toStorage(revealed.value, key));
    const requestPut = { ...EMPTY_PUT_REQUEST, key, lease, value };
    const success = [{ request: { case: 'requestPut', requestPut } } as const];
    await kv.txn({ compare: [unchangedSince(key, modRevision)], success, failure: [] }, CALL);
  };
  for await (const page of readSecrets(kv, settings)) await Promise.all(page.map(rewrite));
}

/**
 * Returns the store's key of the first Secret that `settings` cannot decrypt, unless `before` could not either.
 * Errors: StoreError.
 */
export async function findUnreadableSecret(
  kv: KvClient,
  settings: Encrypting,
  before?: Encrypting,
): Promise<string | undefined> {
  async function* all(): AsyncIterable<KeyValue> {
    for await (const page of readSecrets(kv, settings)) yield* page;
  }
  return findUnreadable(all(), settings, before);
}

/** Like `findUnreadableSecret`, among some Secrets. */
export async function findUnreadable(
  secrets: AsyncIterable<KeyValue>,
  settings: Encrypting,
  before?: Encrypting,
): Promise<string | undefined> {
  const [now, old] = [transformersOf(settings)(SECRETS), before && transformersOf(before)(SECRETS)];
  for await (const secret of secrets) {
    const readability = await readabilityOf(now, secret);
    if (readability !== READABLE.yes && (!old || readability < (await readabilityOf(old, secret)))) return secret.key;
  }
  return undefined;
}

/** Returns the prefix of the Secrets in the store. */
export const secretsPrefixOf = ({ values }: Encrypting): string =>
  `${(textIn(values, 'etcd-prefix') || '/registry').replace(/\/+$/, '')}/secrets/`;

/** A value whose plugin fails may be intact, so its provider must not be removed during an outage. */
const READABLE = { no: 0, unknown: 1, yes: 2 } as const;

async function readabilityOf(transformer: ValueTransformer, { key, value }: KeyValue): Promise<number> {
  try {
    await withKeys(() => transformer.fromStorage(Buffer.from(value), key));
    return READABLE.yes;
  } catch (error) {
    if (!(error instanceof TransformError)) throw error;
    return error instanceof KeyUnavailable ? READABLE.unknown : READABLE.no;
  }
}

export function transformersOf(settings: Encrypting, createKms?: CreateKms): TransformerOf {
  const config = encryptionConfigOf(settings);
  return config === undefined ? unencrypted : encryptionOf(config, createKms);
}

/** Decrypts a value, or returns undefined if no key fits. */
export function reveal(transformer: ValueTransformer, stored: Uint8Array, key: string): Revealed | undefined {
  try {
    return transformer.fromStorage(Buffer.from(stored), key);
  } catch (error) {
    if (error instanceof TransformError) return undefined;
    throw error;
  }
}

const readSecrets = (kv: KvClient, settings: Encrypting): AsyncIterable<readonly KeyValue[]> =>
  readPages(kv, secretsPrefixOf(settings), { limit: SETTINGS_LIMITS.rewriteBatch });
