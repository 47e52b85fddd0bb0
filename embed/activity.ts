import type { KvClient } from '../client/kv-client.ts';
import { EMBED_LIMITS } from './limits.ts';

/**
 * What the API servers of a cluster have under way, counted at their I/O interfaces: calls of the store, and turns that long work
 * leaves to others. Everything else that they do follows at once from an answer, an event or a timer.
 */
export class Activity {
  readonly #onCall: () => void;
  #pending = 0;
  #begun = 0;

  /** `onCall`: a call of the store begins. */
  constructor(onCall: () => void = () => undefined) {
    this.#onCall = onCall;
  }

  /** Whether a call of the store waits for its answer. */
  get isPending(): boolean {
    return this.#pending > 0;
  }

  /** Something happened that other things may follow. */
  note(): void {
    this.#begun++;
  }

  /** `kv`, whose calls are counted while they are under way; watches are not. */
  counted(kv: KvClient): KvClient {
    return new Proxy(kv, {
      get: (target, name) => {
        const method: unknown = Reflect.get(target, name, target);
        if (typeof method !== 'function') return method;
        return (...args: unknown[]): unknown => this.#during(Reflect.apply(method, target, args));
      },
    });
  }

  /**
   * Resolves when nothing was under way for some turns of the event loop, so that whatever follows from the last answer
   * has begun. Turns are counted, not time: the same work takes the same number of them. Work that never ends is not
   * waited for beyond a bound.
   */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      let [begun, quiet, turns] = [this.#begun, 0, 0];
      const look = (): void => {
        quiet = this.#pending === 0 && this.#begun === begun ? quiet + 1 : 0;
        begun = this.#begun;
        if (quiet >= EMBED_LIMITS.quietTurns || ++turns >= EMBED_LIMITS.longestTurns) resolve();
        else setImmediate(look);
      };
      setImmediate(look);
    });
  }

  #during(answer: unknown): unknown {
    this.#begun++;
    if (!(answer instanceof Promise)) return answer;
    this.#pending++;
    this.#onCall();
    const ended = (): void => {
      this.#pending--;
      this.#begun++;
    };
    answer.then(ended, ended);
    return answer;
  }
}
