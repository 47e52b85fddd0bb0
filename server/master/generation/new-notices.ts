import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { Generation } from '../state/generation/generation.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { CALL, type Notice, readNotices } from '../state/generation/records.ts';

/** What is known about a generation's present age. */
export type Age = Partial<Record<'ageMs' | 'minAgeMs' | 'maxAgeMs', number | undefined>>;

/**
 * Finds the notices that have just been posted. A notice states its generation's age at the time of posting, and a
 * member that catches up receives it much later. Only two linearizable reads show that it was posted between them.
 */
export class NewNotices {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  #last: { readonly atMs: number; readonly notices: readonly Notice[] } | undefined;

  constructor(kv: KvClient, clock: Clock) {
    this.#kv = kv;
    this.#clock = clock;
  }

  /** Returns the generations that have posted a notice since the previous call, with their ages. Errors: StoreError. */
  async read(): Promise<readonly (readonly [Generation, Age])[]> {
    const atMs = this.#clock.nowMs();
    const notices = await readNotices(this.#kv, { ...CALL, serializable: false });
    const last = this.#last;
    this.#last = { atMs, notices };
    if (last === undefined) return [];
    const elapsedMs = this.#clock.nowMs() - last.atMs;
    return notices.flatMap(({ generation, ageMs }) => {
      const isOld = last.notices.some((old) => old.generation.id === generation.id && old.ageMs === ageMs);
      if (ageMs === undefined || isOld) return [];
      const age = elapsedMs <= GENERATION_LIMITS.freshMs ? { ageMs } : { minAgeMs: ageMs, maxAgeMs: ageMs + elapsedMs };
      return [[generation, age] as const];
    });
  }
}
