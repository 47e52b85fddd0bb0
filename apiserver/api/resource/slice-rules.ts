import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired, fieldTooLong, ratcheted } from '../../errors.ts';
import { emptyAt } from '../../scheme/empty-lists.ts';
import { labelValue, subdomainName } from '../../scheme/names.ts';
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  parseQuantity,
  type Quantity,
} from '../../scheme/quantity.ts';
import { validateNodeSelector } from '../core/selector-rules.ts';
import { type NodeSelector, nodeSelectorTerm } from '../core/selectors.ts';
import { serves } from '../gates/serving.ts';
import { goForm } from '../meta/go-form.ts';
import { immutable, same } from '../meta/rules.ts';
import type { DeviceTaint } from './device-selectors.ts';
import type {
  CapacityRequestPolicy,
  CounterRequirement,
  Device,
  DeviceAttribute,
  DeviceCapacity,
  ResourcePool,
  ResourceSlice,
  ResourceSliceSpec,
} from './resource-slice.ts';
import {
  newlyRejected,
  validateAmount,
  validateAttributeName,
  validateBindingConditions,
  validateDriverName,
  validateEffect,
  validateLabelText,
  validateList,
  validatePoolName,
  validateQualified,
  validateSkippedOperations,
} from './rules.ts';

/** The devices of a node or pool. Source: Kubernetes pkg/apis/resource/validation. */

const LIMITS = {
  devices: 128,
  /** The limit if devices have taints, counters or list attributes. */
  richDevices: 64,
  counterSets: 8,
  countersPerSet: 32,
  consumedSets: 2,
  attributesAndCapacities: 32,
  attributeValues: 48,
  valueBytes: 64,
  taints: 16,
  choices: 10,
} as const;
const VERSION =
  /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)(\.(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*))*)?(\+[0-9a-zA-Z-]+(\.[0-9a-zA-Z-]+)*)?$/;

export function validateSlice({ spec }: ResourceSlice, old?: ResourceSlice): readonly FieldError[] {
  const { driver, pool, devices, sharedCounters } = spec;
  const rich = (devices ?? []).some(
    ({ taints = [], consumesCounters = [], attributes = {} }) =>
      taints.length + consumesCounters.length > 0 ||
      Object.values(attributes).some(({ ints, bools, strings, versions }) => ints ?? bools ?? strings ?? versions),
  );
  const before = old?.spec;
  return [
    ...validateDriverName(driver, 'spec.driver'),
    ...validatePool(pool, 'spec.pool'),
    ...(before === undefined
      ? []
      : [
          ...immutable(pool.name, before.pool.name, 'spec.pool.name'),
          ...immutable(driver, before.driver, 'spec.driver'),
          ...immutable(spec.nodeName, before.nodeName, 'spec.nodeName'),
        ]),
    ...validateNodes(spec),
    ...((sharedCounters ?? emptyAt(spec, 'sharedCounters')) && (devices ?? emptyAt(spec, 'devices'))
      ? [fieldInvalid('spec', '', 'only one of `sharedCounters` or `devices` is allowed')]
      : []),
    ...validateList(
      devices,
      rich ? LIMITS.richDevices : LIMITS.devices,
      'spec.devices',
      (device, field) => {
        const known = before?.devices?.find(({ name }) => name === device.name);
        return validateDevice(device, known, field, spec.perDeviceNodeSelection === true);
      },
      ({ name }) => name,
    ),
    ...validateList(
      sharedCounters,
      LIMITS.counterSets,
      'spec.sharedCounters',
      ({ name, counters }, field) => [
        ...(name === '' ? [fieldRequired(`${field}.name`, '')] : validateLabelText(name, `${field}.name`)),
        ...validateCounters(counters, `${field}.counters`),
      ],
      ({ name }) => name,
    ),
    ...validateSkippedOperations(spec.skipNodeOperations, 'spec.skipNodeOperations'),
  ];
}

