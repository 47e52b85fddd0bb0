import type {
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionSpec,
} from '../api/apiextensions/crd-schema.ts';
import { immutable } from '../api/meta/rules.ts';
import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../errors.ts';
import { dns1035Label, dns1123Subdomain } from '../scheme/names.ts';
import type { Steps } from '../scheme/steps.ts';
import { approvalErrors } from './approval.ts';
import { isTrue } from './conditions.ts';
import { conversionErrors } from './conversion-rules.ts';
import { versionErrors } from './version-rules.ts';

/**
 * Validates a new CRD, or an update of `old`. Fields, messages and order are kube-apiserver's. Source: apiextensions
 * apis/apiextensions/validation.
 */
export function* validateCrd(
  crd: CustomResourceDefinition,
  old?: CustomResourceDefinition,
): Steps<readonly FieldError[]> {
  const { spec } = crd;
  const versions = yield* versionErrors(spec, old?.spec);
  return [
    ...(old === undefined ? objectNameErrors(crd) : []),
    ...groupErrors(spec),
    ...scopeErrors(spec),
    ...versions.own,
    ...REQUIRED_NAMES.filter((name) => !spec.names[name]).map((name) => fieldRequired(`spec.names.${name}`, '')),
    ...nameErrors(spec.names, 'spec.names'),
    ...versions.shared,
    ...conversionErrors(crd, old),
    ...(old === undefined ? [] : immutableErrors(crd, old)),
    ...validateCrdStatus(crd),
    ...storedVersionErrors(crd),
    ...approvalErrors(crd, old),
    ...(spec.preserveUnknownFields && !old?.spec.preserveUnknownFields ? [CANNOT_PRESERVE] : []),
  ];
}

/** Validates the status of a CRD. */
export const validateCrdStatus = ({ status }: CustomResourceDefinition): readonly FieldError[] =>
  nameErrors(status.acceptedNames, 'status.acceptedNames');

const CANNOT_PRESERVE = fieldInvalid(
  'spec.preserveUnknownFields',
  true,
  'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead',
);

function objectNameErrors({ metadata, spec }: CustomResourceDefinition): readonly FieldError[] {
  return (['generateName', 'name'] as const)
    .filter((field) => metadata[field] && metadata[field] !== `${spec.names.plural}.${spec.group}`)
    .map((field) => fieldInvalid(`metadata.${field}`, metadata[field], 'must be spec.names.plural+"."+spec.group'));
}

function groupErrors({ group }: CustomResourceDefinitionSpec): readonly FieldError[] {
  if (group === '') return [fieldRequired('spec.group', '')];
  const problems = dns1123Subdomain(group);
  if (problems.length > 0) return [fieldInvalid('spec.group', group, problems.join(','))];
  return group.includes('.') ? [] : [fieldInvalid('spec.group', group, 'should be a domain with at least one dot')];
}

function scopeErrors({ scope }: CustomResourceDefinitionSpec): readonly FieldError[] {
  if (scope === '') return [fieldRequired('spec.scope', '')];
  const scopes = ['Cluster', 'Namespaced'];
  return scopes.includes(scope) ? [] : [fieldNotSupported('spec.scope', scope, scopes)];
}

const REQUIRED_NAMES = ['plural', 'singular', 'kind', 'listKind'] as const;

function nameErrors(names: CustomResourceDefinitionNames, path: string): readonly FieldError[] {
  const { plural, singular = '', kind, listKind = '', shortNames = [], categories = [] } = names;
  const label = (field: string, value: string, mixedCase = ''): readonly FieldError[] => {
    const problems = dns1035Label(mixedCase === '' ? value : value.toLowerCase());
    return problems.length === 0 ? [] : [fieldInvalid(`${path}.${field}`, value, mixedCase + problems.join(','))];
  };
  const mixed = 'may have mixed case, but should otherwise match: ';
  return [
    ...(plural === '' ? [] : label('plural', plural)),
    ...(singular === '' ? [] : label('singular', singular)),
    ...(kind === '' ? [] : label('kind', kind, mixed)),
    ...(listKind === '' ? [] : label('listKind', listKind, mixed)),
    ...shortNames.flatMap((name, i) => label(`shortNames[${i}]`, name)),
    ...(kind !== '' && kind === listKind
      ? [fieldInvalid(`${path}.listKind`, kind, 'kind and listKind may not be the same')]
      : []),
    ...categories.flatMap((category, i) => label(`categories[${i}]`, category)),
  ];
}

/** Group and plural, and so the name, never change; scope and kind do not change once the CRD is established. */
const immutableErrors = ({ spec }: CustomResourceDefinition, old: CustomResourceDefinition): readonly FieldError[] => [
  ...(isTrue(old, 'Established')
    ? [
        ...immutable(spec.scope, old.spec.scope, 'spec.scope'),
        ...immutable(spec.names.kind, old.spec.names.kind, 'spec.names.kind'),
      ]
    : []),
  ...immutable(spec.group, old.spec.group, 'spec.group'),
  ...immutable(spec.names.plural, old.spec.names.plural, 'spec.names.plural'),
];

function storedVersionErrors({ spec, status }: CustomResourceDefinition): readonly FieldError[] {
  const stored = status.storedVersions ?? [];
  const path = 'status.storedVersions';
  if (stored.length === 0) return [fieldInvalid(path, null, 'must have at least one stored version')];
  const unmatched = new Map(stored.map((version, i) => [version, i]));
  const errors: FieldError[] = [];
  for (const { name, storage } of spec.versions ?? [])
    if (!unmatched.delete(name) && storage)
      errors.push(fieldInvalid(path, stored, `must have the storage version ${name}`));
  for (const [name, i] of unmatched) {
    const why = `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`;
    errors.push(fieldInvalid(`${path}[${i}]`, name, why));
  }
  return errors;
}
