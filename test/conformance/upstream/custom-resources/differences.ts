import { isDeepStrictEqual } from 'node:util';
import type { JSONSchemaProps } from '../../../../apiserver/api/apiextensions/crd-schema.ts';
import { schemaOf } from '../../../../apiserver/crd/schema-of.ts';
import { at, isObject, type Json, type JsonObject } from '../../../../apiserver/scheme/json.ts';
import { duplicateErrors } from '../../../../apiserver/scheme/list-types.ts';
import { valueErrors } from '../../../../apiserver/scheme/validate.ts';
import type { Request } from './servers.ts';

/** The comparable parts of a response. */
export interface Outcome {
  readonly code: number;
  readonly warnings: readonly string[];
  readonly errors: readonly string[];
  readonly object?: JsonObject;
}

export interface Difference {
  readonly versions: readonly JsonObject[];
  /** The object as both servers last returned it. */
  readonly before: JsonObject | undefined;
  readonly request: Request;
  readonly real: Outcome;
  readonly own: Outcome;
}

const says = ({ errors }: Outcome, pattern: RegExp): boolean => errors.some((text) => pattern.test(text));
const onlyReal = ({ real, own }: Difference) => real.errors.filter((text) => !own.errors.includes(text));
const isApply = ({ request }: Difference): boolean => request.contentType === 'application/apply-patch+yaml';

const schemaIn = ({ versions }: Difference) =>
  schemaOf(at(versions[0], 'schema', 'openAPIV3Schema') as JSONSchemaProps);
const managersOf = (object: JsonObject | undefined) => at(object, 'metadata', 'managedFields');

const withoutManagers = (outcome: Outcome): Json =>
  JSON.parse(JSON.stringify(outcome, (name, value) => (name === 'managedFields' ? undefined : value)));

const withoutGeneration = (outcome: Outcome): Json =>
  JSON.parse(JSON.stringify(outcome).replace(/"generation":\d+/, '"generation":0'));

function someObject(value: Json | undefined, test: (object: JsonObject) => boolean): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return (isObject(value) && test(value)) || Object.values(value).some((inner) => someObject(inner, test));
}

/** contributing/differences.md lists these too. */
const KNOWN: Readonly<Record<string, (difference: Difference) => boolean>> = {
  'upstream cannot apply to some Scales': ({ real }) => says(real, /invalid group\/version: autoscaling/),
  'an update drops the managers of a removed version': (difference) =>
    (!isApply(difference) || difference.request.path.includes('/scale')) &&
    difference.versions.length === 1 &&
    JSON.stringify(difference.before ?? {}).includes('/v2 '),
  'an apply that empties a map or list leaves no invalid null': (difference) =>
    isApply(difference) && onlyReal(difference).some((text) => /must be of type (object|array): "null"/.test(text)),
  'a write that cannot change the status leaves its managers in other versions alone': ({ request, before }) =>
    !request.path.includes('/status') &&
    /"\/?status"/.test(JSON.stringify(request.body)) &&
    JSON.stringify(before ?? {}).includes(request.path.includes('/v1/') ? '/v2 status' : '/v1 status'),
  'an error prints a list or map as JSON': ({ real, own }) =>
    real.errors.length === own.errors.length && [real, own].every((one) => says(one, /accessor error: (\[|\{|map)/)),
  'a patch that does not fit its schema gets all its errors, not a random one': ({ real, own }) =>
    [real, own].every((one) => says(one, /failed to create typed patch object/)),
  'of equally costly rules, upstream names random ones': (difference) =>
    difference.own.code === 422 &&
    difference.real.errors.length === difference.own.errors.length &&
    onlyReal(difference).length > 0 &&
    onlyReal(difference).every((text) => text.includes('contributed to')),
  'a schema with an invalid type has other follow-up errors': ({ real, own }) =>
    [real, own].every((one) =>
      says(one, /type: FieldValue(NotSupported|Forbidden)|is not supported|mutual exclusive|items must be a schema/),
    ),
  'a stored value of a wrong type gets managers, and fails rules in other ways': (difference) =>
    valueErrors(difference.before ?? {}, schemaIn(difference)).some(({ message }) =>
      /must be of type (object|array|string|integer|number|boolean)/.test(message),
    ),
  'an item that loses all fields keeps its keys': ({ real, own }) =>
    says(real, /^failed to prune fields/) && own.code !== 500,
  'upstream panics': ({ real }) => real.code === 0,
  'upstream cannot convert stored duplicates for a manager in another version': ({ real, own }) =>
    says(real, /duplicate entries/) && !says(real, /typed patch/) && own.code !== 500,
  'upstream does not record an update of stored duplicates with a manager in another version': (difference) =>
    !isApply(difference) &&
    difference.versions.length > 1 &&
    duplicateErrors(difference.before ?? {}, schemaIn(difference)).length > 0 &&
    isDeepStrictEqual(managersOf(difference.real.object), managersOf(difference.before)) &&
    isDeepStrictEqual(withoutManagers(difference.real), withoutManagers(difference.own)),
  'an unchanged time or duration that rules cannot read passes them': (difference) =>
    difference.before !== undefined &&
    onlyReal(difference).length > 0 &&
    onlyReal(difference).every((text) => /: Invalid (date|duration)/.test(text)) &&
    difference.own.errors.every((text) => difference.real.errors.includes(text)),
  'an applied field that is pruned does not increase the generation': (difference) =>
    isApply(difference) &&
    JSON.stringify(difference.request.body).includes('"unknown"') &&
    isDeepStrictEqual(withoutGeneration(difference.real), withoutGeneration(difference.own)),
  'rules inside of a value without a type for CEL are ignored': ({ request, real }) =>
    says(real, /failed to convert to declType/) ||
    someObject(request.body, (node) => Boolean(node['type'] && node['x-kubernetes-int-or-string'])),
  'an error does not print the internal form of a schema': (difference) =>
    difference.own.code === 422 && onlyReal(difference).some((text) => text.includes('"JSONSchemas":')),
};

/** Returns the reason for a difference, if it is known. */
export const reasonFor = (difference: Difference): string | undefined =>
  Object.keys(KNOWN).find((reason) => KNOWN[reason]?.(difference));
