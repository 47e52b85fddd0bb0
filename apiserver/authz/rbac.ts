import type { UserInfo } from '../request.ts';
import type { Json } from '../scheme/json.ts';
import { SCHEME_LIMITS } from '../scheme/limits.ts';
import { countValues } from '../scheme/value-count.ts';
import type { AccessAttributes, AccessDecision, Authorizer, PolicyRule } from './authorizer.ts';
import { type Binding, type PolicyIndex, type Subject, subjectOf } from './policy-index.ts';
import { ruleAllows } from './rules.ts';

type Rules = readonly PolicyRule[];

/**
 * --authorization-mode=RBAC over the caches of the four RBAC kinds. Cluster-wide bindings are checked before those of
 * the namespace.
 */
export function rbacAuthorizer(index: PolicyIndex): Authorizer {
  return {
    name: 'RBAC',
    authorize: async (request: AccessAttributes) => decide(index, request),
    async rulesFor(user: UserInfo, namespace: string) {
      const { roles, errors } = heldRoles(index, user, namespace);
      const rules = firstRules(roles);
      if (rules.length < roles.reduce((sum, { length }) => sum + length, 0))
        errors.push(`the rules have more than ${SCHEME_LIMITS.maxValues} fields and list items`);
      return { rules, incomplete: errors.length > 0, error: aggregate(errors) };
    },
  };
}

/** Returns as many rules as fit into one response. Many bindings of one role would repeat its rules without bound. */
function firstRules(roles: readonly Rules[]): Rules {
  const first: PolicyRule[] = [];
  let values = 0;
  for (const rules of roles) {
    for (const rule of rules) {
      values += 1 + countValues(rule as unknown as Json);
      if (values > SCHEME_LIMITS.maxValues) return first;
      first.push(rule);
    }
  }
  return first;
}

function decide(index: PolicyIndex, request: AccessAttributes): AccessDecision {
  const errors: string[] = [];
  let tried: Set<Rules> | undefined;
  for (const namespace of request.namespace === '' ? [''] : ['', request.namespace]) {
    for (const { binding, key } of index.bindingsFor(request.user, namespace)) {
      const rules = index.rulesOf(binding);
      if (typeof rules === 'string') errors.push(rules);
      else if (tried?.has(rules) !== true) {
        if (rules.some((rule) => ruleAllows(rule, request)))
          return { decision: 'allow', reason: `RBAC: allowed by ${describe(binding, subjectOf(binding, key))}` };
        (tried ??= new Set()).add(rules);
      }
    }
  }
  return { decision: 'no-opinion', reason: errors.length === 0 ? '' : `RBAC: ${aggregate(errors)}` };
}

/** Returns the rules of each of a user's bindings in a namespace ('' = cluster-wide only), and which roles are missing. */
export function heldRoles(
  index: PolicyIndex,
  user: UserInfo,
  namespace: string,
): { readonly roles: readonly Rules[]; readonly errors: string[] } {
  const roles: Rules[] = [];
  const errors: string[] = [];
  for (const where of namespace === '' ? [''] : ['', namespace]) {
    for (const { binding } of index.bindingsFor(user, where)) {
      const found = index.rulesOf(binding);
      if (typeof found === 'string') errors.push(found);
      else roles.push(found);
    }
  }
  return { roles, errors };
}

function describe(binding: Binding, subject: Subject): string {
  const name = binding.kind === 'RoleBinding' ? `${binding.name}/${binding.namespace}` : binding.name;
  const subjectName = subject.kind === 'ServiceAccount' ? `${subject.name}/${subject.namespace}` : subject.name;
  return `${binding.kind} ${JSON.stringify(name)} of ${binding.roleKind} ${JSON.stringify(binding.roleName)} to ${subject.kind} ${JSON.stringify(subjectName)}`;
}

/** Errors as apimachinery joins them: repeated ones once, several in brackets. */
function aggregate(errors: readonly string[]): string {
  const unique = [...new Set(errors)];
  return unique.length <= 1 ? (unique[0] ?? '') : `[${unique.join(', ')}]`;
}
