import type { Archive } from '../../../backup/archive.ts';
import { ArchiveError } from '../../../backup/archive-error.ts';
import { type ArchiveKey, archiveKey } from '../../../backup/format/keys.ts';
import { listTimeline, removeTimeline } from '../../../backup/prune.ts';
import { MemoryStore } from '../../../backup/stores/memory-store.ts';
import { messageOf } from '../../../base/error-message.ts';
import { Prng } from '../../../base/prng.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { requestBase } from '../../../server/master/backup/bases.ts';
import { checkNewestPoint } from '../../checkers/archive.ts';
import type { Violations } from '../../checkers/operation.ts';
import type { Guest } from '../guest.ts';
import type { MemberRun } from '../sim-member.ts';
import type { World } from '../world.ts';
import { runCopy } from './copy.ts';
import { FILES, type MasterParts, openSimArchive, PROOF_INTERVAL_MS, ProvingMaster } from './proving-master.ts';
import { SimStore, type StoreFaults } from './store.ts';

/** How long after harm the status may still be healthy: the two intervals for which a proof counts, and some slack. */
const NOTICE_MS = 2 * PROOF_INTERVAL_MS + 1000;
/** How long the backup of a healed cluster may take to become healthy without an operator. */
const REPAIR_MS = 30_000;
/** The newest point must include the writes that are older than this. */
const LAG_MS = 2000;
const PROBE_MS = 20;
const CHECK_MS = 500;

/**
 * Masters that archive and prove their backup while objects expire or rot, keys change and copies are restored. Within
 * `NOTICE_MS` of each event, the newest point restores exactly or the status is unhealthy. In the end it is healthy.
 */
export class ArchiveLifecycle implements Guest {
  readonly #world: World;
  readonly #prng: Prng;
  readonly #objects = new MemoryStore();
  /** When each object was first seen. */
  readonly #storedMs = new Map<string, number>();
  readonly #masters = new Map<MemberRun, ProvingMaster>();
  readonly #settings: Pick<MasterParts, 'retention' | 'scrubObjects'> & { readonly faults: StoreFaults };
  readonly #violations: string[] = [];
  readonly #operating: Promise<unknown>;
  /** The operator's key file. */
  #keys: readonly ArchiveKey[];
  #harmedMs = 0;
  #isClosed = false;

