import { messageOf } from '../base/error-message.ts';
import type { Clock, Logger } from '../io/interfaces.ts';
import { MIRROR_LIMITS } from './limits.ts';

interface HealthParts {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How well a store or a Kubernetes cluster is followed. It outlives each copy. */
export class SourceHealth {
  /** What is followed, as messages name it. */
  readonly name: 'the store' | 'the cluster';
  readonly #clock: Clock;
  readonly #logger: Logger;
  #isReachable = false;
  #failure: string | undefined;
  #currentAtMs: number | undefined;
  readonly #startedAtMs: number;

  constructor(name: SourceHealth['name'], { clock, logger }: HealthParts) {
    this.name = name;
    this.#clock = clock;
    this.#logger = logger;
    this.#startedAtMs = clock.nowMs();
  }

  get isReachable(): boolean {
    return this.#isReachable;
  }

  /** The reason why the source is not followed, after an attempt has failed. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Whether the copy is known to have equalled the source a moment ago. */
  get isCurrent(): boolean {
    return this.#failure === undefined && this.#currentAtMs !== undefined && this.#ageMs < MIRROR_LIMITS.freshMs;
  }

  /** The age of the oldest write that the copy may lack. */
  get lagMs(): number {
    return this.isCurrent ? 0 : this.#ageMs;
  }

  get #ageMs(): number {
    return this.#clock.nowMs() - (this.#currentAtMs ?? this.#startedAtMs);
  }

  /** Records that the copy has all writes from before `atMs`, on the monotonic clock. */
  confirm(atMs: number): void {
    if (this.#failure !== undefined) this.#logger.info({}, `following ${this.name} again`);
    this.#failure = undefined;
    this.#currentAtMs = atMs;
  }

  /** Records why the source is not followed, and logs the first failure of a series. */
  fail(error: unknown): void {
    if (this.#failure === undefined) this.#logger.error({ error: messageOf(error) }, `cannot follow ${this.name}`);
    this.#failure = messageOf(error);
  }

  /** Records whether a call to the source succeeds, and returns it. */
  async observe<T>(call: Promise<T>): Promise<T> {
    this.#isReachable = await call.then(Boolean, () => false);
    return call;
  }
}
