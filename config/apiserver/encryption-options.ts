import { createHash } from 'node:crypto';
import { encryptionOf, type TransformerOf, unencrypted } from '../../apiserver/store/encryption/encryption.ts';
import { type KmsIo, KmsProvider } from '../../apiserver/store/encryption/kms.ts';
import { readConfig } from '../config-file.ts';
import type { Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

/** How values are encrypted in the store, with the means to detect a change of the file. */
export interface Encryption {
  readonly digest: string;
  readonly transformerOf: TransformerOf;
  readonly plugins: readonly KmsProvider[];
}

export interface EncryptionSettings {
  /** Reads the file again. Errors: UsageError. */
  readonly read: (io?: KmsIo) => Encryption;
  /** While the server runs, the file is read again when it changes. */
  readonly isReloaded: boolean;
}

const FLAG = 'encryption-provider-config';

/** Reads and validates the encryption configuration. `encryption` is absent if there is none. Errors: UsageError. */
export function encryptionSettings(settings: Settings): { readonly encryption?: EncryptionSettings } {
  const path = settings.get(FLAG);
  const isReloaded = settings.get(`${FLAG}-automatic-reload`);
  if (path === '') {
    if (isReloaded)
      throw new UsageError(`--${FLAG}-automatic-reload must be set with --${FLAG}`, {
        setting: FLAG,
        conflict: `${FLAG}-automatic-reload`,
      });
    return {};
  }
  const read = (io?: KmsIo): Encryption => readConfig(FLAG, path, (text) => parseEncryption(text, io), settings.files);
  read();
  return { encryption: { read, isReloaded } };
}

/** Reads an EncryptionConfiguration. Errors: ConfigFileError. */
export function parseEncryption(text: string, io?: KmsIo): Encryption {
  const plugins: KmsProvider[] = [];
  const transformerOf = encryptionOf(text, (kms) => {
    const plugin = new KmsProvider(kms, io);
    plugins.push(plugin);
    return plugin;
  });
  return { digest: createHash('sha256').update(text).digest('hex'), transformerOf, plugins };
}

/** Reads the file of --encryption-provider-config once; '' stands for no encryption. Errors: UsageError. */
export function readTransformers(path: string): TransformerOf {
  return path === '' ? unencrypted : readConfig(FLAG, path, (text) => parseEncryption(text)).transformerOf;
}
