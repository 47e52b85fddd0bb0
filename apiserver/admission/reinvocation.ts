import { sameJson } from '../patch/json-patch.ts';
import type { Json } from '../scheme/json.ts';

/**
 * Tracks reinvocation for one request. If a webhook or policy changed the object, the plug-ins run a second time, and
 * the webhooks and policies that opted in are called again. Source: apiserver pkg/admission/reinvocation.go,
 * plugin/webhook/mutating/reinvocationcontext.go.
 */
export class Reinvocation {
  #round: 0 | 1 = 0;
  #isWanted = false;
  readonly #plugins = new Map<string, Reinvoked>();

  get round(): 0 | 1 {
    return this.#round;
  }

  /** Begins the second round if there has to be one. */
  next(): boolean {
    if (this.#round === 1 || !this.#isWanted) return false;
    this.#round = 1;
    return true;
  }

  /** Returns the calls that one plug-in has made. `object` is its input in this round. */
  of(plugin: string, object: Json): Reinvoked {
    const known = this.#plugins.get(plugin) ?? new Reinvoked(() => (this.#isWanted = true));
    this.#plugins.set(plugin, known);
    known.begin(this.#round, object);
    return known;
  }
}

/** The webhooks or policies of one plug-in, by name. */
export class Reinvoked {
  readonly #want: () => void;
  #round: 0 | 1 = 0;
  #asked = new Set<string>();
  readonly #due = new Set<string>();
  #left: Json = null;

  constructor(want: () => void) {
    this.#want = want;
  }

  begin(round: 0 | 1, object: Json): void {
    this.#round = round;
    if (round === 1 && this.#asked.size > 0 && !sameJson(this.#left, object)) this.#askAgain();
  }

  isDue(name: string): boolean {
    return this.#round === 0 || this.#due.has(name);
  }

  /**
   * Records a call. With `isEager` (`reinvocationPolicy: IfNeeded`), it is repeated if the object changes afterwards.
   */
  answered(name: string, { isEager, before, after }: { isEager: boolean; before: Json; after: Json }): void {
    if (!sameJson(before, after)) this.repeat();
    if (isEager) this.#asked.add(name);
  }

  /** Requests the second round, for all with `IfNeeded` that were invoked so far. */
  repeat(): void {
    this.#askAgain();
    this.#want();
  }

  /** Only webhooks and policies that were called can be reinvoked; without any, there is no state to compare. */
  end(object: Json): void {
    this.#left = this.#asked.size === 0 ? null : structuredClone(object);
  }

  #askAgain(): void {
    for (const name of this.#asked) this.#due.add(name);
    this.#asked = new Set();
  }
}
