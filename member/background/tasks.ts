import type { Index, MemberId } from '../../base/brand.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import { AlarmType } from '../../proto/gen/etcd.ts';
import type { PeerMemberStatus } from '../../proto/gen/peer.ts';
import type { RaftNode } from '../../raft/types.ts';
import { ALL_MEMBERS } from '../../storage/machine/commands/state-hash.ts';
import type { ActiveAlarm } from '../../storage/machine/machine.ts';
import type { MemberConfig } from '../config.ts';
import { FITNESS_LIMITS, MEMBER_LIMITS } from '../limits.ts';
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
import { Fitness } from './fitness.ts';
import { MemoryKeeper } from './memory-keeper.ts';
import { ShortageWatch } from './shortage-watch.ts';
import { Silence } from './silence.ts';
import { SpaceGuard } from './space-guard.ts';
import { StallMeter } from './stall-meter.ts';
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

/**
 * A member's background tasks, driven by ticks: compacting history, monitoring space, comparing state and probing
 * peers.
 */
export class BackgroundTasks {
  readonly fitness: Fitness;
  readonly silence: Silence;
  readonly #context: BackgroundOptions;
  readonly #stalls: StallMeter;
  readonly #member: LocalMember;
  readonly #watch: ShortageWatch;
  readonly #memory: MemoryKeeper;
  readonly #space: SpaceGuard;
  readonly #autoCompactor: AutoCompactor | undefined;
  readonly #format: ClusterFormat;
  readonly #stateCheck: StateCheck;
  readonly #corruptCheck: CorruptCheck | undefined;
  #nextProbeMs = 0;

  constructor(context: BackgroundOptions) {
    const { member } = context;
    const { config, io, limits, id } = member;
    const { freeDiskBytes } = io;
    this.#member = member;
    this.#context = context;
    this.#stalls = new StallMeter(member.times.tickMs);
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
      survey: () => this.#survey(),
      moveLeader: (to) => member.moveLeader(to, member.deadline()),
    });
    const common = {
      machine: () => member.machine,
      isLeader: () => member.isLeader,
      propose: (body: CommandBody) => member.propose(body, member.deadline()),
    };
    this.#format = new ClusterFormat({ ...common, format: COMMAND_FORMAT, others: () => member.otherMembers() });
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
    return this.#stalls.stuckMs >= FITNESS_LIMITS.probeMs && !this.fitness.isStalled(this.#member.leader);
  }

  tick(): void {
    this.#space.tick();
    this.#memory.tick(this.#member.io.clock.nowMs());
    this.#format.tick();
    this.#stateCheck.tick();
    this.#corruptCheck?.tick();
    this.#compact();
    this.#probe();
    this.silence.tick(this.#context.peers.traffic());
  }

  /** Called when a write would exceed the quota. Resolves when the alarm is applied or the attempt has failed. */
  async exceeded(): Promise<void> {
    await this.#space.exceeded();
  }

  #compact(): void {
    const { io, machine, isLeader } = this.#member;
    const { clock } = io;
    const revision = this.#autoCompactor?.tick(clock.nowMs(), { revision: machine.revision, isLeader });
    if (revision === undefined) return;
    this.#member
      .propose({ case: 'compaction', compaction: { revision, physical: false } }, this.#member.deadline())
      .then(({ outcome }) => {
        const isDone = outcome.type === 'compact' || (outcome.type === 'error' && outcome.error.code === 'COMPACTED');
        if (isDone) this.#autoCompactor?.compacted(revision, clock.nowMs());
      })
      .catch(() => undefined); // retried at the next check
  }

  #probe(): void {
    const { clock } = this.#member.io;
    const startMs = clock.nowMs();
    const { raft, disk, metrics } = this.#context;
    const { applied } = this.#member.machine;
    this.#stalls.tick({ nowMs: startMs, diskMs: disk.waitedMs, commit: raft.commit, applied });
    if (startMs < this.#nextProbeMs) return;
    this.#nextProbeMs = startMs + FITNESS_LIMITS.probeMs;
    const sent = this.fitness.startRound(this.#stalls.take());
    for (const { ID } of this.#member.otherMembers()) {
      this.#askStatus(ID)
        .then((status) => {
          metrics.roundTrip(ID, clock.nowMs() - startMs);
          this.#format.heard(ID, status);
          this.fitness.heard(ID, { sent, report: status.fitness });
        })
        .catch(() => {
          this.#format.lost(ID);
          this.fitness.lost(ID);
        });
    }
  }

  async #survey(): Promise<readonly PeerMemberStatus[]> {
    const answers = await Promise.allSettled(this.#member.otherMembers().map(({ ID }) => this.#askStatus(ID)));
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  }

  async #askStatus(to: MemberId): Promise<PeerMemberStatus> {
    const answer = await this.#member.ask(
      to,
      { case: 'memberStatus', memberStatus: {} },
      FITNESS_LIMITS.probeTimeoutMs,
    );
    return resultOf(answer, 'memberStatus').memberStatus;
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

/** Returns the events for the alarms raised or cleared between `before` and `after`. */
export function alarmEvents(before: readonly ActiveAlarm[], after: readonly ActiveAlarm[]): readonly MemberEvent[] {
  return [
    ...after.filter((each) => !has(before, each)).map((each) => alarmEvent(each, { isActive: true })),
    ...before.filter((each) => !has(after, each)).map((each) => alarmEvent(each, { isActive: false })),
  ];
}

/** Returns the name of an alarm's type. */
export function alarmName({ alarm }: ActiveAlarm): 'NOSPACE' | 'CORRUPT' {
  return alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE';
}

function has(alarms: readonly ActiveAlarm[], { memberID, alarm }: ActiveAlarm): boolean {
  return alarms.some((each) => each.memberID === memberID && each.alarm === alarm);
}

function alarmEvent(active: ActiveAlarm, { isActive }: { readonly isActive: boolean }): MemberEvent {
  return { type: 'alarm', memberId: active.memberID, alarm: alarmName(active), isActive };
}
