import type { Index, MemberId } from '../../base/brand.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import { AlarmType } from '../../proto/gen/etcd.ts';
import type { RaftNode } from '../../raft/types.ts';
import { ALL_MEMBERS } from '../../storage/machine/commands/state-hash.ts';
import type { MemberConfig } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import type { DiskWatch } from '../log/disk-watch.ts';
import type { SnapshotReceiver } from '../log/snapshot-receiver.ts';
import type { MemberIo } from '../member-io.ts';
import type { MemberMetrics } from '../metrics.ts';
import type { MemberEvent, Shortage } from '../observer.ts';
import { hex } from '../peers/hello.ts';
import { type Peers, resultOf } from '../peers/peers.ts';
import { walPath } from '../start/wal-place.ts';
import { type AutoCompactor, autoCompactorOf } from './auto-compactor.ts';
import type { Checkpointer } from './checkpointer.ts';
import { ClusterFormat } from './cluster-format.ts';
import { CorruptCheck } from './corrupt-check.ts';
import { compactIfDue } from './due-compaction.ts';
import { Fitness } from './fitness.ts';
import { MemoryKeeper } from './memory-keeper.ts';
import { Prober, surveyPeers } from './prober.ts';
import { ShortageWatch } from './shortage-watch.ts';
import { Silence } from './silence.ts';
import { SpaceGuard } from './space-guard.ts';
import { StateCheck } from './state-check.ts';

export interface BackgroundOptions {
  readonly member: LocalMember;
  readonly metrics: MemberMetrics;
  readonly raft: Pick<RaftNode, 'commit' | 'logBytesAfter'>;
  readonly disk: DiskWatch;
  readonly peers: Pick<Peers, 'traffic'>;
  readonly snapshots: Pick<SnapshotReceiver, 'incomingBytes'>;
  readonly checkpointer: Pick<Checkpointer, 'isSaving' | 'memoryBytes'>;
  readonly events: { report(event: MemberEvent): void; fence(reason: string): void };
}

/** Creates a member's background tasks, and passes each tick to them. */
export class BackgroundTasks {
  readonly fitness: Fitness;
  readonly silence: Silence;
  readonly #context: BackgroundOptions;
  readonly #prober: Prober;
  readonly #member: LocalMember;
  readonly #watch: ShortageWatch;
  readonly #memory: MemoryKeeper;
  readonly #space: SpaceGuard;
  readonly #autoCompactor: AutoCompactor | undefined;
  readonly #format: ClusterFormat;
  readonly #stateCheck: StateCheck;
  readonly #corruptCheck: CorruptCheck | undefined;

