import type { CustomResourceDefinitionSpec, CustomResourceDefinitionVersion } from '../api/apiextensions/crd-schema.ts';
import { same } from '../api/meta/rules.ts';
import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired, fieldTooMany } from '../errors.ts';
import type { JsonObject } from '../scheme/json.ts';
import { dns1035Label } from '../scheme/names.ts';
import type { Steps } from '../scheme/steps.ts';
import { findField } from './field-path.ts';
import { MAX_SELECTABLE_FIELDS, MAX_VERSIONS } from './limits.ts';
import { isSet } from './schema-tree.ts';
import { NO_WAIVERS, schemaErrors, specHas, waiversOf } from './schema-validation.ts';

type Version = CustomResourceDefinitionVersion;
type Spec = CustomResourceDefinitionSpec;

/** The parts of a version, and the field of kube-apiserver's internal form that holds one that all versions share. */
const SHARED_PATHS = {
  schema: 'spec.validation',
  subresources: 'spec.subresources',
  additionalPrinterColumns: 'spec.additionalPrinterColumns',
  selectableFields: 'spec.selectableFields',
} as const;
type Part = keyof typeof SHARED_PATHS;
const PARTS = Object.keys(SHARED_PATHS) as readonly Part[];

/**
 * Validates spec.versions. A part that is equal in all versions is validated once, under its internal name, and its
 * errors are returned as `shared`. Source: apiextensions validateCustomResourceDefinitionSpec.
 */
export function* versionErrors(
  spec: Spec,
  old: Spec | undefined,
): Steps<Record<'own' | 'shared', readonly FieldError[]>> {
  const versions = spec.versions ?? [];
  if (versions.length > MAX_VERSIONS)
    return {
      own: [fieldInvalid('spec.versions', versions.length, `must have at most ${MAX_VERSIONS} items`)],
      shared: [],
    };
  const [first] = versions;
  const shared = PARTS.filter((part) => versions.every((version) => same(version[part], first?.[part])));
  const waivers = old === undefined ? NO_WAIVERS : yield* waiversOf(spec, old);
  /** `users`: the versions that have this part. */
  function* partErrors(
    part: Part,
    version: Version,
    path: string,
    users: readonly Version[],
  ): Steps<readonly FieldError[]> {
    yield;
    const before = old?.versions?.find(({ name }) => name === version.name);
    const isUnchanged = before !== undefined && same(before[part], version[part]);
    if (part === 'subresources') return scalePathErrors(version, path);
    if (part === 'additionalPrinterColumns') return columnErrors(version, path);
    if (part === 'selectableFields')
      return selectableErrors(version, path, {
        hasSchema: shared.includes('schema') === shared.includes(part),
        isUnchanged,
      });
    const schema = version.schema?.openAPIV3Schema;
    const hasStatus = users.some(({ subresources }) => subresources?.status !== undefined);
    return schema ? yield* schemaErrors(schema, `${path}.openAPIV3Schema`, { waivers, hasStatus, isUnchanged }) : [];
  }
  const own = [missingSchemaErrors(spec, old)];
  for (const [i, version] of versions.entries()) {
    const path = `spec.versions[${i}]`;
    own.push(nameErrors(version.name, `${path}.name`), deprecationErrors(version, `${path}.deprecationWarning`));
    for (const part of PARTS)
      if (!shared.includes(part)) own.push(yield* partErrors(part, version, `${path}.${part}`, [version]));
  }
  own.push(listErrors(versions));
  const ofShared: (readonly FieldError[])[] = [];
  if (first !== undefined)
    for (const part of shared) ofShared.push(yield* partErrors(part, first, SHARED_PATHS[part], versions));
  return { own: own.flat(), shared: ofShared.flat() };
}

const lacksSchema = ({ schema }: Version): boolean => schema?.openAPIV3Schema === undefined;

/** A CRD from apiextensions.k8s.io/v1beta1 may go without schemas as long as it preserves unknown fields. */
function missingSchemaErrors(spec: Spec, old: Spec | undefined): readonly FieldError[] {
  const isWaived = old?.versions?.some(lacksSchema) === true;
  const errors = (spec.versions ?? []).flatMap((version, i) => {
    if (!lacksSchema(version) || (isWaived && (spec.preserveUnknownFields || !version.served))) return [];
    const why = isWaived ? 'because otherwise all fields are pruned' : '';
    return [fieldRequired(`spec.versions[${i}].schema.openAPIV3Schema`, why)];
  });
  if (spec.preserveUnknownFields && specHas(spec, (schema) => isSet(schema, 'default')))
    errors.push(
      fieldInvalid('spec.preserveUnknownFields', true, 'must be false in order to use defaults in the schema'),
    );
  return errors;
}

function nameErrors(name: string, path: string): readonly FieldError[] {
  const problems = dns1035Label(name);
  return problems.length === 0 ? [] : [fieldInvalid(path, name, problems.join(','))];
}

function listErrors(versions: readonly Version[]): readonly FieldError[] {
  const problems: string[] = [];
  if (new Set(versions.map(({ name }) => name)).size < versions.length)
    problems.push('must contain unique version names');
  if (versions.filter(({ storage }) => storage).length !== 1)
    problems.push('must have exactly one version marked as storage version');
  const firstName = versions[0]?.name ?? '';
  return [
    ...problems.map((why) => fieldInvalid('spec.versions', versions.map(shown), why)),
    // The internal form repeats the first version's name in a field of its own.
    ...(firstName === '' ? [] : nameErrors(firstName, 'spec.version')),
  ];
}

