import type { NamedRuleWithOperations } from '../../../apiserver/api/admissionregistration/match-resources.ts';
import type { Discovery, ServedKind } from '../../../apiserver/controller-api/api-client.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';

/** When a rule has named this many kinds, no further ones are looked for. Source: typechecking.go, maxTypesToCheck. */
const MAX_KINDS = 10;

/**
 * Returns the kinds that the rules of a policy name, by group, version and kind. Rules with a wildcard in their groups
 * or versions are left out; so are resources with one, subresources and resources that are not served.
 */
export function matchedKinds(rules: readonly NamedRuleWithOperations[], discovery: Discovery): readonly ServedKind[] {
  const found = new Set<ServedKind>();
  for (const rule of rules) {
    const kinds = kindsOf(rule, discovery).slice(0, MAX_KINDS);
    for (const kind of kinds) found.add(kind);
    if (kinds.length === MAX_KINDS) break;
  }
  return [...found].sort(byKind);
}

function kindsOf(
  { apiGroups = [], apiVersions = [], resources = [] }: NamedRuleWithOperations,
  discovery: Discovery,
): readonly ServedKind[] {
  if ([...apiGroups, ...apiVersions].some((name) => name.includes('*'))) return [];
  const names = resources.filter((name) => !/[*/]/.test(name)).sort();
  if (apiGroups.length * apiVersions.length * Math.max(1, names.length) > WORKLOAD_LIMITS.checkedResources) return [];
  return [...apiGroups]
    .sort()
    .flatMap((group) =>
      [...apiVersions]
        .sort()
        .flatMap((version) => names.flatMap((resource) => discovery.lookup(group, version, resource) ?? [])),
    );
}

const byKind = (a: ServedKind, b: ServedKind): number =>
  compare(a.group, b.group) || compare(a.version, b.version) || compare(a.kind, b.kind);

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
