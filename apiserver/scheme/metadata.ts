import { utf8Bytes } from '../../base/bytes.ts';
import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired, fieldTooLong } from '../errors.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { isAmong } from './lists.ts';
import type { ObjectMeta, OwnerReference } from './meta-v1.ts';
import { dns1123Label, labelValue, qualifiedName, subdomainName } from './names.ts';

/** The rules of metadata that differ between resources. */
export interface MetadataRules {
  readonly namespaced: boolean;
  /** The error for an owner reference has its index, as from Kubernetes 1.37. */
  readonly indexesOwners?: boolean;
  /** Default: DNS subdomain. */
  readonly validateName?: (name: string, prefix: boolean) => readonly string[];
}

/** Validates the metadata of a new object. Source: apimachinery api/validation ValidateObjectMeta. */
export function validateObjectMeta(metadata: ObjectMeta, rules: MetadataRules): readonly FieldError[] {
  const { validateName = subdomainName, namespaced } = rules;
  const { name = '', generateName: prefix = '', namespace = '', finalizers = [] } = metadata;
  const errors: FieldError[] = [];
  if (prefix !== '')
    for (const text of validateName(prefix, true)) errors.push(fieldInvalid('metadata.generateName', prefix, text));
  if (name === '') errors.push(fieldRequired('metadata.name', 'name or generateName is required'));
  else for (const text of validateName(name, false)) errors.push(fieldInvalid('metadata.name', name, text));
  errors.push(...validateNamespace(namespace, namespaced));
  errors.push(...validateCommon(metadata, rules), ...validateFinalizers(finalizers));
  return errors;
}

const SERVER_KEPT = [
  'name',
  'namespace',
  'uid',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
] as const satisfies readonly (keyof ObjectMeta)[];

/**
 * Validates the metadata of a changed object. The fields that only the server sets (uid, creationTimestamp,
 * deletionTimestamp) must already have been taken from the old object. Source: ValidateObjectMetaUpdate.
 */
export function validateObjectMetaUpdate(
  next: ObjectMeta,
  old: ObjectMeta,
  rules: Pick<MetadataRules, 'indexesOwners'> = {},
): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const field of SERVER_KEPT) {
    if ((next[field] ?? '') !== (old[field] ?? '')) {
      errors.push(fieldInvalid(`metadata.${field}`, next[field], 'field is immutable'));
    }
  }
  if (old.deletionTimestamp !== undefined) {
    const { finalizers: known = [] } = old;
    const added = (next.finalizers ?? []).filter((finalizer) => !isAmong(known, finalizer)).sort();
    if (added.length > 0) {
      const list = added.map((finalizer) => JSON.stringify(finalizer)).join(', ');
      errors.push(
        fieldForbidden(
          'metadata.finalizers',
          `no new finalizers can be added if the object is being deleted, found new finalizers []string{${list}}`,
        ),
      );
    }
  }
  errors.push(...validateCommon(next, rules));
  return errors;
}

type Texts = Readonly<Record<string, string>>;

/** Validates the keys and values of the labels of an object or a template. */
export function validateLabels(labels: Texts | undefined, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const [key, value] of Object.entries(labels ?? {})) {
    for (const text of qualifiedName(key)) errors.push(fieldInvalid(field, key, text));
    for (const text of labelValue(value)) errors.push(fieldInvalid(field, value, text));
  }
  return errors;
}

function validateNamespace(namespace: string, namespaced: boolean): readonly FieldError[] {
  const field = 'metadata.namespace';
  if (!namespaced) return namespace === '' ? [] : [fieldForbidden(field, 'not allowed on this type')];
  if (namespace === '') return [fieldRequired(field, '')];
  return dns1123Label(namespace).map((text) => fieldInvalid(field, namespace, text));
}

function validateCommon(metadata: ObjectMeta, rules: Pick<MetadataRules, 'indexesOwners'>): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { generation = 0, labels, annotations, ownerReferences = [] } = metadata;
  if (generation < 0) {
    errors.push(fieldInvalid('metadata.generation', generation, 'must be greater than or equal to 0'));
  }
  errors.push(...validateLabels(labels, 'metadata.labels'));
  errors.push(...validateAnnotations(annotations));
  return [...errors, ...validateOwners(ownerReferences, rules), ...validateManagers(metadata)];
}

const MAX_MANAGER_BYTES = 128;
const MAX_SUBRESOURCE_BYTES = 256;

/** Entries that cannot be decoded at all were replaced when the managers were recorded. */
const validateManagers = ({ managedFields = [] }: ObjectMeta): readonly FieldError[] =>
  managedFields.flatMap(({ manager = '', subresource = '' }, i) => [
    ...validateFieldManager(manager, `metadata.managedFields[${i}].manager`),
    ...(subresource.length > MAX_SUBRESOURCE_BYTES
      ? [fieldTooLong(`metadata.managedFields[${i}].subresource`, MAX_SUBRESOURCE_BYTES)]
      : []),
  ]);

