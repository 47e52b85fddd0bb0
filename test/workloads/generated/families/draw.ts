import type { Prng } from '../../../../base/prng.ts';
import type { Write } from '../steps.ts';

/** Draws the writes of one step. */
export type Move = () => Write | readonly Write[];

/** Draws the first steps of a scenario, and returns the moves that may follow. A repeated move is more likely. */
export type Family = (draw: Draw) => { readonly setup: readonly (readonly Write[])[]; readonly moves: readonly Move[] };

/** The random choices of one scenario. */
export class Draw {
  readonly namespace: string;
  readonly #random: Prng;

  constructor(random: Prng, namespace: string) {
    this.#random = random;
    this.namespace = namespace;
  }

  one<T extends readonly unknown[]>(...choices: T): T[number] {
    return this.#random.pick(choices);
  }

  /** Returns one of the choices every third time, and otherwise undefined, which leaves a field at its default. */
  maybe<T extends readonly unknown[]>(...choices: T): T[number] | undefined {
    return this.#random.chance(1 / 3) ? this.one(...choices) : undefined;
  }

  shuffled<T>(items: readonly T[]): readonly T[] {
    const left = [...items];
    return items.flatMap(() => left.splice(this.between(0, left.length - 1), 1));
  }

  between(low: number, high: number): number {
    return this.#random.between(low, high);
  }

  /** Returns a target that selects any existing object. */
  target(): number {
    return this.between(0, 59);
  }

  /** Returns the name of a cluster-scoped object of this scenario. */
  scoped(name: string): string {
    return `${this.namespace}-${name}`;
  }
}
