import { applyChange, type ObjectChange, pathOf, presentAfter, type StoredObject } from './object-log.ts';
import type { Violations } from './operation.ts';

/** Whole numbers by the names that a quota uses. */
type Amounts = Readonly<Record<string, number | string | undefined>>;

export const QUOTAS = 'resourcequotas';
export const SERVICES = 'services/specs';

/**
 * Checks that no write raises the usage of a namespace above a limit of one of its quotas. The usage may be above a
 * limit that is newer than the objects. Every server runs the quotas' controller, so a spec applies at once.
 */
export function checkWithinQuotas(changes: readonly ObjectChange[]): Violations {
  const present = new Map<string, ObjectChange>();
  const violations: string[] = [];
  for (const change of changes) {
    applyChange(present, change);
    const { revision, resource, namespace, object, old } = change;
    const before = usageOf(resource, old);
    for (const [name, amount] of Object.entries(usageOf(resource, object))) {
      if (Number(amount) <= Number(before[name] ?? 0)) continue;
      const neighbors = [...present.values()].filter((other) => other.namespace === namespace);
      const used = totalOf(neighbors, name);
      for (const quota of neighbors.filter((other) => other.resource === QUOTAS)) {
        const limit = amountsOf(quota.object?.spec?.['hard'])[name];
        if (used > Number(limit))
          violations.push(
            `revision ${revision}: ${pathOf(change)} raises ${name} to ${used}, and ${pathOf(quota)} allows ${limit}`,
          );
      }
    }
  }
  return violations;
}

/** Checks that each quota reports its limits and the true usage. The cluster must be at rest. */
export function checkQuotaStatus(changes: readonly ObjectChange[]): Violations {
  const present = presentAfter(changes);
  return present
    .filter(({ resource }) => resource === QUOTAS)
    .flatMap((quota) => {
      const { spec, status } = quota.object ?? {};
      const neighbors = present.filter(({ namespace }) => namespace === quota.namespace);
      return Object.entries(amountsOf(spec?.['hard'])).flatMap(([name, limit]) => {
        const [hard, used] = [amountsOf(status?.['hard'])[name], amountsOf(status?.['used'])[name]];
        const total = totalOf(neighbors, name);
        if (hard !== limit) return [`${pathOf(quota)} reports the limit ${hard} for ${name}, not ${limit}`];
        return Number(used) === total ? [] : [`${pathOf(quota)} reports the usage ${used} for ${name}, not ${total}`];
      });
    });
}

/** Returns how much of a quota's resource the objects use. */
export const totalOf = (objects: readonly ObjectChange[], name: string): number =>
  objects.reduce((sum, { resource, object }) => sum + Number(usageOf(resource, object)[name] ?? 0), 0);

/** Independent of the product's rules, and only for the objects of the workload: a Pod has one container and never runs. */
function usageOf(resource: string, object: StoredObject | undefined): Amounts {
  if (object === undefined || resource === QUOTAS) return {};
  if (resource === SERVICES) return { 'services.loadbalancers': Number(object.spec?.['type'] === 'LoadBalancer') };
  if (resource !== 'pods') return { [`count/${resource.split('/').reverse().join('.')}`]: 1 };
  // A Pod without a node has no grace period, and stops counting before it is removed.
  if (object.metadata?.deletionTimestamp !== undefined) return {};
  const containers = object.spec?.['containers'] as readonly { resources: { requests: Amounts } }[];
  return { 'requests.cpu': containers[0]?.resources.requests['cpu'] };
}

const amountsOf = (value: unknown): Amounts => (value ?? {}) as Amounts;
