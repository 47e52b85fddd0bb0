import type { CancelSignal } from '../base/cancel.ts';
import { messageOf } from '../base/error-message.ts';
import { currentHeader } from '../etcd-client/current-header.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../io/interfaces.ts';
import { MIRROR_LIMITS } from './limits.ts';

/** One member of the followed store, and its cluster's state at the time of a linearizable call. */
export interface Contact {
  readonly kv: KvClient;
  readonly clusterId: bigint;
  readonly revision: number;
}

/** The followed store, and how well it is followed. It outlives each copy. */
export class MirrorSource {
  readonly #members: readonly KvClient[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  #isReachable = false;
  #failure: string | undefined;
  #currentAtMs: number | undefined;
  readonly #startedAtMs: number;

  /** Each client has one endpoint, so that the member that is verified is also the one that is watched. */
  constructor(members: readonly KvClient[], { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#members = members;
    this.#clock = clock;
    this.#logger = logger;
    this.#startedAtMs = clock.nowMs();
  }

  get isReachable(): boolean {
    return this.#isReachable;
  }

  /** The reason why the store is not followed, after an attempt has failed. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Whether the copy is known to have equalled the store a moment ago. */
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

  /** Returns the member that answers first. Errors: StoreError. */
  connect(signal: CancelSignal): Promise<Contact> {
    const first = Promise.any(this.#members.map((kv) => contact(kv, signal)));
    return this.#observe(first.catch(({ errors }: AggregateError) => Promise.reject(errors[0])));
  }

  /** Calls one member again. Errors: StoreError. */
  probe(kv: KvClient, signal: CancelSignal): Promise<Contact> {
    return this.#observe(contact(kv, signal));
  }

  /** Records that the copy has all writes from before `atMs`, on the monotonic clock. */
  confirm(atMs: number): void {
    if (this.#failure !== undefined) this.#logger.info({}, 'following the store again');
    this.#failure = undefined;
    this.#currentAtMs = atMs;
  }

  /** Records why the store is not followed, and logs the first failure of a series. */
  fail(error: unknown): void {
    if (this.#failure === undefined) this.#logger.error({ error: messageOf(error) }, 'cannot follow the store');
    this.#failure = messageOf(error);
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map((kv) => kv.close()));
  }

  async #observe(call: Promise<Contact>): Promise<Contact> {
    this.#isReachable = await call.then(Boolean, () => false);
    return call;
  }
}

async function contact(kv: KvClient, signal: CancelSignal): Promise<Contact> {
  // A linearizable call, so that a lagging member is not mistaken for a store that went back in time.
  const { clusterId, revision } = await currentHeader(kv, { timeoutMs: MIRROR_LIMITS.callMs, signal });
  return { kv, clusterId, revision };
}