function validatePool({ name, resourceSliceCount, generation }: ResourcePool, field: string): readonly FieldError[] {
  return [
    ...validatePoolName(name, `${field}.name`),
    ...(resourceSliceCount > 0
      ? []
      : [fieldInvalid(`${field}.resourceSliceCount`, resourceSliceCount, 'must be greater than zero')]),
    ...(generation >= 0
      ? []
      : [fieldInvalid(`${field}.generation`, generation, 'must be greater than or equal to zero')]),
  ];
}

function validateNodes(spec: ResourceSliceSpec): readonly FieldError[] {
  const { nodeName, nodeSelector, allNodes, perDeviceNodeSelection } = spec;
  const errors: FieldError[] = [];
  if (nodeName === '')
    errors.push(fieldInvalid('spec.nodeName', '', 'must be either unset or set to a non-empty string'));
  else if (nodeName !== undefined) errors.push(...validateNodeName(nodeName, 'spec.nodeName'));
  if (nodeSelector !== undefined) {
    errors.push(...validateNodeSelector(nodeSelector, 'spec.nodeSelector'));
    errors.push(...validateSingleTerm(nodeSelector, 'spec.nodeSelector'));
  }
  errors.push(...trueOrUnset({ allNodes, perDeviceNodeSelection }, 'spec'));
  const set = Object.entries({ nodeName, nodeSelector, allNodes, perDeviceNodeSelection })
    .filter(([, value]) => value !== undefined && value !== '' && value !== false)
    .map(([name]) => `\`${name}\``);
  const why = 'exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required';
  if (set.length === 0) errors.push(fieldRequired('spec', why));
  if (set.length > 1) errors.push(fieldInvalid('spec', `{${set.join(', ')}}`, `${why}, but multiple fields are set`));
  return errors;
}

function validateSingleTerm({ nodeSelectorTerms }: NodeSelector, field: string): readonly FieldError[] {
  if (nodeSelectorTerms?.length === 1) return [];
  const terms = goForm(nodeSelectorTerms ?? [], { items: nodeSelectorTerm });
  return [fieldInvalid(`${field}.nodeSelectorTerms`, terms, 'must have exactly one node selector term')];
}

const trueOrUnset = (flags: Readonly<Record<string, boolean | undefined>>, field: string): readonly FieldError[] =>
  Object.entries(flags).flatMap(([name, value]) =>
    value === false ? [fieldInvalid(`${field}.${name}`, false, 'must be either unset or set to true')] : [],
  );

const validateNodeName = (name: string, field: string): readonly FieldError[] =>
  subdomainName(name, false).map((text) => fieldInvalid(field, name, text));

function validateDevice(
  device: Device,
  old: Device | undefined,
  field: string,
  choosesNodes: boolean,
): readonly FieldError[] {
  const { name, attributes = {}, capacity = {}, taints, consumesCounters } = device;
  const errors = [...validateLabelText(name, `${field}.name`)];
  const count = Object.keys(attributes).length + Object.keys(capacity).length;
  const tooMany = (found: number, what: string, most: number) =>
    found > most ? [fieldInvalid(field, found, `the total number of ${what} must not exceed ${most}`)] : [];
  errors.push(
    ...tooMany(count, 'attributes and capacities', LIMITS.attributesAndCapacities),
    ...tooMany(valuesIn(attributes), 'attribute values', LIMITS.attributeValues),
  );
  for (const [key, attribute] of Object.entries(attributes)) {
    errors.push(...validateAttributeName(key, `${field}.attributes`));
    errors.push(...validateAttribute(attribute, `${field}.attributes[${key}]`));
  }
  for (const [key, one] of Object.entries(capacity)) {
    errors.push(...validateAttributeName(key, `${field}.capacity`));
    errors.push(...validateCapacity(one, `${field}.capacity[${key}]`, device.allowMultipleAllocations === true));
  }
  if (old === undefined || !same(old.taints, taints))
    errors.push(...validateList(taints, LIMITS.taints, `${field}.taints`, validateTaint));
  errors.push(
    ...validateList(
      consumesCounters,
      LIMITS.consumedSets,
      `${field}.consumesCounters`,
      ({ counterSet, counters }, at) => [
        ...(counterSet === ''
          ? [fieldRequired(`${at}.counterSet`, '')]
          : validateLabelText(counterSet, `${at}.counterSet`)),
        ...validateCounters(counters, `${at}.counters`),
      ],
      ({ counterSet }) => counterSet,
    ),
    ...validateDeviceNodes(device, field, choosesNodes),
    ...validateBindingConditions(device.bindingConditions, device.bindingFailureConditions, field),
  );
  return errors;
}

