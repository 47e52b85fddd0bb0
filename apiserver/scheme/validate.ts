import { type FieldError, fieldInvalid } from '../errors.ts';
import { sortedJson } from './exact-json.ts';
import { formatOf } from './formats.ts';
import { isArray, isObject, type Json, type JsonObject, ownOf } from './json.ts';
import { memberPath } from './json-source.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { keysOf } from './list-types.ts';
import { type Schema, shapeOf } from './schema.ts';
import {
  enumError,
  equalJson,
  formatError,
  listErrors,
  NO_FIELD,
  numberErrors,
  objectErrors,
  textError,
  typeError,
  type Wording,
} from './value-rules.ts';
import { countWork } from './work.ts';

/**
 * Validates a value against a structural schema, with kube-apiserver's texts. At most SCHEME_LIMITS.maxReportedFaults.
 * Built-in shapes inside of the schema (metadata) are validated elsewhere, and so are list types (`list-types.ts`).
 *
 * With `old`, the value before an update, the errors of a part that did not change are dropped, so that an object from
 * before its schema got stricter can still be changed elsewhere (validation ratcheting). Source: kube-openapi
 * pkg/validation/validate, apiextensions apiserver/validation/ratcheting.go.
 */
export function valueErrors(
  value: Json,
  schema: Schema,
  old?: Json,
  wording: Wording = 'invalid',
): readonly FieldError[] {
  const findings = new Findings(wording);
  // A whole resource never counts as unchanged.
  (schema.groupVersionKinds === undefined ? check : validatePlace)({ value, schema, path: '', old }, findings);
  return findings.errors.slice(0, SCHEME_LIMITS.maxReportedFaults);
}

/** A value and its location. `old`: its previous value, or undefined if that cannot be determined. */
interface Place {
  readonly value: Json;
  readonly schema: Schema;
  readonly path: string;
  readonly old: Json | undefined;
}

/**
 * Errors, each once, and how many checks passed: of several alternatives that all fail, the one with most passed checks
 * is reported.
 */
class Findings {
  errors: FieldError[] = [];
  passed = 0;
  readonly wording: Wording;

  constructor(wording: Wording) {
    this.wording = wording;
  }

  add(error: FieldError | undefined): void {
    if (error === undefined || this.isFull) return;
    countWork(this.errors.length);
    if (!this.errors.some((one) => one.field === error.field && one.message === error.message)) this.errors.push(error);
  }

  merge(other: Findings): void {
    for (const error of other.errors) this.add(error);
    this.passed += other.passed;
  }

  get isFull(): boolean {
    return this.errors.length > SCHEME_LIMITS.maxReportedFaults;
  }
}

function check(place: Place, findings: Findings): void {
  const before = findings.errors.length;
  validatePlace(place, findings);
  if (findings.errors.length > before && place.old !== undefined && isUnchanged(place)) findings.errors.length = before;
}

function validatePlace(place: Place, findings: Findings): void {
  const { value, path } = place;
  if (place.schema.proto !== undefined) return;
  countWork(10);
  const schema = shapeOf(place.schema);
  const mistyped = typeError(value, schema, path);
  findings.add(mistyped);
  if (mistyped === undefined) findings.passed++;
  if (value !== null) {
    findings.passed += 4;
    checkComposed(place, schema, findings);
    if (typeof value === 'string') checkText(value, schema, path, findings);
    else if (typeof value === 'number' || typeof value === 'bigint') {
      findings.passed += 2;
      for (const error of numberErrors(value, schema, path)) findings.add(error);
    } else if (isArray(value)) checkItems(value, schema, place, findings);
  }
  findings.add(enumError(value, schema.enum, path));
  if (isObject(value)) checkProperties(value, schema, place, findings);
}

function checkText(value: string, schema: Schema, path: string, findings: Findings): void {
  findings.passed++;
  findings.add(textError(value, schema, path, findings.wording));
  const format = formatOf(schema);
  if (format === '') return;
  findings.passed++;
  countWork(format === 'byte' || format === 'password' ? value.length >> 3 : 10 + 2 * value.length);
  findings.add(formatError(value, format, path));
}

function checkItems(value: readonly Json[], schema: Schema, { path, old }: Place, findings: Findings): void {
  findings.passed += 2;
  const { items } = schema;
  if (items !== undefined) {
    const oldItem = oldItems(schema, old);
    for (const [i, item] of value.entries()) {
      if (findings.isFull) return;
      check({ value: item, schema: items, path: `${path}[${i}]`, old: oldItem(item) }, findings);
    }
  }
  for (const error of listErrors(value, schema, path, findings.wording)) findings.add(error);
}

