import type { Amounts } from './requests.ts';

/** Amounts in the form in which nodes are compared. Every node is asked for the first three, so they are fields. */
export class Resources {
  cpu = 0;
  memory = 0;
  pods = 0;
  /** Undefined while there are none. */
  others: Map<string, number> | undefined;

  constructor(amounts: Amounts = NONE) {
    for (const [name, amount] of amounts) {
      if (name === 'cpu' || name === 'memory' || name === 'pods') this[name] = amount;
      else (this.others ??= new Map()).set(name, amount);
    }
  }

  other(name: string): number {
    return this.others?.get(name) ?? 0;
  }

  add({ cpu, memory, pods, others }: Resources, sign: 1 | -1 = 1): this {
    this.cpu += sign * cpu;
    this.memory += sign * memory;
    this.pods += sign * pods;
    for (const [name, amount] of others ?? NONE) {
      const sum = this.other(name) + sign * amount;
      if (sum === 0) this.others?.delete(name);
      else (this.others ??= new Map()).set(name, sum);
    }
    return this;
  }

  /** Reports whether an amount is so large that it has lost digits, which a subtraction would not bring back. */
  isRounded(): boolean {
    return [this.cpu, this.memory, ...(this.others?.values() ?? [])].some((one) => one > Number.MAX_SAFE_INTEGER);
  }
}

const NONE: Amounts = new Map();
const known = new WeakMap<Amounts, Resources>();

/** The Pods of a workload often share their amounts, and then also share the result, which must not be changed. */
export function resourcesOf(amounts: Amounts): Resources {
  let resources = known.get(amounts);
  if (resources === undefined) known.set(amounts, (resources = new Resources(amounts)));
  return resources;
}
