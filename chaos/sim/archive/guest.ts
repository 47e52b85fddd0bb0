import { Archive } from '../../../backup/archive.ts';
import { ArchiveError } from '../../../backup/archive-error.ts';
import { INLINE_CODEC } from '../../../backup/format/codec.ts';
import { archiveKey } from '../../../backup/format/keys.ts';
import type { ArchiverLimits } from '../../../backup/limits.ts';
import type { ObjectStore } from '../../../backup/object-store.ts';
import { planPruning, prune } from '../../../backup/prune.ts';
import { planRestore } from '../../../backup/read/plan.ts';
import { MemoryStore } from '../../../backup/stores/memory-store.ts';
import { Archiver } from '../../../backup/write/archiver.ts';
import { messageOf } from '../../../base/error-message.ts';
import { Prng } from '../../../base/prng.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { checkArchive } from '../../checkers/archive.ts';
import type { Violations } from '../../checkers/operation.ts';
import type { Guest } from '../guest.ts';
import type { MemberRun } from '../sim-member.ts';
import type { World } from '../world.ts';
import { SimStore, type StoreFaults } from './store.ts';

/** Small enough for many segments, bases, audits and heartbeats in a run of seconds. */
export const LIMITS: Partial<ArchiverLimits> = {
  tickMs: 20,
  segmentMs: 100,
  segmentBytes: 4096,
  blockBytes: 512,
  entryBytes: 400,
  leastLogBytes: 30_000,
  requestBytes: 100,
  heartbeatMs: 500,
  auditMs: 700,
  followerMs: 400,
  retryMs: 50,
  baseRetryMs: 200,
};

const PROBE_MS = 5;
const CATCH_UP_MS = 30_000;

/**
 * An archiver in the process of every member, on one object store. In a `harsh` run, uploads get lost, tails may be
 * small and an operator prunes. Otherwise requests only fail, and the archive must have no gap.
 */
export class Archivers implements Guest {
  readonly #world: World;
  readonly #prng: Prng;
  readonly #isHarsh: boolean;
  readonly #faults: StoreFaults;
  readonly #tailBytes: number;
  readonly #objects = new MemoryStore();
  readonly #secret: Uint8Array | undefined;
  readonly #attached = new WeakSet<MemberRun>();
  #isClosed = false;

  constructor(world: World, prng: Prng, { isHarsh }: { readonly isHarsh: boolean }) {
    this.#world = world;
    this.#prng = prng;
    this.#isHarsh = isHarsh;
    this.#faults = { failed: prng.pick([0, 0.02, 0.1]), outage: 0.005, lost: isHarsh ? prng.pick([0, 0.05]) : 0 };
    this.#tailBytes = isHarsh && prng.chance(0.5) ? 8192 : 2 ** 26;
    this.#secret = prng.chance(0.5) ? prng.bytes(32) : undefined;
    this.#attach();
    if (isHarsh && prng.chance(0.5)) void this.#keepPruning();
  }

  async finish(): Promise<Violations> {
    const { clock, log } = this.#world;
    const archive = this.#archiveOn(this.#objects);
    const revision = log.last;
    const reached = (): Promise<number> =>
      planRestore(archive, { type: 'latest' }).then(
        ({ end, warnings }) => (warnings.length === 0 ? end.revision : 0),
        () => 0,
      );
    const untilMs = clock.nowMs() + CATCH_UP_MS;
    while ((await reached()) < revision && clock.nowMs() < untilMs) await clock.sleep(100);
    this.#isClosed = true;
    if ((await reached()) < revision) return [`archive: revision ${revision} cannot be restored after healing`];
    const allowed = { mayLose: this.#faults.lost > 0, mayHaveGaps: this.#isHarsh };
    return checkArchive(archive, { log, prng: this.#prng, ...allowed }).catch((error: unknown) => [
      `archive: ${messageOf(error)}`,
    ]);
  }

  #archiveOn(store: ObjectStore): Archive {
    const keys = this.#secret === undefined ? [] : [archiveKey(this.#secret)];
    return new Archive(store, { keys, codec: INLINE_CODEC, random: new Prng(this.#prng.uint32()) });
  }

  #attach(): void {
    const world = this.#world;
    if (this.#isClosed || world.isStopped) return;
    for (const { name, running } of world.members) {
      if (running === undefined || this.#attached.has(running)) continue;
      this.#attached.add(running);
      const prng = new Prng(this.#prng.uint32());
      const store = new SimStore(this.#objects, { world, clock: running.clock, prng, faults: this.#faults });
      const note: Logger['info'] = (fields, message) =>
        world.note(() => `${name} ${message} ${JSON.stringify(fields)}`);
      new Archiver(running.member, {
        archive: this.#archiveOn(store),
        logger: { info: note, warn: note, error: note },
        limits: { ...LIMITS, tailBytes: this.#tailBytes },
      });
    }
    world.clock.after(PROBE_MS, () => this.#attach());
  }

  async #keepPruning(): Promise<void> {
    const world = this.#world;
    const { clock } = world;
    const archive = this.#archiveOn(this.#objects);
    for (await clock.sleep(1500); !world.isOver; await clock.sleep(1500)) {
      try {
        const retention = { allMs: 1000, daily: 1, monthly: 0 };
        for (const pruning of await planPruning(archive, retention, { nowMs: clock.wallMs() }))
          await prune(archive, pruning);
      } catch (error) {
        const isEmpty = error instanceof ArchiveError && error.code === 'OUT_OF_RANGE';
        if (!isEmpty) world.verdicts.push(['guest', [`archive: pruning failed: ${messageOf(error)}`]]);
      }
    }
  }
}
