import { type Amounts, greatest, sumAmounts } from '../../../apiserver/api/core/pod-spec/resources.ts';

/** A write is assumed to be stored within this time after its charge, or never. */
export const WRITE_MS = 10_000;
/**
 * A quota that keeps changing loses the surplus that every recount has found for this long. A recount that sees an
 * object before its charge finds too little, which delays the rest by another period.
 */
export const SURPLUS_MS = 60_000;

/** The result of a recount, to be applied to the usage that the quota records at the time of the write. */
export interface Correction {
  /** The usage of the existing objects. */
  readonly counted: Amounts;
  /** The amounts that no longer need to be recorded, in billionths. */
  readonly released: ReadonlyMap<string, bigint>;
}

/** The usage that a quota records. */
export interface Recorded {
  readonly used: Amounts;
  /** The quota's resourceVersion. */
  readonly version: string | undefined;
}

/**
 * Decides how far the recorded usage of one ResourceQuota may be lowered.
 *
 * Admission charges a write before it is stored, so the record may exceed the usage of the existing objects. Dropping
 * that surplus would drop the charges of writes in progress, and admit too many others. The ledger therefore releases
 * at once only what it has seen an object give up. Any other surplus, such as the charge of a killed server, must expire.
 */
export class QuotaLedger {
  /** The last known usage of each object, by ID. */
  readonly #usages = new Map<string, Amounts>();
  /** By resource name: what objects have given up since the last recount. */
  #released = new Map<string, bigint>();
  /** By resource name: the least surplus of the recounts since a time. */
  #surpluses = new Map<string, { readonly nanos: bigint; readonly sinceMs: number }>();
  #unchanged: { readonly version: string | undefined; readonly sinceMs: number } | undefined;

  /** The time from which a recount can release a surplus, or Infinity. */
  get nextExpiryMs(): number {
    if (this.#surpluses.size === 0 || this.#unchanged === undefined) return Infinity;
    const expiries = [...this.#surpluses.values()].map(({ sinceMs }) => sinceMs + SURPLUS_MS);
    return Math.min(this.#unchanged.sinceMs + WRITE_MS, ...expiries);
  }

  /** Records the usage of an object; undefined if it is deleted or outside the quota's scopes. */
  observe(id: string, usage: Amounts | undefined): void {
    for (const [name, { nanos }] of this.#usages.get(id) ?? []) this.#release(name, nanos - nanosOf(usage, name));
    if (usage === undefined) this.#usages.delete(id);
    else this.#usages.set(id, usage);
  }

  /**
   * Compares the usage of all existing objects, by ID, with the record. Each release is returned once; if the caller
   * fails to write it, it becomes a surplus.
   */
  recount(usages: ReadonlyMap<string, Amounts>, { used, version }: Recorded, nowMs: number): Correction {
    for (const id of new Set([...this.#usages.keys(), ...usages.keys()])) this.observe(id, usages.get(id));
    if (this.#unchanged === undefined || this.#unchanged.version !== version)
      this.#unchanged = { version, sinceMs: nowMs };
    const isQuiet = nowMs >= this.#unchanged.sinceMs + WRITE_MS;
    const counted = sumAmounts([...usages.values()]);
    const earlier = this.#surpluses;
    this.#surpluses = new Map();
    for (const [name, { nanos: recorded }] of used) {
      const surplus = recorded - (this.#released.get(name) ?? 0n) - nanosOf(counted, name);
      if (surplus <= 0n) continue;
      const { nanos, sinceMs } = earlier.get(name) ?? { nanos: surplus, sinceMs: nowMs };
      const least = nanos < surplus ? nanos : surplus;
      if (isQuiet) this.#release(name, surplus);
      else if (nowMs >= sinceMs + SURPLUS_MS) this.#release(name, least);
      else this.#surpluses.set(name, { nanos: least, sinceMs });
    }
    const released = this.#released;
    this.#released = new Map();
    return { counted, released };
  }

  #release(name: string, nanos: bigint): void {
    if (nanos > 0n) this.#released.set(name, (this.#released.get(name) ?? 0n) + nanos);
  }
}

/** Returns the recorded usage without the released amounts, but at least the counted usage. */
export function corrected(recorded: Amounts, { counted, released }: Correction): Amounts {
  const lowered = [...recorded]
    .map(([name, amount]) => [name, { ...amount, nanos: amount.nanos - (released.get(name) ?? 0n) }] as const)
    .filter(([, { nanos }]) => nanos > 0n);
  return greatest([counted, new Map(lowered)]);
}

const nanosOf = (amounts: Amounts | undefined, name: string): bigint => amounts?.get(name)?.nanos ?? 0n;