/** Returns a version as kube-apiserver prints its internal form when all parts are shared. */
const shown = ({ name, served, storage, deprecated, deprecationWarning }: Version): JsonObject => ({
  Name: name,
  Served: served,
  Storage: storage,
  Deprecated: deprecated ?? false,
  DeprecationWarning: deprecationWarning ?? null,
  Schema: null,
  Subresources: null,
  AdditionalPrinterColumns: null,
  SelectableFields: null,
});

function deprecationErrors({ deprecated, deprecationWarning: warning }: Version, path: string): readonly FieldError[] {
  if (warning === undefined) return [];
  if (!deprecated) return [fieldInvalid(path, warning, 'can only be set for deprecated versions')];
  const problems: string[] = [];
  if (Buffer.byteLength(warning) > 256) problems.push('must be <= 256 characters long');
  if (warning === '') problems.push('must not be an empty string');
  const unprintable = warning.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u);
  if (unprintable >= 0) {
    const index = Buffer.byteLength(warning.slice(0, unprintable));
    problems.push(`must only contain printable UTF-8 characters; non-printable character found at index ${index}`);
  }
  return problems.map((why) => fieldInvalid(path, warning, why));
}

const NOT_A_PATH = 'must be a simple json path starting with .';

const SCALE_PATHS = [
  ['specReplicasPath', /^\.spec\./, '.spec'],
  ['statusReplicasPath', /^\.status\./, '.status'],
  ['labelSelectorPath', /^\.(spec|status)\./, 'either .spec or .status'],
] as const;

function scalePathErrors({ subresources: { scale } = {} }: Version, path: string): readonly FieldError[] {
  if (scale === undefined) return [];
  return SCALE_PATHS.flatMap(([name, form, place]) => {
    const value = scale[name] ?? '';
    const at = `${path}.scale.${name}`;
    if (value === '') return name === 'labelSelectorPath' ? [] : [fieldRequired(at, '')];
    if (!value.startsWith('.')) return [fieldInvalid(at, value, NOT_A_PATH)];
    return form.test(value) ? [] : [fieldInvalid(at, value, `should be a json path under ${place}`)];
  });
}

const COLUMN_TYPES = ['boolean', 'date', 'integer', 'number', 'string'];
const COLUMN_FORMATS = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password'];

/** Like kube-apiserver, checks only the first character of a column's path. */
function columnErrors({ additionalPrinterColumns = [] }: Version, path: string): readonly FieldError[] {
  return additionalPrinterColumns.flatMap(({ name, type, format = '', jsonPath }, i) => {
    const at = `${path}[${i}]`;
    const errors: FieldError[] = [];
    if (name === '') errors.push(fieldRequired(`${at}.name`, ''));
    if (type === '') errors.push(fieldRequired(`${at}.type`, `must be one of ${COLUMN_TYPES.join(',')}`));
    else if (!COLUMN_TYPES.includes(type))
      errors.push(fieldInvalid(`${at}.type`, type, `must be one of ${COLUMN_TYPES.join(',')}`));
    if (format !== '' && !COLUMN_FORMATS.includes(format))
      errors.push(fieldInvalid(`${at}.format`, format, `must be one of ${COLUMN_FORMATS.join(',')}`));
    if (jsonPath === '') errors.push(fieldRequired(`${at}.JSONPath`, ''));
    else if (!jsonPath.startsWith('.')) errors.push(fieldInvalid(`${at}.JSONPath`, jsonPath, NOT_A_PATH));
    return errors;
  });
}

/** `hasSchema`: the internal form has the schema beside the fields, either both shared or both in the version. */
function selectableErrors(
  { selectableFields = [], schema: { openAPIV3Schema: schema } = {} }: Version,
  path: string,
  { hasSchema, isUnchanged }: { readonly hasSchema: boolean; readonly isUnchanged: boolean },
): readonly FieldError[] {
  if (selectableFields.length === 0) return [];
  if (schema === undefined || !hasSchema) {
    const when =
      path === SHARED_PATHS.selectableFields
        ? 'validations.schema is included'
        : '`version.schema.openAPIV3Schema` is not included';
    return [fieldInvalid(path, '', `may only be set when ${when}`)];
  }
  const seen = new Set<string>();
  const errors = selectableFields.flatMap(({ jsonPath: text }, i) => {
    const at = `${path}[${i}].jsonPath`;
    if (text === '') return [fieldRequired(at, '')];
    const found = findField(schema, text, { allowsBrackets: false });
    if (found.problem !== undefined) return [fieldInvalid(at, text, `is an invalid path: ${found.problem}`)];
    const own: FieldError[] = [];
    if (/^metadata(?:$|[.[])/.test(found.path))
      own.push(fieldInvalid(at, text, 'must not point to fields in metadata'));
    if (!['string', 'boolean', 'integer'].includes(found.schema?.type ?? ''))
      own.push(fieldInvalid(at, text, NOT_SCALAR));
    if (seen.has(found.path)) own.push(fieldDuplicate(at, text));
    seen.add(found.path);
    return own;
  });
  if (seen.size > MAX_SELECTABLE_FIELDS && !isUnchanged)
    errors.push(fieldTooMany(path, seen.size, MAX_SELECTABLE_FIELDS));
  return errors;
}

const NOT_SCALAR =
  'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.';