  constructor(world: World, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
    this.#keys = [archiveKey(prng.bytes(32))];
    this.#settings = {
      retention: prng.pick([undefined, { allMs: 4000, daily: 1, monthly: 0 }]),
      scrubObjects: prng.pick([0, 4]),
      faults: { failed: prng.pick([0, 0.002]), outage: prng.pick([0, 0.0005]), lost: 0 },
    };
    this.#probe();
    this.#operating = Promise.all([this.#operate(), this.#keepChecking()]);
  }

  async finish(): Promise<Violations> {
    const { clock } = this.#world;
    await this.#operating;
    const findFault = async (): Promise<string | undefined> => this.#findProblems()[0] ?? (await this.#tryRestore());
    const untilMs = clock.nowMs() + REPAIR_MS;
    let fault = await findFault();
    for (; fault !== undefined && clock.nowMs() < untilMs; fault = await findFault()) await clock.sleep(CHECK_MS);
    if (fault !== undefined) this.#violations.push(`the backup has not recovered after healing: ${fault}`);
    this.#isClosed = true;
    for (const master of this.#masters.values()) master.stop();
    return this.#violations.slice(0, 1).map((text) => `archive: ${text}`);
  }

  #probe(): void {
    const world = this.#world;
    if (this.#isClosed || world.isStopped) return;
    for (const run of this.#masters.keys()) if (run.isOver) this.#masters.delete(run);
    for (const { name, running: run } of world.members) {
      if (run === undefined || this.#masters.has(run)) continue;
      const prng = new Prng(this.#prng.uint32());
      const store = new SimStore(this.#objects, { world, clock: run.clock, prng, faults: this.#settings.faults });
      const parts = { ...this.#settings, name, run, store, prng, logger: this.#createLogger(name) };
      this.#masters.set(run, new ProvingMaster(parts, this.#keys));
    }
    for (const name of this.#objects.objects.keys())
      if (!this.#storedMs.has(name)) this.#storedMs.set(name, world.clock.nowMs());
    world.clock.after(PROBE_MS, () => this.#probe());
  }

  async #keepChecking(): Promise<void> {
    const { clock } = this.#world;
    for (; !this.#world.isOver; await clock.sleep(CHECK_MS)) {
      if (clock.nowMs() - this.#harmedMs < NOTICE_MS || this.#findProblems().length > 0) continue;
      const fault = await this.#tryRestore();
      this.#world.note(() => `archive: the status is healthy, and ${fault ?? 'the restore is exact'}`);
      if (fault !== undefined) this.#violations.push(`at ${clock.nowMs()} ms the status is healthy, but ${fault}`);
    }
  }

  #findProblems(): readonly string[] {
    const { leader } = this.#world;
    const master = leader?.running === undefined || leader.isPaused ? undefined : this.#masters.get(leader.running);
    return master?.findProblems() ?? ['no-quorum'];
  }

  /** Restores as after the loss of all masters. Returns what is wrong. */
  async #tryRestore(): Promise<string | undefined> {
    const { log, revisionMs, clock } = this.#world;
    const [leastRevision = 1] = [...revisionMs].findLast(([, atMs]) => atMs < clock.nowMs() - LAG_MS) ?? [];
    return (await checkNewestPoint(this.#openArchive(), { log, leastRevision, files: FILES }))[0];
  }

  async #operate(): Promise<void> {
    const [world, prng] = [this.#world, this.#prng];
    const events = Object.entries({
      'objects expire': () => this.#expire(prng.pick([0, 1000, 3000, 10_000])),
      'an object rots': () => this.#damage(),
      'the key changes': () => this.#changeKey(),
      'a copy is restored': () => this.#restoreCopy(),
      'a base is requested': () => this.#requestBase(),
    });
    // Some events meet the repair of the previous one.
    const pause = (): Promise<void> => world.clock.sleep(prng.chance(0.3) ? 1000 * prng.unit() : NOTICE_MS + 2000);
    for (await world.clock.sleep(3000); !world.isOver; await pause()) {
      const [what, happen] = prng.pick(events);
      world.noteFault(`archive: ${what}`);
      this.#harmedMs = world.clock.nowMs();
      await happen();
    }
  }

  #expire(ageMs: number): void {
    for (const [name, storedMs] of this.#storedMs) {
      if (this.#world.clock.nowMs() - storedMs < ageMs) continue;
      this.#objects.objects.delete(name);
      this.#storedMs.delete(name);
    }
  }

  #damage(): void {
    const { objects } = this.#objects;
    const kind = this.#prng.pick(['/base/', '/log/', '/log/', '/files/', 'timelines/']);
    const [name, content] = [...objects].findLast(([each]) => each.includes(kind)) ?? [];
    if (name === undefined || content === undefined) return;
    const rotten = Buffer.from(content).fill(0xaa, content.length >> 1);
    objects.set(name, this.#prng.chance(0.3) ? Buffer.alloc(0) : rotten);
  }

  /** Rotates the key as the manual says, and discards the old one when the status is healthy again. */
  async #changeKey(): Promise<void> {
    const [world, old, added] = [this.#world, this.#keys, archiveKey(this.#prng.bytes(32))];
    await this.#roll([...old, added]);
    await this.#roll([added, ...old]);
    while (this.#findProblems().length > 0 && !world.isOver) await world.clock.sleep(CHECK_MS);
    if (!world.isOver) await this.#roll([added]);
  }

  async #roll(keys: readonly ArchiveKey[]): Promise<void> {
    const world = this.#world;
    const isFrozen = (run: object): boolean => world.members.some((each) => each.running === run && each.isPaused);
    this.#keys = keys;
    for (const [run, master] of [...this.#masters]) {
      // A rollout waits for a frozen master, whose uploads in progress use its old keys.
      while (isFrozen(run) && !world.isOver) await world.clock.sleep(PROBE_MS);
      if (!run.isOver) master.useKeys(keys);
      await world.clock.sleep(300);
    }
  }

  /** Runs a copy, and later removes its timeline, as the status advises. */
  async #restoreCopy(): Promise<void> {
    const { clock } = this.#world;
    const archive = this.#openArchive();
    const logger = this.#createLogger('copy');
    try {
      const id = await runCopy(archive, { clock, logger, prng: new Prng(this.#prng.uint32()) });
      await clock.sleep(this.#prng.pick([0, NOTICE_MS + 1000]));
      for (const { number } of (await archive.timelines()).filter((timeline) => timeline.id === id))
        await removeTimeline(archive, { number, objects: await listTimeline(archive, number) });
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      logger.info({}, `cannot be restored: ${error.message}`);
    }
  }

  #requestBase(): void {
    const run = this.#world.someMember(this.#prng)?.run;
    if (run === undefined) return;
    requestBase(run.client, { clock: run.clock, timeoutMs: REPAIR_MS }).catch((error: unknown) =>
      this.#world.note(() => `archive: ${messageOf(error)}`),
    );
  }

  #openArchive(): Archive {
    return openSimArchive(this.#objects, this.#keys, this.#prng);
  }

  #createLogger(name: string): Logger {
    const note: Logger['info'] = (fields, text) => this.#world.note(() => `${name} ${text} ${JSON.stringify(fields)}`);
    return { info: note, warn: note, error: note };
  }
}
