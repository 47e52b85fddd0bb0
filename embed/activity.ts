import type { KvClient } from '../etcd-client/kv-client.ts';
import { EMBED_LIMITS } from './limits.ts';

/**
 * Tracks the work in progress in a cluster's API servers at their I/O interfaces: store calls, calls of admission
 * webhooks, and yields of long-running work. All other work follows immediately from a response, an event or a timer.
 */
export class Activity {
  readonly #onCall: () => void;
  #pending = 0;
  #begun = 0;

  /** `onCall` is called when a store call begins. */
  constructor(onCall: () => void = () => undefined) {
    this.#onCall = onCall;
  }

  /** Whether a call is waiting for its response. */
  get isPending(): boolean {
    return this.#pending > 0;
  }

  /** Records an event that may trigger further work. */
  note(): void {
    this.#begun++;
  }

  /** Counts a call to another program as work in progress. */
  track(call: Promise<unknown>): void {
    this.#during(call);
  }

  /** Wraps `kv` so that its calls in progress are counted. Watches are not counted. */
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
   * Resolves after several event loop turns without activity, so that all work triggered by the last response has
   * begun. It counts turns rather than time, because the same work always takes the same number of turns. The wait is
   * bounded.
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
