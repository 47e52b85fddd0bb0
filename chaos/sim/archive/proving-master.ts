import { Archive } from '../../../backup/archive.ts';
import { type Files, newestFiles } from '../../../backup/files.ts';
import { INLINE_CODEC } from '../../../backup/format/codec.ts';
import type { ArchiveKey } from '../../../backup/format/keys.ts';
import type { ObjectStore } from '../../../backup/object-store.ts';
import type { Retention } from '../../../backup/prune.ts';
import { planRestore } from '../../../backup/read/plan.ts';
import { memoryBackend } from '../../../backup/read/replay-space.ts';
import { fromAnyBase, restoreInto } from '../../../backup/read/restore.ts';
import { Archiver } from '../../../backup/write/archiver.ts';
import { utf8Bytes } from '../../../base/bytes.ts';
import { Prng } from '../../../base/prng.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { serveBases } from '../../../server/master/backup/bases.ts';
import { Prover } from '../../../server/master/backup/prover.ts';
import { type DrillResult, evaluateDrill } from '../../../server/master/backup/verdict.ts';
import { diagnoseBackup } from '../../../server/master/status/backup.ts';
import type { ActiveRun } from '../sim-member.ts';
import { LIMITS } from './guest.ts';

/** The stand-in for the masters' certificates and keys. */
export const FILES: Files = new Map([['ca.key', utf8Bytes('the CA')]]);
export const PROOF_INTERVAL_MS = 2000;
const TIMES = { renewMs: 400, claimMs: 1200, leaderMs: 600, retryMs: 400, graceMs: 0 };
const TEND_MS = 100;
/** The status tolerates a lag of a minute, and here one of a second. */
const LAG_SCALE = 60;

export interface MasterParts {
  readonly name: string;
  readonly run: ActiveRun;
  readonly store: ObjectStore;
  readonly logger: Logger;
  readonly prng: Prng;
  readonly retention: Retention | undefined;
  /** With 0, only a proof finds a damaged segment, as in a chain that is too long to be read back soon. */
  readonly scrubObjects: number;
}

/** Opens an archive that uses no thread. */
export const openSimArchive = (store: ObjectStore, keys: readonly ArchiveKey[], prng: Prng): Archive =>
  new Archive(store, { keys, codec: INLINE_CODEC, random: new Prng(prng.uint32()) });

/** The archiver and the prover in one process of a master. */
export class ProvingMaster {
  readonly #parts: MasterParts;
  readonly #prover: Prover;
  #current: { readonly archive: Archive; readonly archiver: Archiver };
  #isStopped = false;

  constructor(parts: MasterParts, keys: readonly ArchiveKey[]) {
    const { name, run, logger } = parts;
    this.#parts = parts;
    this.#current = this.#open(keys);
    this.#prover = new Prover({
      kv: run.client,
      clock: run.clock,
      logger,
      name,
      times: TIMES,
      backup: () => ({ ...this.#current.archiver.status(), intervalMs: PROOF_INTERVAL_MS }),
      drill: (goal) => evaluateDrill(drill(this.#current.archive.withFirstKey(), goal.timeline), goal),
    });
    void this.#keepTending();
  }

  /** Replaces the archiver, as a change of the cluster's settings does. */
  useKeys(keys: readonly ArchiveKey[]): void {
    const { archiver } = this.#current;
    this.#current = this.#open(keys);
    void archiver.close();
  }

  /** Returns the problems that `keelson status` reports while this master leads. */
  findProblems(): readonly string[] {
    const { timeline, revision, lagMs, isFailing, isBroken, isConflict } = this.#current.archiver.status();
    const proof = { proven: this.#prover.status()?.isProven === true, ageSeconds: undefined };
    const flags = { failing: isFailing, broken: isBroken, conflict: isConflict };
    const backup = { timeline, revision, lagSeconds: (LAG_SCALE * lagMs) / 1000, ...flags, proof };
    const member = { name: this.#parts.name, id: '', clientUrls: [], role: 'leader', backup } as const;
    return [...diagnoseBackup({ members: [member], backup })].map(({ kind }) => kind);
  }

  stop(): void {
    this.#isStopped = true;
    void this.#current.archiver.close();
  }

  #open(keys: readonly ArchiveKey[]): { readonly archive: Archive; readonly archiver: Archiver } {
    const { run, store, logger, prng, retention, scrubObjects } = this.#parts;
    const archive = openSimArchive(store, keys, prng);
    const limits = { ...LIMITS, segmentMs: 300, filesMs: 200, pruneMs: 3000, scrubObjects };
    return {
      archive,
      archiver: new Archiver(run.member, { archive, logger, limits, retention, files: async () => FILES }),
    };
  }

  async #keepTending(): Promise<void> {
    const { client, clock, member } = this.#parts.run;
    const bases = serveBases(client, {
      get isLeader() {
        return member.isLeader;
      },
      takeBase: () => this.#current.archiver.takeBase(),
    });
    for (; !this.#isStopped; await sleep(clock, TEND_MS))
      await Promise.allSettled([bases.reconcile(), this.#prover.tend()]);
  }
}

/** The part of a drill that needs no disk and no Kubernetes objects. */
async function drill(archive: Archive, timeline: number): Promise<DrillResult> {
  const plan = await planRestore(archive, { type: 'latest' }, timeline);
  const files = await newestFiles(archive, plan.listing.timeline);
  const how = { archive, raiseTo: undefined, dropAuth: true, hashesAll: true };
  const { point } = await fromAnyBase(plan, async (base) =>
    restoreInto(plan, base, { ...how, backend: await memoryBackend() }),
  );
  return { point, objects: 0, problems: files.size === FILES.size ? [] : ['the archive lacks the keys'] };
}
