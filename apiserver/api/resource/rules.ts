import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  fieldTooMany,
  ratcheted,
} from '../../errors.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import { isObject } from '../../scheme/json.ts';
import { isAmong, repeats } from '../../scheme/lists.ts';
import { dns1123Label, dns1123Subdomain, labelValue, qualifiedName } from '../../scheme/names.ts';
import { serves } from '../gates/serving.ts';
import { validateDeviceExpression } from './device-expressions.ts';
import {
  type DeviceSelector,
  type DeviceToleration,
  NODE_OPERATIONS,
  type OpaqueDeviceConfiguration,
} from './device-selectors.ts';

/** Rules that the kinds of dynamic resource allocation share. Source: Kubernetes pkg/apis/resource/validation. */

export const RESOURCE_LIMITS = {
  requests: 32,
  constraints: 32,
  configs: 32,
  selectors: 32,
  alternatives: 8,
  capacities: 32,
  /** Bytes of a CEL expression, and of the parameters of a driver. */
  expressionBytes: 10 * 1024,
  parameterBytes: 10 * 1024,
  driverNameBytes: 63,
  poolNameBytes: 253,
  identifierBytes: 32,
} as const;

type Validator<T> = (item: T, field: string) => readonly FieldError[];

/**
 * Validates the items of a list of limited length; the items of a longer list are not checked. `keyOf`: the key that
 * must be unique.
 */
export function validateList<T>(
  items: readonly T[] | undefined | null,
  most: number,
  field: string,
  validator: Validator<T>,
  keyOf?: (item: T) => string,
): readonly FieldError[] {
  const all = items ?? [];
  if (most >= 0 && all.length > most) return [fieldTooMany(field, all.length, most)];
  const errors = all.flatMap((item, i) => validator(item, `${field}[${i}]`));
  if (keyOf === undefined) return errors;
  const seen = new Set<string>();
  for (const [i, item] of all.entries()) {
    const key = keyOf(item);
    if (seen.has(key)) errors.push(fieldDuplicate(`${field}[${i}]${keyFieldOf(item, key)}`, key));
    seen.add(key);
  }
  return errors;
}

export const validateLabelText = (name: string, field: string): readonly FieldError[] =>
  dns1123Label(name).map((text) => fieldInvalid(field, name, text));

/** A name that may have a prefix, as keys of labels have. */
export const validateQualified = (name: string, field: string): readonly FieldError[] =>
  qualifiedName(name).map((text) => fieldInvalid(field, name, text));

/** Kubernetes 1.34 reports a duplicate at the field that holds the key. */
function keyFieldOf(item: unknown, key: string): string {
  const name = ['name', 'counterSet'].find((one) => Object(item)[one] === key);
  return name !== undefined && serves({ until: '1.34' }) ? `.${name}` : '';
}

export function validateDriverName(name: string, field: string): readonly FieldError[] {
  const missing = name === '' ? [fieldRequired(field, '')] : [];
  if (name === '' && serves({ since: '1.35' })) return missing;
  const { driverNameBytes: most } = RESOURCE_LIMITS;
  return [
    ...missing,
    ...(name.length > most ? [fieldTooLong(field, most)] : []),
    ...dns1123Subdomain(name.toLowerCase()).map((text) => fieldInvalid(field, name, text)),
  ];
}

export function validatePoolName(name: string, field: string): readonly FieldError[] {
  if (name === '') return [fieldRequired(field, '')];
  const { poolNameBytes: most } = RESOURCE_LIMITS;
  return [
    ...(name.length > most ? [fieldTooLong(field, most)] : []),
    ...name.split('/').flatMap((part) => dns1123Subdomain(part).map((text) => fieldInvalid(field, part, text))),
  ];
}

/** Returns the error for a value that releases before 1.38 accept, and that stored objects may therefore have. */
export const newlyRejected = (error: FieldError): readonly FieldError[] =>
  serves({ since: '1.38' }) ? [ratcheted(error)] : [];

const IDENTIFIER_TEXT =
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";

function validateIdentifier(id: string, field: string): readonly FieldError[] {
  const { identifierBytes: most } = RESOURCE_LIMITS;
  return [
    ...(id.length > most ? [fieldTooLong(field, most)] : []),
    ...(/^[A-Za-z_][A-Za-z0-9_]*$/.test(id) ? [] : [fieldInvalid(field, id, IDENTIFIER_TEXT)]),
  ];
}

/** The name of an attribute or capacity: `model`, or `gpu.example.com/model`. */
export function validateAttributeName(name: string, field: string): readonly FieldError[] {
  const [first = '', second, ...more] = name.split('/');
  if (second === undefined) return validateIdentifier(first, field);
  if (more.length > 0) return newlyRejected(fieldInvalid(field, name, 'must not contain more than one slash'));
  return [
    ...(first === '' ? [fieldInvalid(field, '', 'the domain must not be empty')] : validateDriverName(first, field)),
    ...(second === '' ? [fieldInvalid(field, '', 'the name must not be empty')] : validateIdentifier(second, field)),
  ];
}

export function validateFullAttributeName(name: string, field: string): readonly FieldError[] {
  const why = 'a fully qualified name must be a domain and a name separated by a slash';
  return [...validateAttributeName(name, field), ...(name.includes('/') ? [] : [fieldInvalid(field, name, why)])];
}

export const validateSelectors = (
  selectors: readonly DeviceSelector[] | undefined,
  field: string,
): readonly FieldError[] =>
  validateList(selectors, RESOURCE_LIMITS.selectors, field, ({ cel }, at) => {
    if (cel === undefined) return [fieldRequired(`${at}.cel`, '')];
    const { expressionBytes: most } = RESOURCE_LIMITS;
    if (cel.expression.length > most) return [fieldTooLong(`${at}.cel.expression`, most)];
    return validateDeviceExpression(cel.expression, `${at}.cel.expression`);
  });

