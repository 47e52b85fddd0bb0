import type { Clock, Logger } from '../../io/interfaces.ts';
import { Ages } from '../ages.ts';
import type { Archive } from '../archive.ts';
import { type Files, FileUploader } from '../files.ts';
import type { ArchiverLimits } from '../limits.ts';
import { planPruning, prune, type Retention } from '../prune.ts';
import type { Job } from './job.ts';
import type { Locator } from './locator.ts';
import type { Position } from './position.ts';
import { type Flaw, findFlaw, Scrubber } from './scrubber.ts';

export interface KeeperParts {
  readonly archive: Archive;
  readonly locator: Locator;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: ArchiverLimits;
  readonly files: (() => Promise<Files>) | undefined;
  readonly retention: Retention | undefined;
  createJob(name: string, pauseMs: number, retryMs: number): Job;
  /** Called with the size of each chunk that is read back. */
  readonly onBytes: (bytes: number) => void;
  /** Asks for a new base. */
  onFlaw(flaw: Flaw): void;
  /** Asks for another timeline. */
  onLost(): void;
}

/** The leader's work besides the log and the bases: it audits the newest chain, uploads the files, and prunes. */
export class Keeper {
  readonly jobs: Readonly<Record<'audit' | 'files' | 'prune', Job>>;
  readonly #parts: KeeperParts;
  readonly #scrubber: Scrubber;
  readonly #files: FileUploader | undefined;
  readonly #ages: Ages;

  constructor(parts: KeeperParts) {
    const { archive, files, limits, retention, createJob } = parts;
    this.#parts = parts;
    this.#scrubber = new Scrubber(archive, limits, parts.onBytes);
    this.#files = files !== undefined && archive.isEncrypted ? new FileUploader(archive, files) : undefined;
    this.#ages = new Ages(archive);
    const pruneMs = Math.min(limits.pruneMs, Math.max(limits.segmentMs, retention?.allMs ?? 0));
    this.jobs = {
      audit: createJob('audit', limits.auditMs, limits.filesMs),
      files: createJob('files', limits.filesMs, limits.filesMs),
      prune: createJob('prune', pruneMs, limits.auditMs),
    };
    this.jobs.prune.delay(Math.min(pruneMs, limits.firstPruneMs));
  }

  /** Starts the jobs that are due. A chain that is about to be replaced is not audited. */
  tend(position: Position, { isSound }: { readonly isSound: boolean }): void {
    const { clock, locator, retention } = this.#parts;
    const files = this.#files;
    if (files !== undefined)
      void this.jobs.files.run(() => files.upload(position.timeline, Math.floor(clock.wallMs())));
    if (!isSound) return;
    void this.jobs.audit.run(() => this.#audit(position));
    if (retention !== undefined && !locator.isSuperseded) void this.jobs.prune.run(() => this.#prune(retention));
  }

  /** Uploads the files again, so that a new base needs no older object. */
  renewFiles(): void {
    this.#files?.forget();
    this.jobs.files.delay(0);
  }

  /** Forgets the results, because the member no longer leads. Its next term begins with an audit. */
  resign(): void {
    this.jobs.audit.delay(0);
    this.#files?.forget();
    for (const job of Object.values(this.jobs)) job.forget();
  }

  async #audit(position: Position): Promise<void> {
    const { archive, locator, logger, onFlaw, onLost } = this.#parts;
    const { timeline, base } = position;
    const fields = { timeline: timeline.number };
    const { finding, fresh } = await locator.audit(position);
    if (finding === 'gone' || finding === 'forked') {
      logger.error(fields, FINDINGS[finding]);
      return onLost();
    }
    const filesName = this.#files?.name;
    const flaw =
      finding === 'broken'
        ? { reason: 'objects have disappeared from the archive', isBroken: true }
        : ((await this.#scrubber.scrub(fresh)) ??
          (filesName === undefined ? undefined : await findFlaw(archive, timeline, filesName)));
    // A base that arrived meanwhile has replaced the chain, and pruning may have followed it.
    if (flaw !== undefined && position.base?.name === base?.name) onFlaw(flaw);
  }

  async #prune(retention: Retention): Promise<void> {
    const { archive, clock, logger } = this.#parts;
    for (const pruning of await planPruning(archive, retention, { nowMs: clock.wallMs(), ages: this.#ages })) {
      await prune(archive, pruning);
      const { timeline, objects, anchor } = pruning;
      logger.info({ timeline: timeline.number, objects: objects.length, keptFrom: anchor.name }, 'pruned the archive');
    }
  }
}

const FINDINGS = {
  gone: 'another timeline has replaced this one in the archive',
  forked: 'another copy of this cluster writes to the same timeline; a new timeline follows',
} as const;
