import { ownText } from '../../base/own-text.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { type Compare, decodeKeyValue, EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { isNotAfter } from '../store/compares.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { type ObjectStore, rangeOf, valueBuffer } from '../store/object-store.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { turnKeyOf } from './markers.ts';

/**
 * A server with a slower link to the store loses every race for a quota that others keep charging. It then requests a
 * turn: it writes a key that all charges compare, and the other servers pause for the time that it names. Turns only
 * ensure progress, so their errors are ignored.
 */
export class QuotaTurns {
  readonly #store: ObjectStore;
  readonly #clock: Clock;
  readonly #namespace: string;
  readonly #key: string;
  /** The turns up to this revision are over, or are this writer's own. */
  #revision = 0;
  #usedMs = Number.NEGATIVE_INFINITY;

  constructor(store: ObjectStore, clock: Clock, namespace: string) {
    this.#store = store;
    this.#clock = clock;
    this.#namespace = ownText(namespace);
    this.#key = turnKeyOf(store.prefix, namespace);
  }

  /** Returns the condition that no other writer has a turn. After a rest, those before a quota's last write are over. */
  conditionAfter(quotaRevision: number): Compare {
    const nowMs = this.#clock.nowMs();
    if (nowMs > this.#usedMs + REGISTRY_LIMITS.quotaTurnMs) this.#revision = Math.max(this.#revision, quotaRevision);
    this.#usedMs = nowMs;
    return isNotAfter(this.#key, this.#revision);
  }

  /** Requests enough time for a few attempts of this duration. */
  async request(attemptMs: number): Promise<void> {
    const pauseMs = Math.min(Math.ceil(REGISTRY_LIMITS.quotaTurnAttempts * attemptMs), REGISTRY_LIMITS.quotaTurnMs);
    const put = { ...EMPTY_PUT_REQUEST, key: this.#key, value: Buffer.from(`${pauseMs} ${this.#namespace}`) };
    const response = await this.#store.kv.put(put, CALL).catch(() => undefined);
    this.#revision = response?.header?.revision ?? this.#revision;
  }

  /** Waits for the turn that another writer has requested. Returns false if there is no new one. */
  async giveWay(): Promise<boolean> {
    const response = await this.#store.kv.range(rangeOf({ key: this.#key }), CALL).catch(() => undefined);
    const turn = response?.kvs[0] && decodeKeyValue(response.kvs[0]);
    if (turn === undefined || turn.modRevision <= this.#revision) return false;
    this.#revision = turn.modRevision;
    const [pauseMs, namespace] = valueBuffer(turn).toString().split(' ');
    if (namespace === this.#namespace)
      await sleep(this.#clock, Math.min(Number(pauseMs) || 0, REGISTRY_LIMITS.quotaTurnMs));
    return true;
  }
}

const CALL = { timeoutMs: STORE_LIMITS.briefTimeoutMs };
