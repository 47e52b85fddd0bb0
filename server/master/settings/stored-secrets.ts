import { withKeys } from '../../../apiserver/scheme/pending-key.ts';
import {
  type CreateKms,
  encryptionOf,
  type TransformerOf,
  unencrypted,
} from '../../../apiserver/store/encryption/encryption.ts';
import { type KmsIo, KmsProvider } from '../../../apiserver/store/encryption/kms.ts';
import {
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

/** The part of the settings that decides how objects are encrypted. */
export type Encrypting = Pick<ClusterSettings, 'values' | 'keys'>;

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

/** Returns the prefix of all objects, without a slash at the end. */
export const storePrefixOf = ({ values }: Encrypting): string =>
  (textIn(values, 'etcd-prefix') || '/registry').replace(/\/+$/, '');

/** Returns the prefix of the Secrets in the store. */
export const secretsPrefixOf = (settings: Encrypting): string => `${storePrefixOf(settings)}/secrets/`;

/** Returns the `createKms` for the plugins of a machine. */
export const kmsOn =
  (host: KmsIo): CreateKms =>
  (settings) =>
    new KmsProvider(settings, host);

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
