import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { hasProperties, propertyOf } from './schema-tree.ts';

/** A field that a path names, or why the path is invalid. */
export type FoundField =
  | {
      /** The path in the notation of field errors, such as `spec.labels[a]`. */
      readonly path: string;
      readonly schema: JSONSchemaProps | undefined;
      readonly problem?: undefined;
    }
  | { readonly problem: string; readonly path?: undefined };

/** A quoted name, a delimiter, or the text up to the next delimiter. */
const TOKEN = /'.*?(?<!\\)'|'.*|[.[\]]|[^.[\]]+/gs;

/**
 * Finds `.spec.replicas` in a schema, and `.spec['a.b']` if brackets are allowed. Source: apiextensions ValidFieldPath.
 */
export function findField(
  root: JSONSchemaProps,
  text: string,
  { allowsBrackets }: { readonly allowsBrackets: boolean },
): FoundField {
  const tokens = (text.match(TOKEN) ?? []).reverse();
  const cutOff = { problem: 'unexpected end of JSON path' };
  let schema: JSONSchemaProps | undefined = root;
  let path = '';
  for (let opening = tokens.pop(); opening !== undefined; opening = tokens.pop()) {
    if (opening !== '.' && opening !== '[') return { problem: `expected [ or . but got: ${opening}` };
    if (opening === '[' && !allowsBrackets) return { problem: 'array notation is not allowed' };
    const token = tokens.pop();
    if (token === undefined) return cutOff;
    const name = opening === '.' ? token : unquoted(token);
    if (name === undefined) return { problem: `expected single quoted string but got ${token}` };
    const values: JSONSchemaProps['additionalProperties'] = schema?.additionalProperties;
    if (schema !== undefined && hasProperties(schema)) {
      schema = propertyOf(schema, name);
      if (schema === undefined) return NO_SUCH_FIELD;
      path += path === '' ? name : `.${name}`;
    } else if (values !== undefined) {
      schema = typeof values === 'object' ? values : undefined;
      path += `[${name}]`;
    } else return NO_SUCH_FIELD;
    const closing = opening === '[' ? tokens.pop() : ']';
    if (closing !== ']') return closing === undefined ? cutOff : { problem: `expected ] but got ${closing}` };
  }
  return { path, schema };
}

const NO_SUCH_FIELD = { problem: 'does not refer to a valid field' };

const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

function unquoted(token: string): string | undefined {
  if (!/^'(?:[^\\]|\\[abfnrtv'\\])*'$/.test(token)) return undefined;
  return token.slice(1, -1).replace(/\\(.)/g, (_, escaped: string) => ESCAPES[escaped] ?? escaped);
}