const listsOf = ({ ints, bools, strings, versions }: DeviceAttribute) => ({ bools, ints, strings, versions });

const valuesIn = (attributes: Readonly<Record<string, DeviceAttribute>>): number =>
  Object.values(attributes)
    .map((one) => Object.values(listsOf(one)).reduce((sum, list) => sum + (list?.length ?? 0), 0))
    .reduce((sum, values) => sum + Math.max(values, 1), 0);

function validateAttribute(attribute: DeviceAttribute, field: string): readonly FieldError[] {
  const { int, bool, string, version } = attribute;
  const lists = Object.entries(listsOf(attribute)).filter(([, list]) => list !== undefined);
  const errors: FieldError[] = [
    ...(string === undefined ? [] : textError(string, `${field}.string`)),
    ...(version === undefined ? [] : versionErrors(version, `${field}.version`)),
  ];
  for (const [name, list] of lists) {
    if (list?.length === 0) errors.push(fieldInvalid(`${field}.${name}`, [], 'must not be empty if specified'));
    const validator = name === 'strings' ? textError : name === 'versions' ? versionErrors : undefined;
    for (const [i, item] of (list ?? []).entries())
      if (validator !== undefined) errors.push(...validator(String(item), `${field}.${name}[${i}]`));
  }
  const set = [int, bool, string, version].filter((value) => value !== undefined).length + lists.length;
  if (set !== 1)
    errors.push(fieldInvalid(field, set === 0 ? '' : goAttribute(attribute), 'exactly one value must be specified'));
  return errors;
}

/** Returns an attribute in the form that error messages show. */
const goAttribute = (attribute: DeviceAttribute): Record<string, unknown> => ({
  IntValue: attribute.int ?? null,
  BoolValue: attribute.bool ?? null,
  StringValue: attribute.string ?? null,
  VersionValue: attribute.version ?? null,
  IntValues: attribute.ints ?? null,
  BoolValues: attribute.bools ?? null,
  StringValues: attribute.strings ?? null,
  VersionValues: attribute.versions ?? null,
});

const textError = (value: string, field: string): readonly FieldError[] =>
  value.length > LIMITS.valueBytes ? [fieldTooLong(field, LIMITS.valueBytes)] : [];

const versionErrors = (value: string, field: string): readonly FieldError[] => [
  ...(value.length <= 4 * LIMITS.valueBytes && VERSION.test(value)
    ? largeNumberErrors(value, field)
    : [fieldInvalid(field, value, 'must be a string compatible with semver.org spec 2.0.0')]),
  ...textError(value, field),
];

function largeNumberErrors(version: string, field: string): readonly FieldError[] {
  const isTooLarge = version.split(/[.+-]/, 3).some((part) => BigInt(part) > BigInt(MAX_INT64));
  return isTooLarge ? newlyRejected(fieldInvalid(field, version, `its numbers must not exceed ${MAX_INT64}`)) : [];
}

