import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { using, withTimeout } from '../../host/wait.ts';
import type { Generation } from '../state/generation/generation.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { CALL, type Notice, postNotice, readGeneration } from '../state/generation/records.ts';
import { type ArchiveAccess, type Archived, ArchiveWatch, archiveGeneration, NO_TIMELINE } from './archived.ts';

/** How a master reaches other masters and the archive. */
export interface ScoutIo {
  readonly clock: Clock;
  /** Connects to a member. Both sides must prove that they have the store's CA. */
  connect(url: string): KvClient;
  /** Returns undefined if the master has no archive. The caller closes the store. */
  openArchive(): ArchiveAccess | undefined;
}

/** A master that has responded. */
export interface Peer {
  readonly url: string;
  readonly generation: Generation;
  readonly hasQuorum: boolean;
}

/** Exchanges generations with other masters and the archive. Every call ends within a deadline, and none fails. */
export class Scout {
  readonly #io: ScoutIo;
  readonly #watch = new ArchiveWatch();
  #isArchiveBusy = false;

  constructor(io: ScoutIo) {
    this.#io = io;
  }

  /** Returns the master at a URL, or undefined if it does not respond. */
  ask(url: string): Promise<Peer | undefined> {
    return this.#call(url, async (kv) => {
      const [{ generation }, { leader, isLearner }] = await Promise.all([readGeneration(kv), kv.status(CALL)]);
      // A learner may not have received the record yet.
      return isLearner ? undefined : { url, generation, hasQuorum: leader !== 0n };
    });
  }

  /** Tries to leave a notice with the master at a URL. */
  async notify(url: string, notice: Notice): Promise<void> {
    await this.#call(url, (kv) => postNotice(kv, notice));
  }

  /** Returns the archive's generations, or undefined if it is unreachable, is empty or there is none. */
  async readArchive(): Promise<Archived | undefined> {
    const archived = await this.#useArchive((access) => this.#watch.read(access));
    // An unmounted directory is empty too, and the generations in it would seem new when it returns.
    return [...(archived?.keys() ?? [])].some((timeline) => timeline !== NO_TIMELINE) ? archived : undefined;
  }

  /** Tries to add a generation to a timeline. */
  async archive(generation: Generation, timeline: number): Promise<void> {
    await this.#useArchive((access) => archiveGeneration(access, { generation, timeline }));
    this.#watch.forget();
  }

  async #call<T>(url: string, work: (kv: KvClient) => Promise<T>): Promise<T | undefined> {
    try {
      return await using(this.#io.connect(url), work);
    } catch {
      return undefined;
    }
  }

  /**
   * Runs `work` on the archive, or returns undefined if that is absent, busy, late or failing. A request to a hung
   * mount cannot be canceled and occupies a thread, so at most one is in progress.
   */
  async #useArchive<T>(work: (access: ArchiveAccess) => Promise<T>): Promise<T | undefined> {
    if (this.#isArchiveBusy) return undefined;
    let access: ArchiveAccess | undefined;
    try {
      access = this.#io.openArchive();
      if (access === undefined) return undefined;
      this.#isArchiveBusy = true;
      const done = work(access).finally(() => {
        this.#isArchiveBusy = false;
      });
      return await withTimeout<T | undefined>(this.#io.clock, GENERATION_LIMITS.archiveMs, done, () => undefined);
    } catch {
      return undefined; // The archiver reports the archive's failures.
    } finally {
      access?.store.close();
    }
  }
}
