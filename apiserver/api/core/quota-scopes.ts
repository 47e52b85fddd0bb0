import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import type { Json } from '../../scheme/json.ts';
import { isStandardQuotaResource } from './resource-names.ts';
import type { ResourceQuotaSpec, ScopedResourceSelectorRequirement } from './resource-quota.ts';

/** Validation of the scopes of a ResourceQuota. Source: Kubernetes apis/core/validation and apis/core/helper. */

type Errors = readonly FieldError[];

const PODS = ['pods'];
const COMPUTE = ['cpu', 'memory', 'limits.cpu', 'limits.memory', 'requests.cpu', 'requests.memory', ...PODS];

/** The resources that a quota can limit in each scope. */
const RESOURCES: Readonly<Record<string, readonly string[]>> = {
  Terminating: COMPUTE,
  NotTerminating: COMPUTE,
  NotBestEffort: COMPUTE,
  PriorityClass: COMPUTE,
  CrossNamespacePodAffinity: COMPUTE,
  BestEffort: PODS,
  VolumeAttributesClass: ['persistentvolumeclaims', 'requests.storage'],
};
/** Scopes that take no values. */
const PLAIN = ['BestEffort', 'NotBestEffort', 'Terminating', 'NotTerminating', 'CrossNamespacePodAffinity'];
const CONFLICTS = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
];

export function validateScopes({ scopes = [], scopeSelector, hard = {} }: ResourceQuotaSpec, field: string): Errors {
  const names = Object.keys(hard).filter(isStandardQuotaResource).sort();
  const errors = scopes.flatMap((scope) => validateScope(scope, names, { field: `${field}.scopes`, found: scopes }));
  errors.push(...conflicts(scopes, `${field}.scopes`, scopes));
  if (scopeSelector === undefined) return errors;
  const place = `${field}.scopeSelector.matchExpressions`;
  const { matchExpressions = [] } = scopeSelector;
  const found = { MatchExpressions: matchExpressions.map(goRequirement) };
  for (const requirement of matchExpressions) {
    const { scopeName } = requirement;
    errors.push(...validateScope(scopeName, names, { field: place, found, own: [`${place}.scopeName`, scopeName] }));
    errors.push(...validateOperator(requirement, place));
  }
  const chosen = matchExpressions.map(({ scopeName }) => scopeName);
  // kube-apiserver shows the other field's scopes here.
  return [...errors, ...conflicts(chosen, place, scopes.length === 0 ? null : scopes)];
}

function validateScope(
  scope: string,
  resources: readonly string[],
  shown: { readonly field: string; readonly found: unknown; readonly own?: readonly [field: string, found: string] },
): Errors {
  const [field, found] = shown.own ?? [shown.field, shown.found];
  const known = Object.hasOwn(RESOURCES, scope) ? RESOURCES[scope] : undefined;
  if (known === undefined) return [fieldInvalid(field, found, 'unsupported scope')];
  return resources
    .filter((name) => !known.includes(name))
    .map(() => fieldInvalid(shown.field, shown.found, 'unsupported scope applied to resource'));
}

const conflicts = (scopes: readonly string[], field: string, found: Json | readonly string[]): Errors =>
  CONFLICTS.filter((pair) => pair.every((scope) => scopes.includes(scope))).map(() =>
    fieldInvalid(field, found, 'conflicting scopes'),
  );

/** Formats a requirement as kube-apiserver does, with Go's field names. */
const goRequirement = ({ scopeName, operator, values }: ScopedResourceSelectorRequirement): Json => ({
  ScopeName: scopeName,
  Operator: operator,
  Values: values ?? null,
});

function validateOperator(
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
  field: string,
): Errors {
  const errors: FieldError[] = [];
  if (PLAIN.includes(scopeName) && operator !== 'Exists')
    errors.push(
      fieldInvalid(
        `${field}.operator`,
        operator,
        "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity",
      ),
    );
  if (operator === 'In' || operator === 'NotIn') {
    const why = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
    if (values.length === 0) errors.push(fieldRequired(`${field}.values`, why));
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const why = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
    if (values.length > 0) errors.push(fieldInvalid(`${field}.values`, values, why));
  } else errors.push(fieldInvalid(`${field}.operator`, operator, 'not a valid selector operator'));
  return errors;
}
