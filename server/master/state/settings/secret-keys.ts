import { randomBytes } from 'node:crypto';
import type { ClusterSettings, SecretKeys } from './values.ts';

type Encrypting = Pick<ClusterSettings, 'values' | 'keys'>;

export const SECRETS_ENCRYPTION = 'secrets-encryption';
export const PROVIDER_CONFIG = 'encryption-provider-config';

/** Returns a new key for AES-256, in base64. */
export const createSecret = (): string => randomBytes(32).toString('base64');

/** Returns the keys with a new one, which decrypts but does not encrypt yet. */
export const addKey = (keys: SecretKeys): SecretKeys => ({
  ...keys,
  all: [...keys.all, { name: `key${keys.all.length + 1}`, secret: createSecret() }],
});

/**
 * Returns the keys after the next step toward what --secrets-encryption asks for, or undefined if none is left. A key
 * encrypts only one version after it was added, when every master can decrypt with it.
 */
export function nextKeys({ values, keys }: Encrypting): SecretKeys | undefined {
  const writing = values[SECRETS_ENCRYPTION] === 'true' ? keys.all.at(-1)?.name : '';
  if (writing === undefined) return addKey(keys);
  return writing === keys.writing ? undefined : { ...keys, writing, isRewritten: false };
}

/** Reports whether all Secrets are stored as the settings ask. With a file of keys, the operator rewrites them. */
export const areKeysSettled = (settings: Encrypting): boolean =>
  PROVIDER_CONFIG in settings.values || (settings.keys.isRewritten && nextKeys(settings) === undefined);

/** Returns the EncryptionConfiguration of the API servers, or undefined if there is none. */
export function encryptionConfigOf({ values, keys: { all, writing } }: Encrypting): string | undefined {
  const given = values[PROVIDER_CONFIG];
  if (typeof given === 'object') return given[0]?.content;
  if (all.length === 0) return undefined;
  const keys = all.toSorted((a, b) => Number(b.name === writing) - Number(a.name === writing));
  const providers = [{ aesgcm: { keys } }, { identity: {} }];
  return JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers: writing === '' ? providers.toReversed() : providers }],
  });
}