function validateCapacity(capacity: DeviceCapacity, field: string, shared: boolean): readonly FieldError[] {
  const { value, requestPolicy: policy } = capacity;
  const at = `${field}.requestPolicy`;
  if (policy === undefined) return [];
  if (!shared) return [fieldForbidden(at, 'allowMultipleAllocations must be true')];
  const choices = policy.validValues ?? [];
  if (choices.length > 0 && policy.validRange !== undefined) {
    const why = 'cannot specify "validValues" and "validRange" at the same time';
    return [fieldForbidden(at, `exactly one policy can be specified, ${why}`)];
  }
  if (choices.length > 0) return validateChoices(policy, choices, value, at);
  return policy.validRange === undefined ? [] : validateRange(policy, value, at);
}

const amount = (text: string): Quantity => parseQuantity(text) ?? { nanos: 0n, format: 'decimal' };
const less = (a: string, b: string): boolean => compareQuantities(amount(a), amount(b)) < 0;

function validateChoices(policy: CapacityRequestPolicy, choices: readonly string[], most: string, field: string) {
  const at = `${field}.validValues`;
  const chosen = policy.default;
  if (chosen === undefined) return [fieldRequired(`${field}.default`, 'required when validValues is defined')];
  const errors: FieldError[] = [];
  for (const [i, choice] of choices.entries())
    if (i > 0 && less(choice, choices[i - 1] ?? ''))
      errors.push(fieldInvalid(`${at}[${i}]`, choice, 'values must be sorted in ascending order'));
  errors.push(
    ...validateList(
      choices,
      LIMITS.choices,
      at,
      (choice, where) =>
        less(most, choice) ? [fieldInvalid(where, choice, `option is larger than capacity value: ${most}`)] : [],
      (choice) =>
        serves({ gate: 'DRAFractionalCapacityRange' })
          ? formatQuantity({ ...amount(choice), format: 'decimal' })
          : String((amount(choice).nanos + 999_999_999n) / 1_000_000_000n),
    ),
  );
  if (!choices.some((choice) => compareQuantities(amount(choice), amount(chosen)) === 0))
    errors.push(fieldInvalid(at, chosen, 'default value is not valid according to the requestPolicy'));
  return errors;
}

const MAX_INT64 = '9223372036854775807';

function validateRange({ default: chosen, validRange }: CapacityRequestPolicy, most: string, field: string) {
  const at = `${field}.validRange`;
  if (chosen === undefined) return [fieldRequired(`${field}.default`, 'required when validRange is defined')];
  const { min, max, step } = validRange ?? {};
  if (min === undefined) return [fieldRequired(`${at}.min`, 'required when validRange is defined')];
  const errors: FieldError[] = [];
  const wrong = (part: string, value: string, why: string) => errors.push(fieldInvalid(`${at}.${part}`, value, why));
  const parts = { default: chosen, 'validRange.min': min, 'validRange.max': max, 'validRange.step': step };
  // Allocators compute with these as 64-bit integers.
  for (const [part, value] of Object.entries(parts))
    if (value !== undefined && (less(value, '0') || less(MAX_INT64, value)))
      errors.push(ratcheted(fieldInvalid(`${field}.${part}`, value, `must be between 0 and ${MAX_INT64}`)));
  if (less(most, min)) wrong('min', min, `min is larger than capacity value: ${most}`);
  const namesDefault = serves({ since: '1.37' });
  if (less(chosen, min)) wrong(namesDefault ? 'default' : 'min', chosen, `default is less than min: ${min}`);
  if (max !== undefined) {
    if (less(max, min)) wrong('max', min, `min is larger than max: ${max}`);
    if (less(most, max)) wrong('max', max, `max is larger than capacity value: ${most}`);
    if (less(max, chosen)) wrong(namesDefault ? 'default' : 'max', chosen, `default is more than max: ${max}`);
  }
  if (serves({ gate: 'DRAFractionalCapacityRange' }))
    errors.push(...validateFractions({ default: chosen, min, max, step }, at));
  if (step === undefined) return errors;
  if (compareQuantities(addQuantities(amount(min), amount(step)), amount(most)) > 0)
    wrong('step', step, `one step ${step} is larger than capacity value: ${most}`);
  for (const value of max === undefined ? [chosen] : [chosen, max]) {
    const size = amount(step).nanos;
    if (size === 0n || (amount(value).nanos - amount(min).nanos) % size !== 0n)
      wrong('step', value, `value is not a multiple of a given step (${step}) from (${min})`);
  }
  return errors;
}

