import type { CustomResourceDefinition, CustomResourceDefinitionVersion } from '../api/apiextensions/crd-schema.ts';
import { defineResource, type ResourceDefinition } from '../registry/definition.ts';
import { goText } from '../scheme/go-text.ts';
import type { KubeObject } from '../scheme/json.ts';
import { convertRemotely, type RemoteConverter } from '../scheme/remote-conversion.ts';
import type { Schema } from '../scheme/schema.ts';
import { compareVersions } from '../scheme/version-order.ts';
import { columnsOf } from './columns.ts';
import { isServed, isTrue } from './conditions.ts';
import { compileJsonPath } from './json-path.ts';
import { acceptedNames } from './names.ts';
import { strategyOf, subresourcesOf } from './object-strategy.ts';
import { publishedSchema } from './published-schema.ts';
import { rootSchemaOf } from './schema-of.ts';

/**
 * The versions of a CRD that are served: none before its names are accepted. A CRD that is being deleted takes no new
 * objects. `converter`: converts between the versions, when they differ in more than the apiVersion.
 * `kept`: schemas to reuse, by apiVersion.
 */
export function definitionsOf(
  crd: CustomResourceDefinition,
  converter?: RemoteConverter,
  kept?: ReadonlyMap<string, Schema>,
): readonly ResourceDefinition[] {
  if (!isServed(crd)) return [];
  const served = (crd.spec.versions ?? []).filter((version) => version.served);
  const schemas = schemasOf(crd, kept);
  // Put the storage version first: version-independent code uses the first one, and then needs no conversion.
  return served
    .sort((a, b) => Number(b.storage) - Number(a.storage))
    .map((version) => definitionOf(crd, version, schemas, converter));
}

/**
 * Returns the definition of the storage version, served or not. It is used to find a CRD's objects when the CRD is
 * deleted.
 */
export function storageDefinitionOf(crd: CustomResourceDefinition): ResourceDefinition | undefined {
  const version = storageVersionOf(crd);
  return version && definitionOf(crd, version, schemasOf(crd));
}

const storageVersionOf = ({ spec }: CustomResourceDefinition): CustomResourceDefinitionVersion | undefined =>
  spec.versions?.find(({ storage }) => storage);

function schemasOf(crd: CustomResourceDefinition, kept?: ReadonlyMap<string, Schema>): ReadonlyMap<string, Schema> {
  const { group, versions, preserveUnknownFields } = crd.spec;
  const { kind } = acceptedNames(crd);
  const schemaOf = ({ name, schema, served }: CustomResourceDefinitionVersion): Schema => ({
    name: `${group.split('.').reverse().join('.')}.${name}.${kind}`,
    ...rootSchemaOf(schema?.openAPIV3Schema),
    ...(preserveUnknownFields ? { keepsAllFields: true, preserveUnknownFields: true } : {}),
    // Stored objects may have fields that only the served versions declare.
    ...(served ? {} : { keepsAllFields: true }),
    published: (dialect) => publishedSchema(schema?.openAPIV3Schema, dialect, crd.spec),
    groupVersionKinds: [{ group, version: name, kind }],
  });
  return new Map(
    versions?.map((version) => {
      const apiVersion = `${group}/${version.name}`;
      return [apiVersion, kept?.get(apiVersion) ?? schemaOf(version)];
    }),
  );
}

function definitionOf(
  crd: CustomResourceDefinition,
  version: CustomResourceDefinitionVersion,
  versionSchemas: ReadonlyMap<string, Schema>,
  converter?: RemoteConverter,
): ResourceDefinition {
  const { group, scope } = crd.spec;
  const { plural } = crd.spec.names;
  const names = acceptedNames(crd);
  const singular = names.singular === '' ? names.kind.toLowerCase() : names.singular;
  const { name, additionalPrinterColumns = [] } = version;
  const warning = deprecation(crd, version, names.kind);
  return defineResource({
    group,
    version: name,
    kind: names.kind,
    listKind: names.listKind,
    plural,
    singular,
    shortNames: names.shortNames,
    categories: names.categories,
    scope: scope === 'Namespaced' ? 'Namespaced' : 'Cluster',
    verbs: isTrue(crd, 'Terminating')
      ? ['delete', 'deletecollection', 'get', 'list', 'watch']
      : ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch'],
    schema: versionSchemas.get(`${group}/${name}`) ?? {},
    storageVersion: storageVersionOf(crd)?.name ?? '',
    versionSchemas,
    convert: (object, toVersion) => {
      const apiVersion = `${group}/${toVersion}`;
      if (converter !== undefined && !isEmptyObject(object)) return convertRemotely(converter, object, apiVersion);
      object.apiVersion = apiVersion;
      return object;
    },
    ...(converter === undefined ? {} : { converter }),
    storagePath: `${group}/${plural}`,
    subresources: subresourcesOf(version),
    columns: columnsOf(additionalPrinterColumns),
    fieldSelectors: selectableFields(version),
    rejectsNamespaceSelector: scope !== 'Namespaced',
    strategy: strategyOf(version),
    builtIn: false,
    strategicMerge: false,
    ...(isTrue(crd, 'Terminating') ? { terminating: true } : {}),
    ...(warning === undefined ? {} : { deprecationWarning: warning }),
  });
}

/** Reports whether an object has only apiVersion and kind, and so needs no conversion. */
const isEmptyObject = (object: KubeObject): boolean =>
  Object.keys(object).every((field) => field === 'apiVersion' || field === 'kind');

/** Names the best version that is better than a deprecated one. Source: apiextensions-apiserver defaultDeprecationWarning. */
function deprecation(
  { spec: { group, versions } }: CustomResourceDefinition,
  { name, deprecated, deprecationWarning }: CustomResourceDefinitionVersion,
  kind: string,
): string | undefined {
  if (!deprecated) return undefined;
  if (deprecationWarning) return deprecationWarning;
  const [best] = (versions ?? [])
    .filter((version) => version.served && !version.deprecated && compareVersions(version.name, name) < 0)
    .sort((a, b) => compareVersions(a.name, b.name));
  return `${group}/${name} ${kind} is deprecated${best === undefined ? '' : `; use ${group}/${best.name} ${kind}`}`;
}

function selectableFields({
  selectableFields = [],
}: CustomResourceDefinitionVersion): ResourceDefinition['fieldSelectors'] {
  const entries = selectableFields.map(({ jsonPath }) => {
    const find = compileJsonPath(jsonPath);
    return [jsonPath.slice(1), (object: KubeObject) => goText(find?.(object)[0] ?? '')] as const;
  });
  return Object.fromEntries(entries);
}
