import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired, fieldTooLong } from '../../errors.ts';
import { isObject, ownOf } from '../../scheme/json.ts';
import { parseJson, TextError } from '../../scheme/json-text.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { configMapKey } from '../../scheme/names.ts';
import { bool, type Infer, kind, map, message, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { immutable, same } from '../meta/rules.ts';
import { base64Bytes, FROZEN, MAX_DATA_BYTES, sizeOf } from './data-size.ts';
import { keyPairWarnings } from './key-pair-warnings.ts';

export const secret = kind(
  'io.k8s.api.core.v1.Secret',
  { group: '', version: 'v1', kind: 'Secret' },
  'Secret holds confidential data, such as passwords, tokens or keys, up to 1 MiB in total.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    immutable: bool(5, 'Whether the data is protected from updates. Once true, only the metadata can change.', {
      optional: true,
    }),
    data: map(2, 'bytes', 'Base64-encoded values by key. Keys consist of letters, digits, `-`, `_` and `.`.'),
    stringData: map(
      4,
      'string',
      'Plain-text values by key, merged into `data` on write and overriding equal keys. Write-only; never returned.',
    ),
    type: text(
      3,
      'Type of the Secret, such as `kubernetes.io/tls`, which determines the required keys. Defaults to Opaque. ' +
        'Immutable.',
    ),
  },
);
export type Secret = Infer<typeof secret>;

const ACCOUNT_NAME = 'kubernetes.io/service-account.name';

/** Secret: confidential data. Source: Kubernetes core/v1, apis/core/validation/secrets.go. */
export const secrets = defineKind(secret, {
  plural: 'secrets',
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  undelete: {
    wave: 'data',
    isRoutine: ({ type, metadata }) =>
      type === 'bootstrap.kubernetes.io/token' ||
      metadata.labels?.['kubernetes.io/legacy-token-invalid-since'] !== undefined,
  },
  fieldSelectors: { type: ({ type = '' }) => type },
  definition: {
    textFields: ['type'],
    summary: {
      fields: ['type'],
      keysOf: ['data'],
      annotations: [ACCOUNT_NAME],
      isWhole: ({ namespace }, text) => namespace === 'kube-system' && text('type') === 'bootstrap.kubernetes.io/token',
    },
  },
  defaults: (object) => {
    mergeStringData(object);
    object.type ||= 'Opaque';
  },
  validate,
  validateUpdate: (next, old) => [...validateChange(next, old), ...validate(next)],
  warnings: ({ type, data = {} }) =>
    type === 'kubernetes.io/tls' ? keyPairWarnings(data['tls.crt'] ?? '', data['tls.key'] ?? '') : [],
  columns: [
    nameColumn,
    column('Type', 'Type of the Secret.', ({ type = '' }) => type),
    column('Data', 'Number of data keys.', ({ data }) => sizeOf(data)),
    ageColumn,
  ],
});

/** Merges the write-only stringData into data. */
function mergeStringData(object: Secret): void {
  const { stringData } = object;
  if (stringData === undefined) return;
  const encoded = Object.entries(stringData).map(([key, text]) => [key, Buffer.from(text, 'utf8').toString('base64')]);
  object.data = { ...object.data, ...Object.fromEntries(encoded) };
  delete object.stringData;
}

function validate(object: Secret): readonly FieldError[] {
  const errors: FieldError[] = [];
  let sizeBytes = 0;
  for (const [key, value] of Object.entries(object.data ?? {})) {
    for (const text of configMapKey(key)) errors.push(fieldInvalid(`data[${key}]`, key, text));
    sizeBytes += base64Bytes(value);
  }
  if (sizeBytes > MAX_DATA_BYTES) errors.push(fieldTooLong('data', MAX_DATA_BYTES));
  errors.push(...(ownOf(RULES, object.type ?? '')?.(object.data ?? {}, object) ?? []));
  return errors;
}

function validateChange(next: Secret, old: Secret): readonly FieldError[] {
  const errors = [...immutable(next.type ?? '', old.type ?? '', 'type')];
  if (!old.immutable) return errors;
  if (!next.immutable) errors.push(fieldForbidden('immutable', FROZEN));
  if (!same(next.data ?? {}, old.data ?? {})) errors.push(fieldForbidden('data', FROZEN));
  return errors;
}

type Data = NonNullable<Secret['data']>;

/** The rules of each type. */
const RULES: Readonly<Record<string, (data: Data, object: Secret) => readonly FieldError[]>> = {
  'kubernetes.io/service-account-token': (_, { metadata }) =>
    metadata.annotations?.[ACCOUNT_NAME] ? [] : [fieldRequired(`metadata.annotations[${ACCOUNT_NAME}]`, '')],
  'kubernetes.io/dockercfg': (data) => jsonKey(data, '.dockercfg'),
  'kubernetes.io/dockerconfigjson': (data) => jsonKey(data, '.dockerconfigjson'),
  'kubernetes.io/basic-auth': (data) =>
    ['username', 'password'].some((key) => Object.hasOwn(data, key))
      ? []
      : [fieldRequired('data[username]', ''), fieldRequired('data[password]', '')],
  'kubernetes.io/ssh-auth': (data) => (data['ssh-privatekey'] ? [] : [fieldRequired('data[ssh-privatekey]', '')]),
  'kubernetes.io/tls': (data) =>
    ['tls.crt', 'tls.key'].filter((key) => !Object.hasOwn(data, key)).map((key) => fieldRequired(`data[${key}]`, '')),
};

function jsonKey(data: Data, key: string): readonly FieldError[] {
  const encoded = data[key];
  if (encoded === undefined) return [fieldRequired(`data[${key}]`, '')];
  const refuse = (why: string): readonly FieldError[] => [
    fieldInvalid(`data[${key}]`, '<secret contents redacted>', why),
  ];
  // Such a Secret is rejected for its size, without the work of parsing it.
  if (base64Bytes(encoded) > MAX_DATA_BYTES) return [];
  try {
    const { value } = parseJson(Buffer.from(encoded, 'base64').toString('utf8'));
    if (value === null || isObject(value)) return [];
    return refuse('json: cannot unmarshal into Go value of type map[string]interface {}');
  } catch (error) {
    if (error instanceof TextError) return refuse(error.message);
    throw error;
  }
}
