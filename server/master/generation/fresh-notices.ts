import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { CALL, type Notice, readNotices } from '../state/generation/records.ts';

/**
 * Finds the notices that have just been posted. A notice states its generation's age at the time of posting, and a
 * member that catches up receives it much later. Only two linearizable reads show that it was posted between them.
 */
export class FreshNotices {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  #last: { readonly atMs: number; readonly notices: readonly Notice[] } | undefined;

  constructor(kv: KvClient, clock: Clock) {
    this.#kv = kv;
    this.#clock = clock;
  }

  /** Returns the notices with an age that are new since the previous call, if that was recent. Errors: StoreError. */
  async read(): Promise<readonly Notice[]> {
    const atMs = this.#clock.nowMs();
    const notices = await readNotices(this.#kv, { ...CALL, serializable: false });
    const last = this.#last;
    this.#last = { atMs, notices };
    if (last === undefined || this.#clock.nowMs() - last.atMs > GENERATION_LIMITS.freshMs) return [];
    return notices.filter(
      ({ generation, ageMs }) =>
        ageMs !== undefined && !last.notices.some((old) => old.generation.id === generation.id && old.ageMs === ageMs),
    );
  }
}
