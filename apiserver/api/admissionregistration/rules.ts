import { type FieldError, fieldDuplicate, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { pathSegment } from '../../scheme/names.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import type { MatchResources, NamedRuleWithOperations, RuleWithOperations } from './match-resources.ts';

/**
 * Validation of the rules that select the requests for a webhook or policy. Source: Kubernetes
 * pkg/apis/admissionregistration/{v1,validation}.
 */

export const FAILURE_POLICIES = ['Fail', 'Ignore'];
export const MATCH_POLICIES = ['Equivalent', 'Exact'];
export const REINVOCATION_POLICIES = ['IfNeeded', 'Never'];
const OPERATIONS = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];
const SCOPES = ['*', 'Cluster', 'Namespaced'];

/** Validates that a value, if set, is in a closed set. */
export const oneOf = (
  value: string | undefined | null,
  values: readonly string[],
  field: string,
): readonly FieldError[] =>
  value === undefined || value === null || values.includes(value) ? [] : [fieldNotSupported(field, value, values)];

/** Defaults the scope of each rule to all scopes. */
export function defaultRules(rules: readonly RuleWithOperations[] | undefined): void {
  for (const rule of rules ?? []) rule.scope ??= '*';
}

export function defaultMatchResources(match: MatchResources | undefined): void {
  if (match === undefined) return;
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
  defaultRules(match.resourceRules);
  defaultRules(match.excludeResourceRules);
}

export function validateMatchResources(match: MatchResources | undefined, field: string): readonly FieldError[] {
  if (match === undefined) return [];
  const { matchPolicy, namespaceSelector, objectSelector, resourceRules = [], excludeResourceRules = [] } = match;
  return [
    ...(matchPolicy === undefined ? [fieldRequired(`${field}.matchPolicy`, '')] : []),
    ...oneOf(matchPolicy, MATCH_POLICIES, `${field}.matchPolicy`),
    ...validateLabelSelector(namespaceSelector, `${field}.namespaceSelector`),
    ...validateLabelSelector(objectSelector, `${field}.objectSelector`),
    ...resourceRules.flatMap((rule, i) => validateNamedRule(rule, `${field}.resourceRules[${i}]`)),
    ...excludeResourceRules.flatMap((rule, i) => validateNamedRule(rule, `${field}.excludeResourceRules[${i}]`)),
  ];
}

function validateNamedRule(rule: NamedRuleWithOperations, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const names = rule.resourceNames ?? [];
  const isRepeated = repeats(names);
  for (const [i, name] of names.entries()) {
    const at = `${field}.resourceNames[${i}]`;
    for (const text of pathSegment(name, false)) errors.push(fieldInvalid(at, name, text));
    if (isRepeated[i]) errors.push(fieldDuplicate(at, name));
  }
  return [...errors, ...validateRule(rule, field)];
}

/** Validates the operations, groups, versions, resources and scope of a rule. */
export function validateRule(rule: RuleWithOperations, field: string): readonly FieldError[] {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], scope } = rule;
  return [
    ...list(operations, `${field}.operations`, 'operations'),
    ...operations.flatMap((operation, i) => oneOf(operation, OPERATIONS, `${field}.operations[${i}]`)),
    ...list(apiGroups, `${field}.apiGroups`, 'API groups'),
    ...list(apiVersions, `${field}.apiVersions`, 'API versions'),
    ...apiVersions.flatMap((version, i) => (version === '' ? [fieldRequired(`${field}.apiVersions[${i}]`, '')] : [])),
    ...validateResources(resources, `${field}.resources`),
    ...oneOf(scope, SCOPES, `${field}.scope`),
  ];
}

function list(values: readonly string[], field: string, what: string): readonly FieldError[] {
  if (values.length === 0) return [fieldRequired(field, '')];
  if (values.length === 1 || !values.includes('*')) return [];
  return [fieldInvalid(field, values, `if '*' is present, must not specify other ${what}`)];
}

// Accepts pods, pods/status, any subresource of pods, one subresource of any resource, and everything. Rejects an entry
// that a wildcard in the list already covers.
function validateResources(resources: readonly string[], field: string): readonly FieldError[] {
  if (resources.length === 0) return [fieldRequired(field, '')];
  const errors: FieldError[] = [];
  const wholeResources = new Set<string>();
  const anyResource = new Set<string>();
  let plain = false;
  for (const [i, text] of resources.entries()) {
    const at = `${field}[${i}]`;
    if (text === '') {
      errors.push(fieldRequired(at, ''));
      continue;
    }
    const slash = text.indexOf('/');
    if (slash < 0) {
      // The last name without a subresource decides, as in kube-apiserver.
      plain = text !== '*';
      continue;
    }
    const resource = text.slice(0, slash);
    const subresource = text.slice(slash + 1);
    if (wholeResources.has(resource))
      errors.push(fieldInvalid(at, text, `if '${resource}/*' is present, must not specify ${text}`));
    if (anyResource.has(subresource))
      errors.push(fieldInvalid(at, text, `if '*/${subresource}' is present, must not specify ${text}`));
    if (subresource === '*') wholeResources.add(resource);
    if (resource === '*') anyResource.add(subresource);
  }
  if (resources.length > 1 && resources.includes('*/*'))
    errors.push(fieldInvalid(field, resources, "if '*/*' is present, must not specify other resources"));
  if (resources.includes('*') && plain)
    errors.push(
      fieldInvalid(field, resources, "if '*' is present, must not specify other resources without subresources"),
    );
  return errors;
}
