import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../../errors.ts';
import { isAmong } from '../../../scheme/lists.ts';
import type { LabelSelector } from '../../../scheme/meta-v1.ts';
import { validateLabelSelector } from '../../meta/label-selector.ts';
import { labelName, validateNodeSelector, validateNodeSelectorTerm } from '../selector-rules.ts';
import type { Affinity, PodAffinity, PodAffinityTerm, TopologySpreadConstraint } from './scheduling.ts';
import { type Errors, label } from './text-rules.ts';

/**
 * Validation of a Pod's affinity. Source: Kubernetes apis/core/validation validateAffinity,
 * validateTopologySpreadConstraints.
 */

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

export function validateAffinity({ nodeAffinity, podAffinity, podAntiAffinity }: Affinity, field: string): Errors {
  const place = `${field}.nodeAffinity`;
  const required = nodeAffinity?.[REQUIRED];
  return [
    ...(required === undefined ? [] : validateNodeSelector(required, `${place}.${REQUIRED}`)),
    ...(nodeAffinity?.[PREFERRED] ?? []).flatMap(({ weight, preference }, i) => [
      ...validateWeight(weight, `${place}.${PREFERRED}[${i}]`),
      ...validateNodeSelectorTerm(preference, `${place}.${PREFERRED}[${i}].preference`, { lenient: true }),
    ]),
    ...validatePodAffinity(podAffinity, `${field}.podAffinity`),
    ...validatePodAffinity(podAntiAffinity, `${field}.podAntiAffinity`),
  ];
}

const validateWeight = (weight: number, field: string): Errors =>
  weight > 0 && weight <= 100 ? [] : [fieldInvalid(`${field}.weight`, weight, 'must be in the range 1-100')];

const validatePodAffinity = (affinity: PodAffinity | undefined, field: string): Errors => [
  ...(affinity?.[REQUIRED] ?? []).flatMap((term, i) => validateTerm(term, `${field}.${REQUIRED}[${i}]`)),
  ...(affinity?.[PREFERRED] ?? []).flatMap(({ weight, podAffinityTerm }, i) => [
    ...validateWeight(weight, `${field}.${PREFERRED}[${i}]`),
    ...validateTerm(podAffinityTerm, `${field}.${PREFERRED}[${i}].podAffinityTerm`),
  ]),
];

const validateTerm = (term: PodAffinityTerm, field: string): Errors => [
  ...validateLabelSelector(term.labelSelector, `${field}.labelSelector`),
  ...validateLabelSelector(term.namespaceSelector, `${field}.namespaceSelector`),
  ...(term.namespaces ?? []).flatMap((name) => label(name, `${field}.namespace`)),
  ...validateLabelKeys(term, field),
  ...(term.topologyKey === '' ? [fieldRequired(`${field}.topologyKey`, 'can not be empty')] : []),
  ...labelName(term.topologyKey, `${field}.topologyKey`),
];

/** Validates the keys whose values come from the Pod's own labels: none may already be in the selector. */
function validateLabelKeys(
  {
    matchLabelKeys = [],
    mismatchLabelKeys = [],
    labelSelector,
  }: Pick<PodAffinityTerm, 'matchLabelKeys' | 'mismatchLabelKeys' | 'labelSelector'>,
  field: string,
): Errors {
  const keys = (all: readonly string[], name: string): Errors => {
    if (all.length === 0) return [];
    if (labelSelector === undefined)
      return [fieldForbidden(`${field}.${name}`, 'must not be specified when labelSelector is not set')];
    return all.flatMap((key, i) => labelName(key, `${field}.${name}[${i}]`));
  };
  return [
    ...keys(matchLabelKeys, 'matchLabelKeys'),
    ...keys(mismatchLabelKeys, 'mismatchLabelKeys'),
    ...repeatedKeys(matchLabelKeys, labelSelector, field),
    ...matchLabelKeys.flatMap((key, i) =>
      isAmong(mismatchLabelKeys, key)
        ? [fieldInvalid(`${field}.matchLabelKeys[${i}]`, key, 'exists in both matchLabelKeys and mismatchLabelKeys')]
        : [],
    ),
  ];
}

/** The server adds each key to the selector once, so a second occurrence comes from the client. */
function repeatedKeys(matchLabelKeys: readonly string[], selector: LabelSelector | undefined, field: string): Errors {
  const seen = new Set(Object.keys(selector?.matchLabels ?? {}));
  const places = new Map(matchLabelKeys.map((key, i) => [key, i]));
  return (selector?.matchExpressions ?? []).flatMap(({ key }) => {
    const at = places.get(key) ?? -1;
    const isRepeated = at >= 0 && seen.has(key);
    seen.add(key);
    return isRepeated ? [fieldInvalid(`${field}[${at}]`, key, 'exists in both matchLabelKeys and labelSelector')] : [];
  });
}

const ACTIONS = ['DoNotSchedule', 'ScheduleAnyway'];
const INCLUSIONS = ['Honor', 'Ignore'];

export function validateSpread(constraints: readonly TopologySpreadConstraint[], field: string): Errors {
  const keyOf = (one: TopologySpreadConstraint): string => JSON.stringify([one.topologyKey, one.whenUnsatisfiable]);
  const lastPlaces = new Map(constraints.map((one, i) => [keyOf(one), i]));
  return constraints.flatMap((constraint, i) => {
    const place = `${field}[${i}]`;
    const { maxSkew, topologyKey, whenUnsatisfiable: action, minDomains } = constraint;
    const errors: FieldError[] = [];
    const positive = (value: number, name: string): void => {
      if (value <= 0) errors.push(fieldInvalid(`${place}.${name}`, value, 'must be greater than zero'));
    };
    positive(maxSkew, 'maxSkew');
    if (topologyKey === '') errors.push(fieldRequired(`${place}.topologyKey`, 'can not be empty'));
    if (!ACTIONS.includes(action)) errors.push(fieldNotSupported(`${place}.whenUnsatisfiable`, action, ACTIONS));
    if (lastPlaces.get(keyOf(constraint)) !== i)
      errors.push(fieldDuplicate(`${place}.{topologyKey, whenUnsatisfiable}`, `{${topologyKey}, ${action}}`));
    if (minDomains !== undefined) {
      positive(minDomains, 'minDomains');
      const why = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action}`;
      if (action !== 'DoNotSchedule') errors.push(fieldInvalid(`${place}.minDomains`, minDomains, why));
    }
    for (const part of ['nodeAffinityPolicy', 'nodeTaintsPolicy'] as const) {
      const value = constraint[part];
      if (value !== undefined && !INCLUSIONS.includes(value))
        errors.push(fieldNotSupported(`${place}.${part}`, value, INCLUSIONS));
    }
    return [
      ...errors,
      ...validateLabelKeys(constraint, place),
      ...validateLabelSelector(constraint.labelSelector, `${place}.labelSelector`),
    ];
  });
}
