import { type Amounts, parseAmounts } from '../api/core/pod-spec/resources.ts';
import { countsIn, type QuotaRules } from '../api/core/quota-usage.ts';
import type { ResourceQuota } from '../api/core/resource-quota.ts';
import { ApiError, internalError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { addQuantities, formatQuantity } from '../scheme/quantity.ts';
import type { AdmissionServices } from './services.ts';

/** One write that uses resources of a quota. */
export interface Charge {
  readonly rules: QuotaRules<unknown>;
  readonly object: unknown;
  /** The stored object; undefined if the object is new. */
  readonly old: unknown;
  /** The quotas are checked, but the write is not counted. */
  readonly dryRun: boolean;
  /**
   * The write is counted even when it exceeds the quota, because the resources are in use already (a status reports
   * them).
   */
  readonly isForced: boolean;
  readonly refuse: (why: string) => ApiError;
}

interface Waiting extends Charge {
  refusal?: unknown;
  /** The amounts that were counted, by the name of the quota. */
  readonly counted: Map<string, Amounts>;
  readonly done: () => void;
}

const TIMEOUT_MS = 10_000;

/**
 * Charges writes to the ResourceQuotas of their namespace before they are performed. Quotas are updated by
 * compare-and-swap, so the counts are exact with any number of servers. Writes that arrive during an update are batched
 * into the next one; their number is bounded by the requests in flight.
 */
export class QuotaCharges {
  readonly #services: Pick<AdmissionServices, 'objects' | 'catalog' | 'registry' | 'clock'>;
  readonly #waiting = new Map<string, Waiting[]>();
  readonly #working = new Set<string>();

  constructor(services: Pick<AdmissionServices, 'objects' | 'catalog' | 'registry' | 'clock'>) {
    this.#services = services;
  }

  /**
   * Resolves when the write is allowed, with a function that takes the count back. Errors: ApiError when a quota does
   * not allow it.
   */
  async count(namespace: string, charge: Charge): Promise<() => Promise<void>> {
    const quotas = await this.#quotasOf(namespace);
    if (!quotas.some((quota) => countsIn(quota, charge.rules, charge.object))) return async () => undefined;
    const waiting = await this.#wait(namespace, charge);
    if (waiting.refusal !== undefined) throw waiting.refusal;
    return () => this.#takeBack(namespace, waiting);
  }

  #quotasOf(namespace: string): Promise<readonly ResourceQuota[]> {
    return this.#services.objects.list<ResourceQuota>('resourcequotas', namespace);
  }

  #wait(namespace: string, charge: Charge): Promise<Waiting> {
    return new Promise((resolve, reject) => {
      const cancel = this.#services.clock.after(TIMEOUT_MS, () =>
        reject(internalError('resource quota evaluation timed out')),
      );
      const waiting: Waiting = {
        ...charge,
        counted: new Map(),
        done: () => {
          cancel();
          resolve(waiting);
        },
      };
      this.#waiting.set(namespace, [...(this.#waiting.get(namespace) ?? []), waiting]);
      void this.#work(namespace);
    });
  }

  async #work(namespace: string): Promise<void> {
    if (this.#working.has(namespace)) return;
    this.#working.add(namespace);
    for (let batch = this.#take(namespace); batch.length > 0; batch = this.#take(namespace)) {
      try {
        for (const quota of await this.#quotasOf(namespace)) await this.#countIn(quota, batch);
      } catch (error) {
        for (const one of batch) one.refusal ??= error;
      }
      // One quota was charged before another rejected the write, so undo the first charge.
      for (const one of batch)
        if (one.refusal !== undefined) await this.#takeBack(namespace, one).catch(() => undefined);
      for (const one of batch) one.done();
    }
    this.#working.delete(namespace);
  }

  #take(namespace: string): readonly Waiting[] {
    const batch = this.#waiting.get(namespace) ?? [];
    this.#waiting.delete(namespace);
    return batch;
  }

  async #countIn(quota: ResourceQuota, batch: readonly Waiting[]): Promise<void> {
    const about = batch.filter(({ refusal, rules, object }) => refusal === undefined && countsIn(quota, rules, object));
    if (about.length === 0) return;
    let verdicts: readonly (readonly [Waiting, Verdict])[] = [];
    await this.#change(quota, (current) => {
      let used = parseAmounts(current.status.used);
      verdicts = about.map((one) => {
        const verdict = checkQuota(
          { ...current, status: { ...current.status, used: textsOf(used) } },
          one,
          this.#services.clock.wallMs(),
        );
        if (verdict.refusal === undefined && !one.dryRun) used = plus(used, verdict.amounts);
        return [one, verdict];
      });
      return used;
    });
    for (const [one, { refusal, amounts }] of verdicts) {
      if (refusal !== undefined) one.refusal = one.refuse(refusal);
      else if (!one.dryRun && amounts.size > 0) one.counted.set(quota.metadata.name ?? '', amounts);
    }
  }

  async #takeBack(namespace: string, { counted }: Waiting): Promise<void> {
    for (const [name, amounts] of counted) {
      counted.delete(name);
      await this.#change({ metadata: { name, namespace } }, ({ status }) => minus(parseAmounts(status.used), amounts));
    }
  }

  /** Writes the result of `usedOf` into the stored quota; a deleted quota is ignored. */
  async #change(
    { metadata }: Pick<ResourceQuota, 'metadata'>,
    usedOf: (current: ResourceQuota) => Amounts,
  ): Promise<void> {
    const { catalog, registry } = this.#services;
    const definition = catalog.lookup('', 'v1', 'resourcequotas');
    if (definition === undefined) return;
    const change = (current: KubeObject | undefined): KubeObject => {
      const quota = current as ResourceQuota;
      quota.status = { ...quota.status, used: textsOf(usedOf(quota)) };
      return quota as KubeObject;
    };
    const untilMs = this.#services.clock.wallMs() + TIMEOUT_MS;
    for (;;) {
      try {
        await registry.update(definition, metadata.namespace ?? '', metadata.name ?? '', change, {
          subresource: 'status',
        });
        return;
      } catch (error) {
        const reason = error instanceof ApiError ? error.reason : '';
        if (reason === 'NotFound') return;
        if (reason !== 'Conflict' || this.#services.clock.wallMs() > untilMs) throw error;
      }
    }
  }
}

