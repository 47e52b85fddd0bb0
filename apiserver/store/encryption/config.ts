import { goDurationMs } from '../../../base/go-duration.ts';
import { type FieldError, fieldInvalid, fieldInvalidAsWhole, fieldRequired } from '../../errors.ts';
import { type ConfigKind, readConfigFile, refuseFieldErrors } from '../../scheme/config-file.ts';
import { type Infer, int32, list, message, shape, text } from '../../scheme/shapes.ts';
import type { KmsSettings } from './kms.ts';
import { KMS_LIMITS } from './limits.ts';
import { resourceErrors } from './resource-names.ts';

/**
 * EncryptionConfiguration, the file of --encryption-provider-config. Source: apiserver
 * apis/apiserver/v1/types_encryption.go.
 */

const key = shape('apiserver.v1.Key', 'An encryption key.', {
  name: text(1, 'Name that identifies the key in the values it encrypted.', { required: true }),
  secret: text(2, 'Base64-encoded key.', { required: true }),
});
const keys = shape('apiserver.v1.Keys', 'A provider with local keys.', {
  keys: list(1, key, 'Keys of the provider. The first one encrypts; all can decrypt.', {
    required: true,
    omitted: true,
  }),
});
const identity = shape('apiserver.v1.IdentityConfiguration', 'No encryption.', {});
const kms = shape('apiserver.v1.KMSConfiguration', 'A key management service.', {
  apiVersion: text(1, 'Version of the KMS API: v1 or v2.'),
  name: text(2, 'Name that identifies the key in the values it encrypted.', { required: true }),
  cachesize: int32(3, 'Maximum number of cached keys.', { optional: true }),
  endpoint: text(4, 'Address on which the KMS plugin listens.', { required: true }),
  timeout: text(5, 'Timeout for a call.', { optional: true }),
});
const provider = shape('apiserver.v1.ProviderConfiguration', 'An encryption provider.', {
  aesgcm: message(1, keys, 'AES-GCM.', { optional: true }),
  aescbc: message(2, keys, 'AES-CBC.', { optional: true }),
  secretbox: message(3, keys, 'XSalsa20 and Poly1305.', { optional: true }),
  identity: message(4, identity, 'No encryption.', { optional: true }),
  kms: message(5, kms, 'A key management service.', { optional: true }),
});
const resources = shape('apiserver.v1.ResourceConfiguration', 'Encryption providers for a set of resources.', {
  resources: list(
    1,
    'string',
    'Resources to encrypt, such as `secrets`, `deployments.apps`, `*.apps`, `*.` or `*.*`.',
    { required: true, omitted: true },
  ),
  providers: list(2, provider, 'Providers to use. The first one encrypts; all can decrypt.', {
    required: true,
    omitted: true,
  }),
});
const configuration = shape(
  'apiserver.v1.EncryptionConfiguration',
  'The resources to encrypt in the store, and their providers.',
  {
    apiVersion: text(0, 'apiserver.config.k8s.io/v1'),
    kind: text(0, 'EncryptionConfiguration'),
    resources: list(1, resources, 'Resources and their providers. The first entry that matches a resource applies.', {
      required: true,
      omitted: true,
    }),
  },
);
export type EncryptionConfiguration = Infer<typeof configuration>;
export type Provider = Infer<typeof provider>;

const KIND: ConfigKind<EncryptionConfiguration> = {
  shape: configuration,
  // The second name was in Kubernetes' documentation once, and works in kube-apiserver, too.
  names: ['apiserver.config.k8s.io/v1 EncryptionConfiguration', 'v1 EncryptionConfig'],
};

/** Errors: ConfigFileError with the words of a kube-apiserver. No secret is in them. */
export function parseEncryptionConfiguration(source: string): EncryptionConfiguration {
  const config = readConfigFile(source, KIND);
  refuseFieldErrors(errorsOf(config));
  return config;
}

/** Source: apiserver apis/apiserver/validation/validation_encryption.go. */
function errorsOf({ resources = [] }: EncryptionConfiguration): readonly FieldError[] {
  if (resources.length === 0) return [atLeastOne('resources')];
  const kmsNames = new Set<string>();
  return resources.flatMap(({ resources: names = [], providers = [] }, index) => {
    const here = `resources[${index}].resources`;
    const there = `resources[${index}].providers`;
    return [
      ...(names.length === 0 ? [atLeastOne(here)] : []),
      ...resourceErrors(names, here),
      ...(providers.length === 0 ? [atLeastOne(there)] : []),
      ...providers.flatMap((one, at) => providerErrors(one, `${there}[${at}]`, kmsNames)),
    ];
  });
}

