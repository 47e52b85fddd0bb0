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
  'Confidential data. All keys and values together are less than 1 MiB.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    immutable: bool(5, 'When true, nothing but metadata can be changed any more.', { optional: true }),
    data: map(2, 'bytes', 'Bytes by key, in base64.'),
    stringData: map(4, 'string', 'Texts by key, merged into data on writes; never read.'),
    type: text(3, 'What the secret is for; decides which keys it must have.'),
  },
);
export type Secret = Infer<typeof secret>;

const ACCOUNT_NAME = 'kubernetes.io/service-account.name';

/** Secret: confidential data. Source: Kubernetes core/v1, apis/core/validation/secrets.go. */
export const secrets = defineKind(secret, {
  plural: 'secrets',
  scope: 'Namespaced',
  fieldSelectors: { type: ({ type = '' }) => type },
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
    column('Type', 'What the secret is for.', ({ type = '' }) => type),
    column('Data', 'How many keys there are.', ({ data }) => sizeOf(data)),
    ageColumn,
  ],
});

/** stringData is for writing only: it goes into data. */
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
  try {
    const { value } = parseJson(Buffer.from(encoded, 'base64').toString('utf8'));
    if (value === null || isObject(value)) return [];
    return refuse('json: cannot unmarshal into Go value of type map[string]interface {}');
  } catch (error) {
    if (error instanceof TextError) return refuse(error.message);
    throw error;
  }
}