  constructor(context: BackgroundOptions) {
    const { member } = context;
    const { config, io, limits, id } = member;
    const { freeDiskBytes } = io;
    this.#member = member;
    this.#context = context;
    this.fitness = createFitness(context);
    this.silence = new Silence({
      times: member.times,
      voters: () => member.machine.conf().voters,
      isLeader: () => member.isLeader,
      onChange: (silent) => context.events.report({ type: 'silentPeers', peers: silent.map(hex) }),
    });
    this.#autoCompactor = autoCompactorOf(config.autoCompaction);
    const otherBytes = (): number =>
      context.raft.logBytesAfter(0 as Index) +
      context.snapshots.incomingBytes +
      context.checkpointer.memoryBytes +
      member.replica.followerBytes +
      (member.replica.writer.backend.packKeys?.memoryBytes ?? 0);
    this.#watch = new ShortageWatch({
      minFreeDiskBytes: limits.minFreeDiskBytes,
      freeDiskBytes: async () => freeDiskBytes && leastFreeBytes(config, freeDiskBytes),
      budget: member.budget,
      machine: () => member.machine,
      otherBytes,
      onEvent: (event) => context.events.report(event),
    });
    this.#memory = new MemoryKeeper({
      readLimit: io.readMemoryLimit,
      budget: member.budget,
      config,
      otherBytes,
      isSaving: () => context.checkpointer.isSaving,
      machine: () => member.machine,
      onEvent: (event) => context.events.report(event),
    });
    this.#space = new SpaceGuard({
      clock: io.clock,
      self: id,
      quotaBytes: config.quotaBytes ?? 0,
      limits,
      machine: () => member.machine,
      isLeader: () => member.isLeader,
      raise: (alarm) => member.propose({ case: 'alarm', alarm }, member.deadline()),
      watch: this.#watch,
      survey: () => surveyPeers(member),
      moveLeader: (to) => member.moveLeader(to, member.deadline()),
    });
    const common = {
      machine: () => member.machine,
      isLeader: () => member.isLeader,
      propose: (body: CommandBody) => member.propose(body, member.deadline()),
    };
    this.#format = new ClusterFormat({ ...common, format: COMMAND_FORMAT, others: () => member.otherMembers() });
    this.#prober = new Prober({ ...context, fitness: this.fitness, format: this.#format });
    this.#stateCheck = new StateCheck({
      ...common,
      clock: io.clock,
      self: id,
      isFenced: () => member.fenced !== undefined,
      intervalMs: limits.stateHashMs,
    });
    this.#corruptCheck = corruptCheckOf(context);
  }

  /** The live data at which the quota or the memory stops writes, or 0 if neither has a limit. */
  get dataLimitBytes(): number {
    const limitBytes = Math.min(this.#member.config.quotaBytes || Number.POSITIVE_INFINITY, this.#watch.dataLimitBytes);
    return Number.isFinite(limitBytes) ? limitBytes : 0;
  }

  get shortage(): Shortage | undefined {
    return this.#watch.shortage;
  }

  get isMemoryShort(): boolean {
    return this.#watch.isMemoryShort;
  }

  /** See SpaceGuard. */
  get verdict(): Promise<void> | undefined {
    return this.#space.verdict;
  }

  /** Called for each applied entry. */
  wrote(entryBytes: number): void {
    this.#space.wrote(entryBytes);
  }

  /** Called after a batch of entries is applied. */
  applied(): void {
    if (this.#watch.isMemoryAmple) return;
    this.#memory.sizeCache();
    this.#space.measureMemory();
  }

  /** Whether this member has stopped applying entries while its leader goes on. */
  get isStuck(): boolean {
    return this.#prober.isStuck;
  }

  tick(): void {
    this.#space.tick();
    this.#memory.tick(this.#member.io.clock.nowMs());
    this.#format.tick();
    this.#stateCheck.tick();
    this.#corruptCheck?.tick();
    if (this.#autoCompactor !== undefined) compactIfDue(this.#member, this.#autoCompactor);
    this.#prober.tick();
    this.silence.tick(this.#context.peers.traffic());
  }

  /** Called when a write would exceed the quota. Resolves when the alarm is applied or the attempt has failed. */
  async exceeded(): Promise<void> {
    await this.#space.exceeded();
  }
}

/**
 * Returns the lower of the free space on the data disk and the WAL disk, or undefined if the system does not report it.
 */
async function leastFreeBytes(
  config: MemberConfig,
  freeDiskBytes: NonNullable<MemberIo['freeDiskBytes']>,
): Promise<number | undefined> {
  const [data, log] = await Promise.all([freeDiskBytes(config.dataDir), freeDiskBytes(walPath(config))]);
  return data === undefined || log === undefined ? (data ?? log) : Math.min(data, log);
}

function createFitness({ member, events, disk }: BackgroundOptions): Fitness {
  const { electionMs } = member.times;
  const timeoutMs = MEMBER_LIMITS.transferElectionTimeouts * electionMs;
  return new Fitness({
    clock: member.io.clock,
    electionMs,
    diskMs: () => disk.peakMs,
    voters: () => member.machine.conf().voters,
    isLeader: () => member.isLeader,
    avoidsLeading: () => member.isStopping || member.fenced !== undefined || member.shortage !== undefined,
    moveLeader: (to) => member.moveLeader(to, member.deadline({ timeoutMs })),
    onEvent: (event) => events.report(event),
  });
}

function corruptCheckOf({ member, events }: BackgroundOptions): CorruptCheck | undefined {
  const { config, io, id } = member;
  if (config.corruptChecks === undefined) return undefined;
  return new CorruptCheck({
    ...config.corruptChecks,
    clock: io.clock,
    self: id,
    machine: () => member.machine,
    isFenced: () => member.fenced !== undefined,
    hash: (revision) => member.hashKv(revision),
    ask: async (to: MemberId, revision) => {
      const answer = await member.ask(to, { case: 'hashKv', hashKv: { revision } }, MEMBER_LIMITS.hashCallTimeoutMs);
      return resultOf(answer, 'hashKv').hashKv;
    },
    onEvent: (event) => events.report(event),
    onOutvoted: (reason) => events.fence(reason),
    // Not `automatic`: the state hashes in the log may still agree, so only an operator can clear this alarm.
    onSplit: () => {
      const alarm = { memberID: ALL_MEMBERS, alarm: AlarmType.CORRUPT, active: true, automatic: false };
      return member.propose({ case: 'alarm', alarm }, member.deadline());
    },
  });
}
