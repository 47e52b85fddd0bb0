import { type Amounts, sumAmounts } from '../../../apiserver/api/core/pod-spec/resources.ts';
import { countsIn, type DeviceContext, quotaRulesOf } from '../../../apiserver/api/core/quota-usage.ts';
import type { ResourceQuota } from '../../../apiserver/api/core/resource-quota.ts';
import type { EncodedObjects } from '../../../apiserver/controller-api/informer.ts';
import { formatQuantity } from '../../../apiserver/scheme/quantity.ts';

/**
 * One count of the objects under a ResourceQuota. A resource that cannot be read, for example because its conversion
 * webhook is down, keeps its recorded usage and does not hold up the others.
 */
export class QuotaCount {
  /** By resource: `pods`, `deployments.apps`. */
  readonly #caches: Map<string, EncodedObjects>;
  readonly #devices: DeviceContext | undefined;
  readonly #failures = new Map<string, unknown>();

  constructor(caches: ReadonlyMap<string, EncodedObjects>, devices: DeviceContext | undefined) {
    this.#caches = new Map(caches);
    this.#devices = devices;
  }

  /** The caches that have not failed. */
  get caches(): readonly EncodedObjects[] {
    return [...this.#caches.values()];
  }

  /** Reports whether a resource was served when the count began. */
  knows(resource: string): boolean {
    return this.#caches.has(resource) || this.#failures.has(resource);
  }

  async wait(until: (cache: EncodedObjects) => Promise<void>): Promise<void> {
    const waits = [...this.#caches].map(([resource, cache]) =>
      until(cache).catch((error: unknown) => this.fail(resource, error)),
    );
    await Promise.all(waits);
  }

  /** Returns the usage of the objects that count in the quota. */
  usageOf(quota: ResourceQuota, nowMs: number): Amounts {
    const wanted: ResourceQuota = { ...quota, status: { hard: quota.spec.hard ?? {} } };
    const usages = [...this.#caches].flatMap(([resource, cache]) => {
      const rules = quotaRulesOf(resource, this.#devices);
      try {
        const objects = cache.list(quota.metadata.namespace).map((one) => one.object());
        return objects.filter((one) => countsIn(wanted, rules, one)).map((one) => rules.usage(one, nowMs));
      } catch (error) {
        this.fail(resource, error);
        return [];
      }
    });
    return sumAmounts(usages);
  }

  /** Returns the quota's status with this usage. */
  statusOf({ spec: { hard = {} }, status }: ResourceQuota, used: Amounts): ResourceQuota['status'] {
    const unread = [...this.#failures.keys()].map((resource) => quotaRulesOf(resource, this.#devices));
    const names = Object.keys(hard);
    const texts = names.flatMap((name) => {
      const amount = used.get(name);
      const counted = amount === undefined ? '0' : formatQuantity(amount);
      const text = unread.some(({ isBound }) => isBound(name)) ? status.used?.[name] : counted;
      return text === undefined ? [] : [[name, text] as const];
    });
    return names.length === 0 ? {} : { hard: { ...hard }, used: Object.fromEntries(texts) };
  }

  /** Errors: that of the first resource that could not be read. */
  checkComplete(): void {
    for (const error of this.#failures.values()) throw error;
  }

  /** Leaves a resource out of the count. */
  fail(resource: string, error: unknown): void {
    this.#caches.delete(resource);
    this.#failures.set(resource, error);
  }
}
