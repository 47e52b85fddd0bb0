import type { RequestInfo, UserInfo } from '../request.ts';
import { parsePolicy } from './policy.ts';
import type { LEVELS, STAGES } from './policy-errors.ts';
import type { Policy, PolicyRule } from './policy-shape.ts';

export type AuditLevel = (typeof LEVELS)[number];
export type AuditStage = (typeof STAGES)[number];

/** How one request is recorded. */
export interface AuditRule {
  readonly level: AuditLevel;
  readonly omitStages: readonly string[];
  readonly omitManagedFields: boolean;
}

/** Finds the rule of a request. `user` is undefined when the request was not authenticated. */
export type AuditRules = (info: RequestInfo, user: UserInfo | undefined) => AuditRule;

/** Reads an audit policy; parts without effect are reported to `onFault`. Errors: ConfigFileError. */
export const auditRules = (source: string, onFault: (fault: string) => void = () => undefined): AuditRules =>
  rulesOf(parsePolicy(source, onFault));

/** Selects the first matching rule. Without one, nothing is recorded. Source: apiserver audit/policy/checker.go. */
function rulesOf({ rules = [], omitStages = [], omitManagedFields = false }: Policy): AuditRules {
  const prepared = rules.map((rule) => ({
    rule,
    outcome: {
      level: rule.level as AuditLevel,
      omitStages: [...omitStages, ...(rule.omitStages ?? [])],
      omitManagedFields: rule.omitManagedFields ?? omitManagedFields,
    },
  }));
  const none: AuditRule = { level: 'None', omitStages, omitManagedFields };
  return (info, user) => prepared.find(({ rule }) => isAbout(rule, info, user))?.outcome ?? none;
}

function isAbout(rule: PolicyRule, info: RequestInfo, user: UserInfo | undefined): boolean {
  const { users = [], userGroups = [], verbs = [], namespaces = [], resources = [], nonResourceURLs = [] } = rule;
  if (users.length > 0 && (user === undefined || !users.includes(user.name))) return false;
  if (userGroups.length > 0 && user?.groups.some((group) => userGroups.includes(group)) !== true) return false;
  if (verbs.length > 0 && !verbs.includes(info.verb)) return false;
  if (namespaces.length > 0 || resources.length > 0) {
    if (!info.isResourceRequest || (namespaces.length > 0 && !namespaces.includes(info.namespace))) return false;
    return resources.length === 0 || resources.some((one) => isAmong(one, info));
  }
  return (
    nonResourceURLs.length === 0 || (!info.isResourceRequest && nonResourceURLs.some((url) => fits(url, info.path)))
  );
}

function isAmong(
  { group = '', resources = [], resourceNames = [] }: NonNullable<PolicyRule['resources']>[number],
  info: RequestInfo,
): boolean {
  if (group !== '*' && group !== info.group) return false;
  if (resources.length === 0) return true;
  if (resourceNames.length > 0 && !resourceNames.includes(info.name)) return false;
  const { resource, subresource } = info;
  const whole = subresource === '' ? resource : `${resource}/${subresource}`;
  // As in kube-apiserver, `pods/*` also matches the Pod itself.
  const fitting = ['*', whole, `${resource}/*`, ...(subresource === '' ? [] : [`*/${subresource}`])];
  return resources.some((name) => fitting.includes(name));
}

const fits = (url: string, path: string): boolean =>
  url === '*' || url === path || (url.endsWith('*') && path.startsWith(url.replace(/\*+$/, '')));