function checkProperties(value: JsonObject, schema: Schema, { path, old }: Place, findings: Findings): void {
  findings.passed++;
  const names = Object.keys(value);
  countWork(8 * names.length + (schema.required?.length ?? 0));
  for (const name of names) {
    if (findings.isFull) return;
    const property = propertyOf(schema, name);
    if (property === undefined) continue;
    // Restrictions of apiVersion and kind always apply.
    const isRatcheted = path !== '' || (name !== 'apiVersion' && name !== 'kind');
    const before = isRatcheted && isObject(old) && Object.hasOwn(old, name) ? old[name] : undefined;
    const at = memberPath(path, path === '' && property === schema.additionalProperties ? `.${name}` : name);
    check({ value: value[name] ?? null, schema: property, path: at, old: before }, findings);
  }
  for (const error of objectErrors(value, schema, path, findings.wording)) findings.add(error);
}

function propertyOf({ properties, additionalProperties }: Schema, name: string): Schema | undefined {
  if (properties !== undefined && Object.hasOwn(properties, name)) return properties[name];
  return typeof additionalProperties === 'object' ? additionalProperties : undefined;
}

function checkComposed(place: Place, schema: Schema, findings: Findings): void {
  const { allOf, anyOf, oneOf, not } = schema;
  const report = (text: string): void =>
    findings.add(fieldInvalid(NO_FIELD, '', `${JSON.stringify(place.path)} ${text}`));
  const outcome = (one: Schema): Findings => {
    const found = new Findings(findings.wording);
    validatePlace({ ...place, schema: one }, found);
    return found;
  };
  const isValid = (found: Findings): boolean => found.errors.length === 0;
  if (anyOf !== undefined && anyOf.length > 0) {
    const outcomes = anyOf.map(outcome);
    const first = outcomes.find(isValid);
    if (first === undefined) report('must validate at least one schema (anyOf)');
    findings.merge(first ?? nearest(outcomes));
  }
  if (oneOf !== undefined && oneOf.length > 0) {
    const outcomes = oneOf.map(outcome);
    const valid = outcomes.filter(isValid);
    if (valid.length === 0) report('must validate one and only one schema (oneOf). Found none valid');
    else if (valid.length > 1)
      report(`must validate one and only one schema (oneOf). Found ${valid.length} valid alternatives`);
    if (valid.length < 2) findings.merge(valid[0] ?? nearest(outcomes));
  }
  if (allOf !== undefined && allOf.length > 0) {
    const outcomes = allOf.map(outcome);
    for (const found of outcomes) findings.merge(found);
    const valid = outcomes.filter(isValid).length;
    if (valid < allOf.length) report(`must validate all the schemas (allOf)${valid === 0 ? '. None validated' : ''}`);
  }
  if (not !== undefined && isValid(outcome(not))) report('must not validate the schema (not)');
}

/** The alternative with the most passed checks, when all have failed; of equal ones the first. */
const nearest = (outcomes: readonly Findings[]): Findings =>
  outcomes.reduce((best, one) => (one.passed > best.passed ? one : best));

/** Returns a function that finds the old version of an item. Only the items of a map list have one. */
export function oldItems(schema: Schema, old: Json | undefined): (item: Json) => Json | undefined {
  if (schema.listType !== 'map' || !isArray(old)) return () => undefined;
  const keyOf = (item: Json): string => sortedJson(keysOf(item, schema));
  // If several items have the same key, the first one is used.
  const byKey = new Map(old.map((item) => [keyOf(item), item] as const).reverse());
  const hasKeys = (item: Json) =>
    isObject(item) && schema.listMapKeys?.every((key) => typeof (ownOf(item, key) ?? null) !== 'object');
  return (item) => (hasKeys(item) ? byKey.get(keyOf(item)) : undefined);
}

/** Reports whether a value equals its old one. The order of a map list does not count; an undeclared field does. */
export function isUnchanged({ value, schema: lazy, old }: Pick<Place, 'value' | 'schema' | 'old'>): boolean {
  countWork(10);
  const schema = shapeOf(lazy);
  if (isArray(value) && isArray(old) && schema.listType === 'map' && schema.items !== undefined) {
    const { items } = schema;
    const oldItem = oldItems(schema, old);
    return (
      value.length === old.length &&
      value.every((item) => isUnchanged({ value: item, schema: items, old: oldItem(item) }))
    );
  }
  if (isObject(value) && isObject(old)) {
    const names = Object.keys(value);
    return (
      names.length === Object.keys(old).length &&
      names.every((name) => {
        const property = propertyOf(schema, name);
        return (
          property !== undefined && isUnchanged({ value: value[name] ?? null, schema: property, old: ownOf(old, name) })
        );
      })
    );
  }
  return equalJson(value, old);
}
