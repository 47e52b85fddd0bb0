import { writeJson } from './exact-json.ts';
import { isArray, isObject, type Json } from './json.ts';

/** JSON values as Go prints them in kube-apiserver's messages. */

/** Returns a value's type as Go's %T prints it. */
export function goTypeOf(value: Json): string {
  if (value === null) return '<nil>';
  if (isArray(value)) return '[]interface {}';
  if (isObject(value)) return 'map[string]interface {}';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'string') return 'string';
  return typeof value === 'bigint' || Number.isInteger(value) ? 'int64' : 'float64';
}

/** Formats a value as Go's %v does. */
export function goText(value: Json): string {
  if (isArray(value)) return `[${value.map(goText).join(' ')}]`;
  if (!isObject(value)) return typeof value === 'string' ? value : value === null ? '<nil>' : writeJson(value);
  const names = Object.keys(value).sort();
  return `map[${names.map((name) => `${name}:${goText(value[name] as Json)}`).join(' ')}]`;
}

/** Formats a value as Go's %#v does. */
export function goSyntax(value: Json): string {
  if (isArray(value)) return `[]interface {}{${value.map(goSyntax).join(', ')}}`;
  if (!isObject(value)) return value === null ? 'interface {}(nil)' : writeJson(value);
  const members = Object.keys(value)
    .sort()
    .map((name) => `${writeJson(name)}:${goSyntax(value[name] as Json)}`);
  return `map[string]interface {}{${members.join(', ')}}`;
}
