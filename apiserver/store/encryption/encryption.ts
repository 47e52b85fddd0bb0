import type { GroupResource } from '../../errors.ts';
import { ConfigFileError } from '../../scheme/config-file.ts';
import { aesCbc, aesGcm, secretbox } from './ciphers.ts';
import {
  type EncryptionConfiguration,
  kmsSettingsOf,
  type Provider,
  parseEncryptionConfiguration,
  secretBytes,
} from './config.ts';
import { KmsProvider, type KmsSettings, kmsPrefixOf } from './kms.ts';
import { groupResourceOf, INTERNAL } from './resource-names.ts';
import { firstOf, identity, type Prefixed, type ValueTransformer } from './transformer.ts';

/** Returns the transformer for a resource's stored values. */
export type TransformerOf = (resource: GroupResource) => ValueTransformer;

/** A transformer that encrypts nothing. */
export const unencrypted: TransformerOf = () => identity;

/** Creates the transformer of a `kms` provider. */
export type CreateKms = (settings: KmsSettings) => ValueTransformer;

/** Reads an EncryptionConfiguration. It calls no plugin. Errors: ConfigFileError with the words of a kube-apiserver. */
export function encryptionOf(source: string, createKms: CreateKms = (kms) => new KmsProvider(kms)): TransformerOf {
  const byName = transformersOf(parseEncryptionConfiguration(source), createKms);
  return ({ group, resource }) => {
    // A kube-apiserver never encrypts these, and those that share the store must read them.
    if (group === '' && INTERNAL.includes(resource.toLowerCase())) return identity;
    // Events of both groups are stored as those of the core group.
    const stored = group === 'events.k8s.io' ? '' : group;
    return (
      byName.get(nameOf(stored, resource)) ?? byName.get(nameOf(stored, '*')) ?? byName.get(EVERYTHING) ?? identity
    );
  };
}

const nameOf = (group: string, resource: string): string => `${resource}.${group}`;
const EVERYTHING = nameOf('*', '*');

/** Several entries may name one resource. All their providers apply, in order. */
function transformersOf(
  { resources = [] }: EncryptionConfiguration,
  createKms: CreateKms,
): ReadonlyMap<string, ValueTransformer> {
  const choices = new Map<string, Prefixed[]>();
  for (const { resources: names = [], providers = [] } of resources) {
    const prefixed = providers.map((provider) => prefixedOf(provider, createKms));
    for (const { group, resource } of names.map(groupResourceOf)) {
      const name = nameOf(group, resource);
      const mask = [nameOf(group, '*'), EVERYTHING].find((wider) => choices.has(wider));
      if (mask !== undefined)
        throw new ConfigFileError(
          `error while building transformers: resource "${shown(name)}" is masked by earlier rule "${shown(mask)}"`,
        );
      choices.set(name, [...(choices.get(name) ?? []), ...prefixed]);
    }
  }
  return new Map(
    [...choices].flatMap(([name, [first, ...others]]) =>
      first === undefined ? [] : [[name, firstOf([first, ...others], 'no matching prefix found')] as const],
    ),
  );
}

/** Names of the core group end with a dot here. */
const shown = (name: string): string => (name === '*.' ? name : name.replace(/\.$/, ''));

function prefixedOf({ aescbc, aesgcm, secretbox: box, kms }: Provider, createKms: CreateKms): Prefixed {
  if (kms !== undefined) return { prefix: kmsPrefixOf(kms.name), transformer: createKms(kmsSettingsOf(kms)) };
  if (aesgcm !== undefined) return keyed('k8s:enc:aesgcm:v1:', aesgcm, aesGcm, 'AES');
  if (aescbc !== undefined) return keyed('k8s:enc:aescbc:v1:', aescbc, aesCbc, 'AES');
  if (box !== undefined) return keyed('k8s:enc:secretbox:v1:', box, secretbox, 'Secretbox');
  return { prefix: '', transformer: identity };
}

/** The key's name follows the provider's prefix. */
function keyed(
  prefix: string,
  { keys = [] }: NonNullable<Provider['aescbc']>,
  cipher: (secret: Buffer) => ValueTransformer,
  name: string,
): Prefixed {
  const [first, ...others] = keys.map((key) => ({
    prefix: `${key.name}:`,
    transformer: cipher(secretBytes(key.secret) ?? Buffer.alloc(0)),
  }));
  if (first === undefined) throw new ConfigFileError(`${name} provider has no valid keys`);
  const none = `no matching key was found for the provided ${name} transformer`;
  return { prefix, transformer: firstOf([first, ...others], none) };
}