/** Validates the name of a field manager. Source: apimachinery meta/v1 validation ValidateFieldManager. */
export function validateFieldManager(manager: string, field: string): readonly FieldError[] {
  if (manager.length <= MAX_MANAGER_BYTES && /^[ -~]*$/.test(manager)) return [];
  if (utf8Bytes(manager).length > MAX_MANAGER_BYTES) return [fieldTooLong(field, MAX_MANAGER_BYTES)];
  return [...manager.matchAll(/\p{C}|(?! )\p{Z}/gu)].map(({ 0: character, index }) => {
    const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
    const position = utf8Bytes(manager.slice(0, index)).length;
    return fieldInvalid(field, manager, `invalid character U+${code} (at position ${position})`);
  });
}

/** Validates the keys and the total size of the annotations of an object or a template. */
export function validateAnnotations(
  annotations: Texts | undefined,
  field = 'metadata.annotations',
): readonly FieldError[] {
  const errors: FieldError[] = [];
  let sizeBytes = 0;
  for (const [key, value] of Object.entries(annotations ?? {})) {
    for (const text of qualifiedName(key.toLowerCase())) errors.push(fieldInvalid(field, key, text));
    sizeBytes += utf8Bytes(key).length + utf8Bytes(value).length;
  }
  if (sizeBytes > SCHEME_LIMITS.maxAnnotationsBytes) {
    errors.push(fieldTooLong(field, SCHEME_LIMITS.maxAnnotationsBytes));
  }
  return errors;
}

const NOT_EMPTY = 'must not be empty';

function validateOwners(
  owners: readonly OwnerReference[],
  { indexesOwners }: Pick<MetadataRules, 'indexesOwners'>,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  let controller = '';
  for (const [i, owner] of owners.entries()) {
    const { apiVersion, kind, name } = owner;
    const field = indexesOwners ? `metadata.ownerReferences[${i}]` : 'metadata.ownerReferences';
    const empty = (part: string): FieldError =>
      indexesOwners ? fieldRequired(`${field}.${part}`, NOT_EMPTY) : fieldInvalid(`${field}.${part}`, '', NOT_EMPTY);
    if (apiVersion === '' && indexesOwners) errors.push(empty('apiVersion'));
    else if (!/^(?:[^/]*\/)?[^/]+$/.test(apiVersion)) {
      const why = indexesOwners ? 'must be <group>/<version> or <version>' : `version ${NOT_EMPTY}`;
      errors.push(fieldInvalid(`${field}.apiVersion`, apiVersion, why));
    }
    for (const part of ['kind', 'name', 'uid'] as const) if (owner[part] === '') errors.push(empty(part));
    if (apiVersion === 'v1' && kind === 'Event') {
      errors.push(fieldInvalid(field, owner, '/v1, Kind=Event is disallowed from being an owner'));
    }
    if (!owner.controller) continue;
    const named = `${kind}/${name}`;
    if (controller !== '') {
      const why = `Only one reference can have Controller set to true. Found "true" in references for ${controller} and ${named}`;
      errors.push(fieldInvalid('metadata.ownerReferences', owners, why));
    } else controller = named;
  }
  return errors;
}

function validateFinalizers(finalizers: readonly string[]): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const finalizer of finalizers) {
    for (const text of qualifiedName(finalizer)) errors.push(fieldInvalid('metadata.finalizers', finalizer, text));
  }
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    const why = 'finalizer orphan and foregroundDeletion cannot be both set';
    errors.push(fieldInvalid('metadata.finalizers', finalizers, why));
  }
  return errors;
}

/** The finalizers of Kubernetes itself. */
const STANDARD_FINALIZERS = ['kubernetes', 'orphan', 'foregroundDeletion'];

/** Finalizers have the domain of their owner, or are standard ones. */
export function validateFinalizerNames({ finalizers = [] }: ObjectMeta): readonly FieldError[] {
  const why = 'name is neither a standard finalizer name nor is it fully qualified';
  return finalizers.flatMap((finalizer, i) =>
    finalizer.includes('/') || STANDARD_FINALIZERS.includes(finalizer)
      ? []
      : [fieldInvalid(`metadata.finalizers[${i}]`, finalizer, why)],
  );
}

/** The metadata of a template for claims may have labels and annotations only. Source: ValidateTemplateObjectMeta. */
export function validateTemplateMetadata(metadata: ObjectMeta, field: string): readonly FieldError[] {
  const { labels, annotations, ...others } = metadata;
  const given = Object.entries(others).filter(([, value]) => value !== undefined && value !== null);
  return [
    ...validateAnnotations(annotations, `${field}.annotations`),
    ...validateLabels(labels, `${field}.labels`),
    // kube-apiserver lowers only the first letter of the Go name.
    ...given.map(([name]) => fieldForbidden(`${field}.${name === 'uid' ? 'uID' : name}`, 'cannot be set')),
  ];
}
