import { badRequest } from '../errors.ts';
import { ageOf } from '../printers/duration.ts';
import type { Column } from '../registry/column.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { isObject, type Json, type JsonObject, type KubeObject } from '../scheme/json.ts';

export type IncludeObject = 'None' | 'Metadata' | 'Object';
export type MetaVersion = 'v1' | 'v1beta1';

export interface RowOptions {
  readonly includeObject: IncludeObject;
  readonly metaVersion: MetaVersion;
  readonly nowMs: number;
}

/** Parses the `includeObject` parameter of table requests. Errors: ApiError 400. */
export function includeObjectOf(query: URLSearchParams): IncludeObject {
  const text = query.get('includeObject') ?? '';
  if (text === '') return 'Metadata';
  if (text === 'None' || text === 'Metadata' || text === 'Object') return text;
  throw badRequest(`unrecognized includeObject value: ${JSON.stringify(text)}`);
}

/** Returns the columnDefinitions of a Table. Source: Kubernetes meta/v1 TableColumnDefinition. */
export function tableHead(definition: ResourceDefinition): readonly JsonObject[] {
  return definition.columns
    .filter(({ isUnnamed }) => isUnnamed !== true)
    .map(({ name, type, format, description, priority }) => ({
      name,
      type,
      format: format ?? '',
      description,
      priority,
    }));
}

/** Returns one row of a Table. */
export function tableRow(definition: ResourceDefinition, object: KubeObject, options: RowOptions): JsonObject {
  const cells = definition.columns.map((column) => cellOf(column, object, options.nowMs));
  const conditions = definition.rowConditions?.(object) ?? [];
  const row: JsonObject = { cells, ...(conditions.length === 0 ? {} : { conditions: [...conditions] }) };
  if (options.includeObject === 'None') return { ...row, object: null };
  if (options.includeObject === 'Object') return { ...row, object };
  const apiVersion = `meta.k8s.io/${options.metaVersion}`;
  return {
    ...row,
    object: { kind: 'PartialObjectMetadata', apiVersion, metadata: partialMetadata(definition, object) },
  };
}

/** Returns the metadata of an object as a PartialObjectMetadata has it. */
export function partialMetadata(
  { internalAnnotations = [] }: ResourceDefinition,
  { metadata = {} }: KubeObject,
): JsonObject {
  const { annotations, ...others } = metadata;
  if (!isObject(annotations) || !internalAnnotations.some((name) => name in annotations)) return metadata;
  const left = Object.entries(annotations).filter(([name]) => !internalAnnotations.includes(name));
  return left.length === 0 ? others : { ...others, annotations: Object.fromEntries(left) };
}

/** Dates are shown as ages, unless the column specifies otherwise. */
function cellOf(column: Column, object: KubeObject, nowMs: number): Json {
  const value = column.of(object, nowMs);
  const isAge = column.type === 'date' && column.isMoment !== true && typeof value === 'string';
  return isAge ? ageOf(value, nowMs) : value;
}
