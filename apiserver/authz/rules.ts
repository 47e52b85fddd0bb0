import type { Steps } from '../scheme/steps.ts';
import { countWork } from '../scheme/work.ts';
import type { AccessAttributes, PolicyRule } from './authorizer.ts';

const has = (list: readonly string[] | undefined, value: string): boolean =>
  list !== undefined && (list.includes(value) || list.includes('*'));

/** Reports whether a rule allows the request. Source: rbac/v1 evaluation helpers. */
export function ruleAllows(rule: PolicyRule, request: AccessAttributes): boolean {
  if (!has(rule.verbs, request.verb)) return false;
  if (!request.resourceRequest)
    return (rule.nonResourceURLs ?? []).some((pattern) => pathMatches(pattern, request.path));
  return (
    has(rule.apiGroups, request.group) &&
    resourceMatches(rule.resources ?? [], request.resource, request.subresource) &&
    (rule.resourceNames === undefined || rule.resourceNames.length === 0 || rule.resourceNames.includes(request.name))
  );
}

function resourceMatches(resources: readonly string[], resource: string, subresource: string): boolean {
  const combined = subresource === '' ? resource : `${resource}/${subresource}`;
  return resources.some((r) => r === '*' || r === combined || (subresource !== '' && r === `*/${subresource}`));
}

function pathMatches(pattern: string, path: string): boolean {
  return (
    pattern === '*' ||
    pattern === path ||
    (pattern.endsWith('*') && path.startsWith(pattern.replace(/(?<!\*)\*+$/, '')))
  );
}

/**
 * Returns the parts of `wanted` that `held` does not cover, one verb and one resource each. Source: rbac/validation
 * Covers.
 */
export function* uncovered(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): Steps<readonly PolicyRule[]> {
  return yield* notCoveredWhole(held, wanted.flatMap(breakDown));
}

/** Returns the rules of `wanted` that no single rule of `held` covers. */
export function* notCoveredWhole(
  held: readonly PolicyRule[],
  wanted: readonly PolicyRule[],
): Steps<readonly PolicyRule[]> {
  const found: PolicyRule[] = [];
  for (const one of wanted) {
    if (!held.some((rule) => coversWhole(rule, one))) found.push(one);
    yield;
  }
  return found;
}

function breakDown(rule: PolicyRule): readonly PolicyRule[] {
  const parts: PolicyRule[] = [];
  for (const group of rule.apiGroups ?? []) {
    for (const resource of rule.resources ?? []) {
      for (const verb of rule.verbs) {
        const part = { apiGroups: [group], resources: [resource], verbs: [verb] };
        const names = rule.resourceNames ?? [];
        if (names.length === 0) parts.push(part);
        for (const name of names) parts.push({ ...part, resourceNames: [name] });
      }
    }
  }
  for (const url of rule.nonResourceURLs ?? []) {
    for (const verb of rule.verbs) parts.push({ nonResourceURLs: [url], verbs: [verb] });
  }
  return parts;
}

/** Returns the number of parts that `uncovered` compares for a rule. */
export function countPermissions(rule: PolicyRule): number {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule;
  const objects = apiGroups.length * resources.length * Math.max(1, resourceNames.length);
  return verbs.length * (objects + nonResourceURLs.length);
}

/** Reports whether `held` alone grants everything that `wanted` grants. */
function coversWhole(held: PolicyRule, wanted: PolicyRule): boolean {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = wanted;
  const names = held.resourceNames ?? [];
  return (
    each(verbs, held.verbs, (verb) => has(held.verbs, verb)) &&
    each(apiGroups, held.apiGroups, (group) => has(held.apiGroups, group)) &&
    each(resources, held.resources, (one) => has(held.resources, one) || hasForAll(held.resources, one)) &&
    each(nonResourceURLs, held.nonResourceURLs, (url) =>
      (held.nonResourceURLs ?? []).some((one) => pathMatches(one, url)),
    ) &&
    (names.length === 0 || (resourceNames.length > 0 && each(resourceNames, names, (name) => names.includes(name))))
  );
}

/** Like `wanted.every(isHeld)`, and counts the work of each search in `held`. */
function each(
  wanted: readonly string[],
  held: readonly string[] | undefined,
  isHeld: (one: string) => boolean,
): boolean {
  return wanted.every((one) => {
    countWork(1 + ((held?.length ?? 0) >> 3));
    return isHeld(one);
  });
}

/** Reports whether the list grants the subresource in `pods/scale` for every resource. */
const hasForAll = (list: readonly string[] | undefined, resource: string): boolean =>
  resource.includes('/') && list?.includes(`*${resource.slice(resource.indexOf('/'))}`) === true;

/** Joins rules that differ in their verbs only, so that a message stays short. Source: rbac/validation CompactRules. */
export function compact(rules: readonly PolicyRule[]): readonly PolicyRule[] {
  const others: PolicyRule[] = [];
  const simple = new Map<string, PolicyRule & { readonly verbs: string[] }>();
  for (const rule of rules) {
    const isSimple =
      rule.nonResourceURLs === undefined &&
      rule.apiGroups?.length === 1 &&
      rule.resources?.length === 1 &&
      (rule.resourceNames?.length ?? 0) <= 1;
    if (!isSimple) {
      others.push(rule);
      continue;
    }
    const key = JSON.stringify([rule.apiGroups, rule.resources, rule.resourceNames ?? []]);
    const known = simple.get(key);
    if (known === undefined) simple.set(key, { ...rule, verbs: [...rule.verbs] });
    else known.verbs.push(...rule.verbs);
  }
  return [...others, ...simple.values()];
}

const quoted = (list: readonly string[]): string => `[${list.map((item) => JSON.stringify(item)).join(' ')}]`;

/** `{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}` */
export function describeRule(rule: PolicyRule): string {
  const parts: string[] = [];
  const add = (name: string, list: readonly string[] | undefined): void => {
    if (list !== undefined && list.length > 0) parts.push(`${name}:${quoted(list)}`);
  };
  add('APIGroups', rule.apiGroups);
  add('Resources', rule.resources);
  add('NonResourceURLs', rule.nonResourceURLs);
  add('ResourceNames', rule.resourceNames);
  add('Verbs', rule.verbs);
  return `{${parts.join(', ')}}`;
}

/** `["a" "b"]`, as Go's %q prints a list. */
export const quotedList = quoted;
