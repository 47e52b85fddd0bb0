import { type Amounts, parseAmounts } from '../api/core/pod-spec/resources.ts';
import { countsIn, type QuotaRules } from '../api/core/quota-usage.ts';
import type { ResourceQuota } from '../api/core/resource-quota.ts';
import type { ApiError } from '../errors.ts';
import type { Charge } from '../registry/charge.ts';
import type { KubeObject } from '../scheme/json.ts';
import { addQuantities, formatQuantity, parseQuantity } from '../scheme/quantity.ts';

/** One write, as quotas see it. */
export interface Use {
  readonly rules: QuotaRules<unknown>;
  readonly object: unknown;
  /** The stored object; undefined if the object is new. */
  readonly old: unknown;
  readonly nowMs: number;
  readonly refuse: (why: string) => ApiError;
}

interface Terms {
  /** The write is counted even if it exceeds a quota, because a status reports that the resources are in use. */
  readonly isForced: boolean;
  /** Whether this server runs the quotas' controller. The limits of a spec then apply before that has copied them. */
  readonly hasController: boolean;
}

/** Returns the charge of a write. Source: apiserver admission/plugin/resourcequota CheckRequest. */
export function chargeOf(use: Use, { isForced, hasController }: Terms): Charge {
  const { rules, object, old, nowMs, refuse } = use;
  const inForce = (stored: KubeObject): ResourceQuota => {
    const quota = stored as ResourceQuota;
    return hasController ? { ...quota, status: { ...quota.status, hard: quota.spec.hard ?? {} } } : quota;
  };
  const boundsOf = ({ status }: ResourceQuota): readonly string[] =>
    Object.keys(status.hard ?? {}).filter(rules.isBound);
  const isUnknown = (quota: ResourceQuota): boolean =>
    boundsOf(quota).some((bound) => quota.status.used?.[bound] === undefined);
  // A removed limit is charged while the status has it. Its usage would otherwise be too low if the limit returns.
  const concerns = (stored: KubeObject, one: unknown): boolean =>
    countsIn(inForce(stored), rules, one) || (hasController && countsIn(stored as ResourceQuota, rules, one));
  let usage: Amounts | undefined;
  return {
    concerns: (quota) => concerns(quota, object),
    awaits: (quota) => hasController && isUnknown(inForce(quota)),
    addTo(stored) {
      const quota = inForce(stored);
      const { name = '' } = quota.metadata;
      const bounds = boundsOf(quota).toSorted();
      const problem = rules.problem?.(bounds, object);
      if (problem !== undefined) throw refuse(`failed quota: ${name}: ${problem}`);
      if (isUnknown(quota)) throw refuse(`status unknown for quota: ${name}, resources: ${bounds.join(',')}`);
      usage ??= rules.usage(object, nowMs);
      const { status } = stored as ResourceQuota;
      const before = old !== undefined && concerns(stored, old) ? rules.usage(old, nowMs) : undefined;
      const { hard = {}, used = {} } = quota.status;
      const totals: Record<string, string> = {};
      const requested: Record<string, string> = {};
      for (const [resource, amount] of usage) {
        // The controller finds a decrease when it recounts.
        const growth = { ...amount, nanos: amount.nanos - (before?.get(resource)?.nanos ?? 0n) };
        if (growth.nanos <= 0n || (hard[resource] ?? status.hard?.[resource]) === undefined) continue;
        const limit = parseQuantity(hard[resource] ?? '');
        const known = parseQuantity(used[resource] ?? '');
        const total = known === undefined ? growth : addQuantities(known, growth);
        totals[resource] = formatQuantity(total);
        if (limit !== undefined && total.nanos > limit.nanos && !isForced) requested[resource] = formatQuantity(growth);
      }
      if (Object.keys(requested).length > 0) throw refuse(exceededText(quota, requested));
      if (Object.keys(totals).length === 0) return undefined;
      return { ...stored, status: { ...status, used: { ...used, ...totals } } } as KubeObject;
    },
  };
}

function exceededText({ metadata, status }: ResourceQuota, requested: Record<string, string>): string {
  const text = (amounts: Amounts): string =>
    Object.keys(requested)
      .sort()
      .map((resource) => {
        const amount = amounts.get(resource);
        return `${resource}=${amount === undefined ? '0' : formatQuantity(amount)}`;
      })
      .join(',');
  const [more, used, hard] = [requested, status.used, status.hard].map((one) => text(parseAmounts(one)));
  return `exceeded quota: ${metadata.name ?? ''}, requested: ${more}, used: ${used}, limited: ${hard}`;
}
