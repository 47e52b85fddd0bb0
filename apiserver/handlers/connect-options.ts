import { badRequest } from '../errors.ts';
import type { SubresourceKind } from '../registry/subresource.ts';
import { isArray, type Json, type KubeObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { flag } from './query.ts';

/**
 * Decodes query parameters into an options object such as PodExecOptions. Errors: ApiError 400. Source: apimachinery
 * runtime/conversion.go.
 */
export function optionsOf({ kind, version, schema }: SubresourceKind, query: URLSearchParams): KubeObject {
  const options: KubeObject = { kind, apiVersion: version };
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    const value = name in options ? undefined : fieldOf(query, name, field);
    if (value !== undefined) options[name] = value;
  }
  return options;
}

/** Encodes an options object, which admission may have changed, as query parameters. */
export function queryOf(options: KubeObject): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(options))
    for (const item of isArray(value) ? value : [value])
      if (item !== null && item !== undefined) query.append(name, String(item));
  return query;
}

/** Returns undefined for a value that Go omits when it encodes the options. */
function fieldOf(query: URLSearchParams, name: string, { type, items }: Schema): Json | undefined {
  if (type === 'boolean') return flag(query, name) || undefined;
  if (type === 'string') return query.get(name) || undefined;
  const values = query.getAll(name);
  if (items?.type === 'string') return values.length === 0 ? null : values;
  return values.length === 0 ? undefined : values.flatMap((value) => value.split(',')).map(portOf);
}

function portOf(text: string): number {
  const why = !/^\d+$/.test(text) ? 'invalid syntax' : Number(text) > 65_535 ? 'value out of range' : undefined;
  if (why === undefined) return Number(text);
  throw badRequest(`cannot convert to []int32: strconv.ParseUint: parsing ${JSON.stringify(text)}: ${why}`);
}
