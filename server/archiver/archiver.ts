import { isDeepStrictEqual } from 'node:util';
import type { Timeline } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { CLOCK_LIMITS } from '../../backup/limits.ts';
import { Archiver, type ArchiverOptions } from '../../backup/write/archiver.ts';
import type { TakenBase } from '../../backup/write/base-requests.ts';
import { clusterOf } from '../../backup/write/member-state.ts';
import { type ArchiverStatus, archiverMetrics } from '../../backup/write/status.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { REQUESTS } from '../../history/archive/requests.ts';
import { sleep } from '../../io/timers.ts';
import type { ReplicaFollower } from '../../member/apply/replica.ts';
import { FollowedRange } from '../../member/clients/followed-range.ts';
import { storeOf } from '../../member/clients/planned-reads.ts';
import type { Member } from '../../member/member.ts';
import type { MetricSample } from '../../member/observer.ts';
import type { Host } from '../host/host.ts';
import { pending, waitFor } from '../host/wait.ts';
import { writerOf } from '../master/state/generation/generation.ts';
import { GENERATION_RANGE, parseGeneration } from '../master/state/generation/records.ts';
import type { Logger } from '../process/log.ts';
import { readCertificates } from './certificates.ts';
import { Renewals } from './renewals.ts';

/** How long a changed backup is watched for failures: by the leader at most, by the others at least. */
const TRIAL_MS = { least: 1_000, most: 15_000 };

/** How often a move checks whether the new archive can be restored. */
const MOVE_POLL_MS = 200;

/** The machine on which an archiver finds the archive and the certificates. */
export type ArchiverHost = Pick<Host, 'openArchive' | 'disk' | 'files'>;

interface Dependencies {
  readonly logger: Logger;
  readonly host: ArchiverHost;
}

/** An archiver with its settings. */
interface Writer {
  readonly settings: ArchiveSettings;
  readonly archiver: Archiver;
}

/** The continuous backup of a member, whose archive can change while the member runs. */
export class MemberBackup {
  readonly #member: Member;
  readonly #dependencies: Dependencies;
  #current: Writer | undefined;
  /** The writer of the previous archive. On the leader, it continues until the current archive can be restored. */
  #former: Writer | undefined;
  /** Pending from a move until the previous archive has its last object. */
  #move: Promise<void> | undefined;

  constructor(member: Member, settings: ArchiveSettings | undefined, dependencies: Dependencies) {
    this.#member = member;
    this.#dependencies = dependencies;
    this.#current = settings && { settings, archiver: startArchiver(member, settings, dependencies) };
  }

  /** Whether the member still writes to an archive that it is leaving. */
  get isMoving(): boolean {
    return this.#move !== undefined;
  }

  get isLeader(): boolean {
    return this.#member.isLeader;
  }

  get settings(): ArchiveSettings | undefined {
    return this.#current?.settings;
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
    const status = this.#archiver?.status();
    // Only an encrypted archive includes the keys without which no master can be restored.
    const isUseless = this.settings?.certificates?.layout === 'master' && status?.keyId === '';
    return isUseless ? { ...status, lacksKey: true } : status;
  }

  get workingTimeline(): Timeline | undefined {
    return this.#archiver?.workingTimeline;
  }

  /** Uploads a base with every write so far. Only the leader can. Errors: Error. */
  async takeBase(): Promise<TakenBase> {
    if (this.#archiver === undefined) throw new Error('continuous backup is off: the cluster has no --backup-url');
    return this.#archiver.takeBase();
  }

  /** Switches to other settings or to no archive, without leaving out an entry, and reports whether that is a change. */
  async use(settings: ArchiveSettings | undefined): Promise<boolean> {
    const member = this.#member;
    if (isDeepStrictEqual(identityOf(settings), identityOf(this.settings)) || !member.isRunning) return false;
    const before = [this.#former, this.#current].filter((writer) => writer !== undefined);
    const replaced = settings && before.find((writer) => locationOf(writer.settings) === locationOf(settings));
    const predecessor = (replaced ?? this.#current)?.archiver;
    const former = settings && before.findLast((writer) => writer !== replaced && isRestorable(writer));
    this.#current = settings && {
      settings,
      archiver: startArchiver(member, settings, { ...this.#dependencies, predecessor }),
    };
    this.#former = former;
    this.#attach();
    if (former !== undefined) this.#move ??= this.#finishMove();
    const ended = before.filter((writer) => writer !== former);
    await Promise.all(ended.map((writer) => writer.archiver.close({ isReplaced: writer === replaced })));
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
    const status = this.status();
    return status === undefined ? [] : archiverMetrics(status, REQUESTS);
  }

  /** Uploads the last entries. Call it after the member has stopped. */
  async close(): Promise<void> {
    await Promise.all([this.#archiver?.close(), this.#closeFormer()]);
  }

  get #archiver(): Archiver | undefined {
    return this.#current?.archiver;
  }

  /** Passes the member's entries to the writers. */
  #attach(): void {
    const current = this.#archiver?.follower;
    const former = this.#former?.archiver.follower;
    this.#member.replica.follow(current && former ? bothFollowers(current, former) : current);
  }

  async #finishMove(): Promise<void> {
    const member = this.#member;
    do {
      await sleep(member.io.clock, MOVE_POLL_MS);
      if (!member.isRunning || !member.isLeader || isRestorable(this.#current)) await this.#closeFormer();
    } while (this.#former !== undefined);
    this.#move = undefined;
  }

  async #closeFormer(): Promise<void> {
    const former = this.#former;
    if (former === undefined) return;
    this.#former = undefined;
    this.#attach();
    await former.archiver.close();
  }
}

const isRestorable = (writer: Writer | undefined): boolean => (writer?.archiver.status().revision ?? 0) > 0;

const bothFollowers = (current: ReplicaFollower, former: ReplicaFollower): ReplicaFollower => ({
  ...current,
  applied: (entry) => {
    current.applied(entry);
    former.applied(entry);
  },
  replaced: () => {
    current.replaced();
    former.replaced();
  },
  memoryBytes: () => (current.memoryBytes?.() ?? 0) + (former.memoryBytes?.() ?? 0),
});

const identityOf = (settings: ArchiveSettings | undefined): unknown =>
  settings && [
    JSON.stringify(settings.target),
    settings.keys,
    settings.needsKey,
    settings.retention,
    settings.storePrefix,
  ];

/** Returns the place of an archive, without credentials. */
export function locationOf({ target }: ArchiveSettings): string {
  return target.type === 'file' ? target.path : `${target.s3.bucketUrl}${target.s3.prefix}`;
}

function startArchiver(
  member: Member,
  settings: ArchiveSettings,
  { logger, host, predecessor }: Dependencies & Pick<ArchiverOptions, 'predecessor'>,
): Archiver {
  const { certificates, retention, needsKey } = settings;
  const archive = host.openArchive(settings, { writer: member });
  logger.info({ location: locationOf(settings), encrypted: archive.isEncrypted }, 'continuous backup is on');
  const files = certificates && (() => readCertificates(certificates, host));
  const own = certificates?.layout === 'master' ? masterOptions(member, settings.storePrefix) : followFork(member);
  return new Archiver(member, { archive, logger, files, retention, needsKey, predecessor, ...own });
}

/** Gives a forced cluster timelines of its own, because the members that it has left may still write to theirs. */
function followFork({ keeper }: Member): Pick<ArchiverOptions, 'writer'> {
  const fork = keeper.generation.forks.at(-1);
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