const EFFECTS = ['NoExecute', 'NoSchedule', 'None'];

export const validateEffect = (effect: string, field: string): readonly FieldError[] =>
  EFFECTS.includes(effect) ? [] : [fieldNotSupported(field, effect, EFFECTS)];

export function validateToleration(toleration: DeviceToleration, field: string): readonly FieldError[] {
  const { key = '', operator = '', value = '', effect = '' } = toleration;
  const errors: FieldError[] = key === '' ? [] : [...validateQualified(key, `${field}.key`)];
  if (operator === 'Exists') {
    if (value !== '') errors.push(fieldInvalid(`${field}.value`, value, 'must be empty for operator `Exists`'));
  } else if (operator === 'Equal')
    errors.push(...labelValue(value).map((text) => fieldInvalid(`${field}.value`, value, text)));
  else if (operator === '') errors.push(fieldRequired(`${field}.operator`, ''));
  else errors.push(fieldNotSupported(`${field}.operator`, operator, ['Equal', 'Exists']));
  return effect === '' ? errors : [...errors, ...validateEffect(effect, `${field}.effect`)];
}

/** Configuration for a driver, in the driver's format. `stored`: its size was accepted earlier. */
export function validateConfiguration(
  { opaque }: { readonly opaque?: OpaqueDeviceConfiguration | undefined },
  field: string,
  stored = false,
): readonly FieldError[] {
  if (opaque === undefined) return [fieldRequired(`${field}.opaque`, '')];
  const most = stored ? Number.POSITIVE_INFINITY : RESOURCE_LIMITS.parameterBytes;
  return [
    ...validateDriverName(opaque.driver, `${field}.opaque.driver`),
    ...validateRaw(opaque.parameters, most, `${field}.opaque.parameters`),
  ];
}

/** An object of unknown shape. */
export function validateRaw(value: unknown, mostBytes: number, field: string): readonly FieldError[] {
  if (value === undefined || value === null) return [fieldRequired(field, '')];
  if (writeJson(value).length > mostBytes) return [fieldTooLong(field, mostBytes)];
  if (isObject(value as never)) return [];
  return [fieldInvalid(field, '<value omitted>', 'must be a valid JSON object')];
}

const MAX_BINDING_CONDITIONS = 4;

/** Validates the conditions that a device must reach before its Pod is bound, and those that signal failure. */
export function validateBindingConditions(
  given: readonly string[] | undefined,
  givenFailures: readonly string[] | undefined,
  field: string,
): readonly FieldError[] {
  const conditions = given ?? [];
  const failures = givenFailures ?? [];
  const good = `${field}.bindingConditions`;
  const bad = `${field}.bindingFailureConditions`;
  const errors = [
    ...validateList(conditions, MAX_BINDING_CONDITIONS, good, validateQualified),
    ...validateList(failures, MAX_BINDING_CONDITIONS, bad, validateQualified),
  ];
  const isConditionRepeated = repeats(conditions);
  const isFailureRepeated = repeats(failures);
  for (const [i, name] of conditions.entries())
    if (isConditionRepeated[i]) errors.push(fieldDuplicate(`${good}[${i}]`, name));
  for (const [i, name] of failures.entries()) {
    if (isFailureRepeated[i]) errors.push(fieldDuplicate(`${bad}[${i}]`, name));
    if (isAmong(conditions, name))
      errors.push(
        fieldInvalid(`${bad}[${i}]`, name, 'bindingFailureConditions must not overlap with bindingConditions'),
      );
  }
  if (conditions.length === 0 && failures.length > 0)
    errors.push(fieldInvalid(good, given, 'bindingConditions are required to use bindingFailureConditions'));
  if (failures.length === 0 && conditions.length > 0)
    errors.push(fieldInvalid(bad, givenFailures, 'bindingFailureConditions are required to use bindingConditions'));
  return errors;
}

/** Validates an amount of a counter or capacity. */
export const validateAmount = (amount: string, field: string): readonly FieldError[] =>
  amount.startsWith('-') ? newlyRejected(fieldInvalid(field, amount, 'must be greater than or equal to 0')) : [];

/** Validates the capacities that a claim requests or an allocation consumes. */
export function validateCapacities(
  amounts: Readonly<Record<string, string>> | undefined,
  field: string,
): readonly FieldError[] {
  const entries = Object.entries(amounts ?? {});
  const { capacities: most } = RESOURCE_LIMITS;
  if (entries.length > most) return newlyRejected(fieldTooMany(field, entries.length, most));
  return entries.flatMap(([name, amount]) => validateAmount(amount, `${field}[${name}]`));
}

/** Validates `skipNodeOperations` of a slice or an allocation. */
export function validateSkippedOperations(
  skipped: readonly string[] | undefined,
  field: string,
): readonly FieldError[] {
  if (skipped === undefined) return [];
  const validateName: Validator<string> = (name, at) =>
    NODE_OPERATIONS.includes(name) ? [] : [fieldNotSupported(at, name, NODE_OPERATIONS)];
  const errors = validateList(skipped, -1, field, validateName, (name) => name);
  const skipsCleanUp = skipped.includes('NodeUnprepareResources') || skipped.includes('*');
  if (skipsCleanUp || !skipped.includes('NodePrepareResources')) return errors;
  const why = 'NodePrepareResources cannot be skipped unless NodeUnprepareResources is also skipped';
  return [...errors, fieldInvalid(field, skipped, why)];
}