interface Verdict {
  readonly refusal?: string;
  /** The amounts to count. */
  readonly amounts: Amounts;
}

/** Source: apiserver admission/plugin/resourcequota CheckRequest. */
function checkQuota(quota: ResourceQuota, charge: Charge, nowMs: number): Verdict {
  const { rules, object } = charge;
  const none: Amounts = new Map();
  const name = quota.metadata.name ?? '';
  const hard = parseAmounts(quota.status.hard);
  const used = parseAmounts(quota.status.used);
  const bounds = [...hard.keys()].filter(rules.isBound).sort();
  const problem = rules.problem?.(bounds, object);
  if (problem !== undefined) return { refusal: `failed quota: ${name}: ${problem}`, amounts: none };
  if (bounds.some((bound) => !used.has(bound)))
    return { refusal: `status unknown for quota: ${name}, resources: ${bounds.join(',')}`, amounts: none };
  const amounts = new Map([...growth(quota, charge, nowMs)].filter(([resource]) => hard.has(resource)));
  const total = plus(used, amounts);
  const exceeded = [...amounts.keys()]
    .filter((resource) => (total.get(resource)?.nanos ?? 0n) > (hard.get(resource)?.nanos ?? 0n))
    .sort();
  if (exceeded.length === 0 || charge.isForced) return { amounts };
  const text = (of: Amounts): string => {
    const texts = textsOf(of);
    return exceeded.map((resource) => `${resource}=${texts[resource] ?? '0'}`).join(',');
  };
  return {
    refusal: `exceeded quota: ${name}, requested: ${text(amounts)}, used: ${text(used)}, limited: ${text(hard)}`,
    amounts: none,
  };
}

/**
 * Returns the additional resources that a changed object uses. A decrease is found when the controller recounts the
 * quota.
 */
function growth(quota: ResourceQuota, { rules, object, old }: Charge, nowMs: number): Amounts {
  const usage = rules.usage(object, nowMs);
  const before = old !== undefined && countsIn(quota, rules, old) ? rules.usage(old, nowMs) : undefined;
  return new Map(
    [...usage].flatMap(([name, amount]) => {
      const nanos = amount.nanos - (before?.get(name)?.nanos ?? 0n);
      return nanos > 0n ? [[name, { ...amount, nanos }] as const] : [];
    }),
  );
}

function plus(amounts: Amounts, more: Amounts): Amounts {
  const sum = new Map(amounts);
  for (const [name, amount] of more) {
    const before = sum.get(name);
    sum.set(name, before === undefined ? amount : addQuantities(before, amount));
  }
  return sum;
}

const minus = (amounts: Amounts, less: Amounts): Amounts =>
  new Map(
    [...amounts].map(([name, amount]) => {
      const nanos = amount.nanos - (less.get(name)?.nanos ?? 0n);
      return [name, { ...amount, nanos: nanos < 0n ? 0n : nanos }];
    }),
  );

const textsOf = (amounts: Amounts): Record<string, string> =>
  Object.fromEntries([...amounts].map(([name, amount]) => [name, formatQuantity(amount)]));