const atLeastOne = (field: string, what = field): FieldError =>
  fieldRequired(field, `at least one ${what} is required`);

const KEY_SIZES = { aesgcm: [16, 24, 32], aescbc: [16, 24, 32], secretbox: [32] } as const;

function providerErrors(provider: Provider, path: string, kmsNames: Set<string>): readonly FieldError[] {
  const given = Object.keys(provider);
  const errors: FieldError[] = [];
  if (given.length === 0) {
    const expected = 'KMS, AESGCM, AESCBC, Secretbox, Identity';
    errors.push(fieldInvalidAsWhole(path, `provider does not contain any of the expected providers: ${expected}`));
  }
  if (given.length > 1) {
    const why = 'more than one provider specified in a single element, should split into different list elements';
    errors.push(fieldInvalidAsWhole(path, why));
  }
  if (provider.kms !== undefined) return [...errors, ...kmsErrors(provider.kms, `${path}.kms`, kmsNames)];
  for (const name of ['aesgcm', 'aescbc', 'secretbox'] as const) {
    const keys = provider[name]?.keys;
    if (provider[name] === undefined) continue;
    if (keys === undefined || keys.length === 0) errors.push(atLeastOne(`${path}.${name}.keys`, 'keys'));
    for (const [index, one] of (keys ?? []).entries())
      errors.push(...keyErrors(one, `${path}.${name}.keys[${index}]`, KEY_SIZES[name]));
    break;
  }
  return errors;
}

/** Adds the provider's name to `names`. */
function kmsErrors(given: Infer<typeof kms>, path: string, names: Set<string>): readonly FieldError[] {
  const { name, socket, timeoutMs } = kmsSettingsOf(given);
  const rules = [
    ['apiVersion', given.apiVersion === 'v2', 'only v2 is supported; migrate values of KMS v1 with kube-apiserver'],
    ['name', name !== '', 'name is a mandatory field for a provider'],
    ['name', !name.includes(':'), "must not contain ':'"],
    ['name', !names.has(name), 'duplicate KMS provider name, names must be unique'],
    ['endpoint', socket !== '', 'must be a Unix socket, such as unix:///run/kms.sock'],
    // Node 20 pads the name of an abstract socket, and so never reaches one of another program.
    ['endpoint', !socket.startsWith('/@'), 'abstract sockets are not supported; let the plugin listen on a file'],
    ['timeout', timeoutMs > 0, 'timeout should be a positive value'],
    ['cachesize', given.cachesize === undefined, 'cachesize is not supported in v2'],
  ] as const;
  names.add(name);
  return rules.flatMap(([field, holds, why]) =>
    holds ? [] : fieldInvalid(`${path}.${field}`, given[field] ?? '', why),
  );
}

/** Returns the settings of a `kms` provider, with an empty socket or a zero timeout for an invalid one. */
export function kmsSettingsOf({ name, endpoint, timeout }: Infer<typeof kms>): KmsSettings {
  const [, socket = ''] = /^unix:(?:\/\/)?(\/[^/].*)$/.exec(endpoint) ?? [];
  const timeoutMs = timeout === undefined ? KMS_LIMITS.defaultTimeoutMs : (goDurationMs(timeout) ?? 0);
  return { name, socket, timeoutMs };
}

function keyErrors({ name, secret }: Infer<typeof key>, path: string, sizes: readonly number[]): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (name === '') errors.push(fieldRequired(`${path}.name`, 'name is a mandatory field for a key'));
  if (secret === '') return [...errors, fieldRequired(`${path}.secret`, 'secret is a mandatory field for a key')];
  const bytes = secretBytes(secret);
  if (bytes === undefined) errors.push(fieldInvalid(`${path}.secret`, 'REDACTED', 'secrets must be base64 encoded'));
  else if (!sizes.includes(bytes.length)) {
    const why = `secret is not of the expected length, got ${bytes.length}, expected one of [${sizes.join(' ')}]`;
    errors.push(fieldInvalid(`${path}.secret`, 'REDACTED', why));
  }
  return errors;
}

/** Returns undefined for invalid base64. */
export function secretBytes(secret: string): Buffer | undefined {
  const compact = secret.replace(/[\r\n]/g, '');
  return /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(compact)
    ? Buffer.from(compact, 'base64')
    : undefined;
}
