import type { CancelSignal } from '../base/cancel.ts';
import { currentHeader } from '../etcd-client/current-header.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../io/interfaces.ts';
import { MIRROR_LIMITS } from './limits.ts';
import { SourceHealth } from './source-health.ts';

/** One member of the followed store, and its cluster's state at the time of a linearizable call. */
export interface Contact {
  readonly kv: KvClient;
  readonly clusterId: bigint;
  readonly revision: number;
}

/** The followed store. It outlives each copy. */
export class MirrorSource {
  readonly health: SourceHealth;
  readonly #members: readonly KvClient[];

  /** Each client has one endpoint, so that the member that is verified is also the one that is watched. */
  constructor(members: readonly KvClient[], parts: { readonly clock: Clock; readonly logger: Logger }) {
    this.#members = members;
    this.health = new SourceHealth('the store', parts);
  }

  /** Returns the member that answers first. Errors: StoreError. */
  connect(signal: CancelSignal): Promise<Contact> {
    const first = Promise.any(this.#members.map((kv) => contact(kv, signal)));
    return this.health.observe(first.catch(({ errors }: AggregateError) => Promise.reject(errors[0])));
  }

  /** Calls one member again. Errors: StoreError. */
  probe(kv: KvClient, signal: CancelSignal): Promise<Contact> {
    return this.health.observe(contact(kv, signal));
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map((kv) => kv.close()));
  }
}

async function contact(kv: KvClient, signal: CancelSignal): Promise<Contact> {
  // A linearizable call, so that a lagging member is not mistaken for a store that went back in time.
  const { clusterId, revision } = await currentHeader(kv, { timeoutMs: MIRROR_LIMITS.callMs, signal });
  return { kv, clusterId, revision };
}
