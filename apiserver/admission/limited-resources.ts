import { parseAmounts } from '../api/core/pod-spec/resources.ts';
import { countsIn, scopesOf } from '../api/core/quota-usage.ts';
import type { ResourceQuota, ScopedResourceSelectorRequirement } from '../api/core/resource-quota.ts';
import { ApiError } from '../errors.ts';
import type { LimitedResource } from './configuration/shapes.ts';
import type { Use } from './quota-charge.ts';

/**
 * Rejects the use of limited resources that no quota covers. Errors: ApiError. Source: apiserver
 * admission/plugin/resourcequota CheckRequest.
 */
export function checkLimited(
  limited: readonly LimitedResource[],
  quotas: readonly ResourceQuota[],
  use: Use & { readonly resource: string },
): void {
  const { rules, object } = use;
  const used = usedMore(use);
  if (used.length === 0) return;
  const applied = limited.filter((one) => nameOf(one) === use.resource);
  const needed = used.filter((name) =>
    applied.some(({ matchContains = [] }) => matchContains.some((part) => name.includes(part))),
  );
  const covered = new Set(
    quotas
      .filter((quota) => countsIn(quota, rules, object))
      .flatMap(({ status }) => [...parseAmounts(status.hard).keys()].filter(rules.isBound)),
  );
  const missing = needed.filter((name) => !covered.has(name)).sort();
  if (missing.length > 0) throw use.refuse(`insufficient quota to consume: ${missing.join(',')}`);

  const isIn = (scope: ScopedResourceSelectorRequirement): boolean => rules.isInScope?.(scope, object) ?? false;
  const allowed = new Set(
    quotas
      .flatMap(scopesOf)
      .filter(isIn)
      .map(({ scopeName }) => scopeName),
  );
  const open = limited
    .flatMap(({ matchScopes = [] }) => matchScopes.filter(isIn))
    .filter((one) => !allowed.has(one.scopeName));
  // Not an admission rejection: kube-apiserver reports this as an internal error.
  if (open.length > 0)
    throw new ApiError(500, '', `insufficient quota to match these scopes: [${open.map(goText).join(' ')}]`);
}

const nameOf = ({ apiGroup = '', resource = '' }: LimitedResource): string =>
  apiGroup === '' ? resource : `${resource}.${apiGroup}`;

/** Returns the resources of which the write uses more than before. */
function usedMore({ rules, object, old, nowMs }: Use): readonly string[] {
  const before = old === undefined ? undefined : rules.usage(old, nowMs);
  const usage = [...rules.usage(object, nowMs)];
  const hasGrown = usage.some(([name, { nanos }]) => nanos > (before?.get(name)?.nanos ?? 0n));
  return hasGrown ? usage.filter(([, { nanos }]) => nanos > 0n).map(([name]) => name) : [];
}

/** Formats the value as Go does. */
const goText = ({ scopeName, operator, values = [] }: ScopedResourceSelectorRequirement): string =>
  `{${scopeName} ${operator} [${values.join(' ')}]}`;
