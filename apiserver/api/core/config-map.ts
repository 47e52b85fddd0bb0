import { type FieldError, fieldForbidden, fieldInvalid, fieldTooLong } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { configMapKey } from '../../scheme/names.ts';
import { bool, type Infer, kind, map, message } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { same } from '../meta/rules.ts';
import { base64Bytes, FROZEN, MAX_DATA_BYTES, sizeOf, textBytes } from './data-size.ts';

export const configMap = kind(
  'io.k8s.api.core.v1.ConfigMap',
  { group: '', version: 'v1', kind: 'ConfigMap' },
  'ConfigMap holds non-confidential configuration data for Pods and other clients, up to 1 MiB in total.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    immutable: bool(4, 'Whether the data is protected from updates. Once true, only the metadata can change.', {
      optional: true,
    }),
    data: map(
      2,
      'string',
      'UTF-8 values by key. Keys consist of letters, digits, `-`, `_` and `.`, and must not also ' +
        'appear in `binaryData`.',
    ),
    binaryData: map(
      3,
      'bytes',
      'Base64-encoded binary values by key. Keys follow the rules of `data` and must not also appear there.',
    ),
  },
);
export type ConfigMap = Infer<typeof configMap>;

/** ConfigMap: configuration data. Source: Kubernetes core/v1. */
export const configMaps = defineKind(configMap, {
  plural: 'configmaps',
  shortNames: ['cm'],
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  undelete: { wave: 'data', isRoutine: ({ metadata }) => metadata.name === 'kube-root-ca.crt' },
  definition: { summary: { keysOf: ['data', 'binaryData'], isWhole: isReadByControllers } },
  validate,
  validateUpdate: (next, old) => [...validateFrozen(next, old), ...validate(next)],
  columns: [
    nameColumn,
    column('Data', 'Number of data keys.', ({ data, binaryData }) => sizeOf(data) + sizeOf(binaryData)),
    ageColumn,
  ],
});

function isReadByControllers({ namespace, name }: { readonly namespace: string; readonly name: string }): boolean {
  if (name === 'kube-root-ca.crt') return true;
  return (
    (namespace === 'kube-public' && name === 'cluster-info') ||
    (namespace === 'kube-system' && name.startsWith('keelson-addon-'))
  );
}

function validate({ data = {}, binaryData = {} }: ConfigMap): readonly FieldError[] {
  const errors: FieldError[] = [];
  let sizeBytes = 0;
  for (const [key, value] of Object.entries(data)) {
    for (const text of configMapKey(key)) errors.push(fieldInvalid(`data[${key}]`, key, text));
    if (Object.hasOwn(binaryData, key)) {
      errors.push(fieldInvalid(`data[${key}]`, key, 'duplicate of key present in binaryData'));
    }
    sizeBytes += textBytes(value);
  }
  for (const [key, value] of Object.entries(binaryData)) {
    for (const text of configMapKey(key)) errors.push(fieldInvalid(`binaryData[${key}]`, key, text));
    sizeBytes += base64Bytes(value);
  }
  // The error applies to the whole object, for which kube-apiserver reports an empty path.
  if (sizeBytes > MAX_DATA_BYTES) errors.push(fieldTooLong('[]', MAX_DATA_BYTES));
  return errors;
}

function validateFrozen(next: ConfigMap, old: ConfigMap): readonly FieldError[] {
  if (!old.immutable) return [];
  return [
    ...(next.immutable ? [] : [fieldForbidden('immutable', FROZEN)]),
    ...(same(next.data ?? {}, old.data ?? {}) ? [] : [fieldForbidden('data', FROZEN)]),
    ...(same(next.binaryData ?? {}, old.binaryData ?? {}) ? [] : [fieldForbidden('binaryData', FROZEN)]),
  ];
}
