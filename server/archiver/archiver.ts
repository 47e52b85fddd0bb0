import { isDeepStrictEqual } from 'node:util';
import type { Timeline } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { CLOCK_LIMITS } from '../../backup/limits.ts';
import { Archiver, type ArchiverOptions } from '../../backup/write/archiver.ts';
import type { TakenBase } from '../../backup/write/base-requests.ts';
import { clusterOf } from '../../backup/write/member-state.ts';
import { type ArchiverStatus, archiverMetrics } from '../../backup/write/status.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { sleep } from '../../io/timers.ts';
import { FollowedRange } from '../../member/clients/followed-range.ts';
import { storeOf } from '../../member/clients/planned-reads.ts';
import type { Member } from '../../member/member.ts';
import type { MetricSample } from '../../member/observer.ts';
import { REQUESTS } from '../archive/requests.ts';
import type { Host } from '../host/host.ts';
import { pending, waitFor } from '../host/wait.ts';
import { writerOf } from '../master/state/generation/generation.ts';
import { GENERATION_RANGE, parseGeneration } from '../master/state/generation/records.ts';
import type { Logger } from '../process/log.ts';
import { readCertificates } from './certificates.ts';
import { Renewals } from './renewals.ts';

/** How long a changed backup is watched for failures: by the leader at most, by the others at least. */
const TRIAL_MS = { least: 1_000, most: 15_000 };

/** The machine on which an archiver finds the archive and the certificates. */
export type ArchiverHost = Pick<Host, 'openArchive' | 'disk' | 'files'>;

interface Dependencies {
  readonly logger: Logger;
  readonly host: ArchiverHost;
}

/** The continuous backup of a member, whose archive can change while the member runs. */
export class MemberBackup {
  readonly #member: Member;
  readonly #dependencies: Dependencies;
  #settings: ArchiveSettings | undefined;
  #archiver: Archiver | undefined;

  constructor(member: Member, settings: ArchiveSettings | undefined, dependencies: Dependencies) {
    this.#member = member;
    this.#dependencies = dependencies;
    this.#start(settings);
  }

  get isLeader(): boolean {
    return this.#member.isLeader;
  }

  get settings(): ArchiveSettings | undefined {
    return this.#settings;
  }

  /** Returns the last of an archive's timelines that a master's cluster wrote, or else the one that it continues. */
  async findOwn(timelines: readonly Timeline[]): Promise<Timeline | undefined> {
    const cluster = await clusterOf(this.#member);
    const writer = followGeneration(this.#member).writer?.();
    return (
      timelines.findLast((each) => each.cluster === cluster && each.generation === writer?.id) ??
      timelines.findLast((each) => each.cluster === cluster || each.id === writer?.parent)
    );
  }

  status(): ArchiverStatus | undefined {
    return this.#archiver?.status();
  }

  get workingTimeline(): Timeline | undefined {
    return this.#archiver?.workingTimeline;
  }

  /** Uploads a base with every write so far. Only the leader can. Errors: Error. */
  async takeBase(): Promise<TakenBase> {
    if (this.#archiver === undefined) throw new Error('continuous backup is off: the cluster has no --backup-url');
    return this.#archiver.takeBase();
  }

  /** Switches to another archive or to none, and reports whether that is a change. */
  async use(settings: ArchiveSettings | undefined): Promise<boolean> {
    if (isDeepStrictEqual(identityOf(settings), identityOf(this.#settings)) || !this.#member.isRunning) return false;
    const old = this.#archiver;
    this.#start(settings);
    await old?.close();
    return true;
  }

  /** Resolves when the archiver has worked for a while, or has a restorable point. Errors: Error if it fails. */
  async watchForFailure(): Promise<void> {
    const { clock } = this.#member.io;
    await sleep(clock, TRIAL_MS.least);
    await waitFor({ clock, timeoutMs: TRIAL_MS.most, onTimeout: () => false }, () => {
      const status = this.#archiver?.status();
      if (status?.isFailing === true) throw new Error(`it cannot use the archive: ${this.#archiver?.failure}`);
      return status?.isLeader !== true || status.revision > 0 || pending();
    });
  }

  async metrics(): Promise<readonly MetricSample[]> {
    return this.#archiver === undefined ? [] : archiverMetrics(this.#archiver.status(), REQUESTS);
  }

  /** Uploads the last entries. Call it after the member has stopped. */
  async close(): Promise<void> {
    await this.#archiver?.close();
  }

  #start(settings: ArchiveSettings | undefined): void {
    this.#settings = settings;
    this.#member.replica.follow(undefined);
    this.#archiver = settings && startArchiver(this.#member, settings, this.#dependencies);
  }
}

const identityOf = (settings: ArchiveSettings | undefined): unknown =>
  settings && [JSON.stringify(settings.target), settings.keys, settings.retention, settings.storePrefix];

/** Returns the place of an archive, without credentials. */
export function locationOf({ target }: ArchiveSettings): string {
  return target.type === 'file' ? target.path : `${target.s3.bucketUrl}${target.s3.prefix}`;
}

function startArchiver(member: Member, settings: ArchiveSettings, { logger, host }: Dependencies): Archiver {
  const { certificates, retention } = settings;
  const archive = host.openArchive(settings, { writer: member });
  logger.info({ location: locationOf(settings), encrypted: archive.isEncrypted }, 'continuous backup is on');
  if (certificates !== undefined && !archive.isEncrypted)
    logger.warn({}, 'without --backup-key-file the archive is not encrypted and omits the certificates and keys');
  const files = certificates && (() => readCertificates(certificates, host));
  const own = certificates?.layout === 'master' ? masterOptions(member, settings.storePrefix) : followFork(member);
  return new Archiver(member, { archive, logger, files, retention, ...own });
}

/** Gives a forced cluster timelines of its own, because the members that it has left may still write to theirs. */
function followFork({ keeper }: Member): Pick<ArchiverOptions, 'writer'> {
  const fork = keeper.lineage.forks.at(-1);
  return fork === undefined ? {} : { writer: () => ({ id: `fork-${fork.id.toString(16)}`, parent: undefined }) };
}

/** Returns the options in which a master's archiver differs from others. */
export const masterOptions = (member: Member, storePrefix?: string): Partial<ArchiverOptions> => ({
  // Masters without nodes write nothing, and a restore must still see that they run.
  limits: { heartbeatMs: CLOCK_LIMITS.masterHeartbeatMs },
  renewals: new Renewals(storePrefix),
  ...followGeneration(member),
});

/** Returns the options with which a master's archiver writes only to timelines of the generation in its state. */
export function followGeneration(member: Member): Pick<ArchiverOptions, 'writer' | 'isPaused'> {
  const record = new FollowedRange(storeOf(member), GENERATION_RANGE);
  return {
    isPaused: () => record.kvs === undefined,
    writer: () => {
      const { kvs } = record;
      if (kvs === undefined) throw new ArchiveError('UNAVAILABLE', 'the member cannot read its generation');
      return writerOf(parseGeneration(kvs).generation);
    },
  };
}