/** If a range has a fraction, allocators compute with all of its parts as 64-bit numbers of thousandths. */
function validateFractions(parts: Readonly<Record<string, string | undefined>>, field: string): readonly FieldError[] {
  if (Object.values(parts).every((value = '0') => amount(value).nanos % 1_000_000_000n === 0n)) return [];
  return Object.entries(parts)
    .filter(([, value = '0']) => amount(value).nanos % 1_000_000n !== 0n || less(`${MAX_INT64}m`, value))
    .map(([part, value]) =>
      ratcheted(fieldInvalid(`${field}.${part}`, value, 'value cannot be represented as a milli value')),
    );
}

/** Validates the taint of a device, in a ResourceSlice or a DeviceTaintRule. */
export function validateTaint({ key, value = '', effect }: DeviceTaint, field: string): readonly FieldError[] {
  return [
    ...validateQualified(key, `${field}.key`),
    ...labelValue(value).map((text) => fieldInvalid(`${field}.value`, value, text)),
    ...(effect === '' ? [fieldRequired(`${field}.effect`, '')] : validateEffect(effect, `${field}.effect`)),
  ];
}

function validateCounters(counters: Readonly<Record<string, CounterRequirement>> | undefined, field: string) {
  const entries = Object.entries(counters ?? {});
  if (entries.length === 0) return [fieldRequired(field, '')];
  return validateList(entries, LIMITS.countersPerSet, field, ([name, counter]) => [
    ...validateLabelText(name, field),
    ...validateCounter(counter, `${field}[${name}]`),
  ]);
}

function validateCounter({ value, valueFrom }: CounterRequirement, field: string): readonly FieldError[] {
  if (value !== undefined) return validateAmount(value, `${field}.value`);
  return valueFrom === undefined ? [fieldInvalid(field, '', 'must specify one of: `value`, `valueFrom`')] : [];
}

function validateDeviceNodes(device: Device, field: string, choosesNodes: boolean): readonly FieldError[] {
  const { nodeName, nodeSelector, allNodes } = device;
  const given = [nodeName, nodeSelector, allNodes].some((value) => value !== undefined);
  const flag = '`perDeviceNodeSelection` is set to true in the ResourceSlice spec';
  if (!choosesNodes) {
    const why = `\`nodeName\`, \`nodeSelector\` and \`allNodes\` can only be set if ${flag}`;
    return given ? [fieldInvalid(field, undefined, why)] : [];
  }
  const errors: FieldError[] = [];
  if (nodeName === '') errors.push(fieldInvalid(`${field}.nodeName`, '', 'must not be empty'));
  else if (nodeName !== undefined) errors.push(...validateNodeName(nodeName, `${field}.nodeName`));
  if (nodeSelector !== undefined) errors.push(...validateNodeSelector(nodeSelector, `${field}.nodeSelector`));
  if (nodeSelector?.nodeSelectorTerms?.length)
    errors.push(...validateSingleTerm(nodeSelector, `${field}.nodeSelector`).map(ratcheted));
  errors.push(...trueOrUnset({ allNodes }, field));
  const set = Object.entries({ nodeName, nodeSelector, allNodes })
    .filter(([, value]) => value !== undefined && value !== '' && value !== false)
    .map(([name]) => `\`${name}\``);
  const why = `exactly one of \`nodeName\`, \`nodeSelector\`, or \`allNodes\` is required when ${flag}`;
  if (set.length === 0) errors.push(fieldRequired(field, why));
  if (set.length > 1) errors.push(fieldInvalid(field, `{${set.join(', ')}}`, why));
  return errors;
}
