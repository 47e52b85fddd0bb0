import type { CustomResourceColumnDefinition } from '../api/apiextensions/crd-schema.ts';
import { nameColumn } from '../api/columns.ts';
import type { Column } from '../registry/column.ts';
import { goText } from '../scheme/go-text.ts';
import type { Json } from '../scheme/json.ts';
import { compileJsonPath } from './json-path.ts';

/**
 * Returns the columns of a version with these additionalPrinterColumns. As on kube-apiserver, the table ends before the
 * first column whose path cannot be parsed. Source: apiextensions tableconvertor.
 */
export function columnsOf(declared: readonly CustomResourceColumnDefinition[]): readonly Column[] {
  const columns: Column[] = [nameColumn];
  for (const { name, type, format, description, priority = 0, jsonPath } of declared.length > 0 ? declared : [AGE]) {
    const find = compileJsonPath(jsonPath);
    if (find === undefined) break;
    // Validation allows only the types that columns have.
    const columnType = type as Column['type'];
    columns.push({
      name,
      type: columnType,
      ...(format ? { format } : {}),
      description: description || `Custom resource definition column (in JSONPath format): ${jsonPath}`,
      priority,
      of: (object) => cell(find(object)[0], columnType),
    });
  }
  return columns;
}

const AGE: CustomResourceColumnDefinition = {
  name: 'Age',
  type: 'date',
  description: 'Time elapsed since the object was created.',
  jsonPath: '.metadata.creationTimestamp',
};

/** Returns a value as a cell of its column's type; null when it does not fit. */
function cell(value: Json | undefined, type: Column['type']): Json {
  if (value === undefined) return null;
  switch (type) {
    case 'string':
      return value === null ? '<no value>' : goText(value);
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : typeof value === 'bigint' ? value : null;
    case 'number':
      return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    case 'date':
      return typeof value === 'string' ? timestamp(value) : null;
  }
}

/** The printer shows an empty string as `<unknown>`, and anything else that it cannot parse as `<invalid>`. */
function timestamp(text: string): string {
  if (text === '' || text === 'null' || text === '0001-01-01T00:00:00Z') return '';
  return /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/.test(text) ? text : '<invalid>';
}
