import { badRequest } from '../errors.ts';
import { Age, ageOf } from '../printers/duration.ts';
import type { Cell, Column } from '../registry/column.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isObject, type JsonObject, type KubeObject } from '../scheme/json.ts';
import { countWork, limitWork, WorkExceeded } from '../scheme/work.ts';

export type IncludeObject = 'None' | 'Metadata' | 'Object';
export type MetaVersion = 'v1' | 'v1beta1';

/** The JSON of a Table row up to the value of `object`. It does not depend on the time, so it can be cached. */
export interface RowTemplate {
  readonly pieces: readonly (string | Age)[];
  /** An estimate of its memory. */
  readonly sizeBytes: number;
}

/** Parses the `includeObject` parameter of table requests. Errors: ApiError 400. */
export function includeObjectOf(query: URLSearchParams): IncludeObject {
  const text = query.get('includeObject') ?? '';
  if (text === '') return 'Metadata';
  if (text === 'None' || text === 'Metadata' || text === 'Object') return text;
  const reason = `Invalid value: ${JSON.stringify(text)}: must be 'Metadata', 'Object', 'None', or empty`;
  throw badRequest(`Unable to convert to Table as requested: includeObject: ${reason}`);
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

/** The memory of a piece of a template, apart from its characters. */
const PIECE_BYTES = 48;

/** Computes the cells and conditions of an object's row. */
export function rowTemplate(definition: ResourceDefinition, object: KubeObject): RowTemplate {
  const pieces: (string | Age)[] = [];
  const texts = ['{"cells":['];
  for (const [index, cell] of cellsOf(definition.columns, object).entries()) {
    if (index > 0) texts.push(',');
    if (cell instanceof Age) pieces.push(texts.splice(0).join(''), cell);
    else texts.push(cell);
  }
  const conditions = definition.rowConditions?.(object) ?? [];
  texts.push(']', conditions.length === 0 ? '' : `,"conditions":${writeJson(conditions)}`, ',"object":');
  pieces.push(texts.join(''));
  const sizeBytes = pieces.reduce((sum, one) => sum + PIECE_BYTES + (one instanceof Age ? 0 : 2 * one.length), 0);
  return { pieces, sizeBytes };
}

/** Returns the text of a template with its ages as of `nowMs`. */
export function printRow({ pieces }: RowTemplate, nowMs: number): string {
  let text = '';
  for (const piece of pieces) text += typeof piece === 'string' ? piece : JSON.stringify(piece.at(nowMs));
  return text;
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

/** Returns the ages and the JSON of the other cells. A CRD may have any number of columns, so the last may stay empty. */
function cellsOf(columns: readonly Column[], object: KubeObject): readonly (string | Age)[] {
  const cells: (string | Age)[] = [];
  try {
    limitWork(() => {
      for (const column of columns) {
        const cell = cellOf(column, object);
        const shown = cell instanceof Age ? cell : writeJson(cell ?? null);
        if (typeof shown === 'string') countWork(2 * shown.length);
        cells.push(shown);
      }
    });
  } catch (error) {
    if (!(error instanceof WorkExceeded)) throw error;
    while (cells.length < columns.length) cells.push('null');
  }
  return cells;
}

/** Dates are shown as ages, unless the column specifies otherwise. */
function cellOf(column: Column, object: KubeObject): Cell {
  const value = column.of(object);
  const isAge = column.type === 'date' && column.isMoment !== true && typeof value === 'string';
  return isAge ? ageOf(value) : value;
}
