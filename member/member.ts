import type { Index, MemberId } from '../base/brand.ts';
import type { CancelSignal } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import { COMMAND_FORMAT, type CommandBody, type CommandOptions } from '../proto/command.ts';
import type { HashKVResponse, ResponseHeader } from '../proto/gen/etcd.ts';
import { encodeConfChange } from '../raft/conf-change.ts';
import type { ConfChange, RaftStatus } from '../raft/types.ts';
import type { BackendView } from '../storage/backend/backend.ts';
import type { Applied, Machine } from '../storage/machine/machine.ts';
import { costOf } from '../storage/machine/quota.ts';
import type { Replica } from './apply/replica.ts';
import { MemberAssembly } from './assembly.ts';
import type { PasswordCheck } from './auth/password-check.ts';
import type { TokenProvider } from './auth/token-provider.ts';
import { atLeader, type LeaderWork } from './clients/at-leader.ts';
import { type Deadline, deadlineOf, withDeadline } from './clients/deadline.ts';
import { hashKv } from './clients/hash-kv.ts';
import { publishAttributes } from './clients/publish.ts';
import type { WatchService } from './clients/watch-service.ts';
import { yieldingView } from './clients/yielding-view.ts';
import { type MemberConfig, type MemberLimits, type MemberTimes, timesOf } from './config.ts';
import type { MemberContext } from './context.ts';
import { handOver, moveLeader } from './hand-over.ts';
import { MEMBER_LIMITS } from './limits.ts';
import type { LocalMember } from './local-member.ts';
import { DiskWatch } from './log/disk-watch.ts';
import type { SnapshotPart, SnapshotRead } from './log/snapshot-transfer.ts';
import type { MemberIo } from './member-io.ts';
import { MemberMetrics } from './metrics.ts';
import type { MemberFact, MetricSample } from './observer.ts';
import type { MemberFoundation } from './parts.ts';
import type { PeerQuestion, PeerResult } from './peers/calls.ts';
import type { ClusterView } from './reconfiguration.ts';
import { takeDirectories } from './start/data-directory.ts';
import { keepCheckpoint, settleForCheckpoint } from './start/keep-checkpoint.ts';
import { openMember } from './start/startup.ts';
import type { LeaseKeeper } from './upkeep/lease-keeper.ts';

/**
 * Starts one member of a cluster on its data directory: founds or joins a cluster when the directory is empty,
 * otherwise goes on where it stopped. Resolves when it takes part; it may not know a leader yet. Errors: DiskError
 * LOCKED when another process has the directory; INTERNAL when something else is in it; CORRUPT and WalError with a
 * text for the operator; NetworkError.
 */
export async function startMember(config: MemberConfig, io: MemberIo): Promise<Member> {
  const lock = await takeDirectories(io.disk, config);
  const metrics = new MemberMetrics();
  const disk = new DiskWatch(io.clock);
  let member: Member | undefined;
  try {
    const opened = await openMember(config, io, {
      clock: io.clock,
      synced: (ms) => metrics.walFsync.observe(ms / 1000),
      began: () => disk.began(),
      ended: () => disk.ended(),
    });
    member = new Member(config, io, { opened, metrics, lock, disk });
    await member.begin();
    return member;
  } catch (error) {
    // What was opened is closed before another start may have the directory.
    await (member === undefined ? lock.release() : member.abandon());
    throw error;
  }
}

/** One running member. What clients do with it is in local-client.ts. */
export class Member implements LocalMember {
  readonly id: MemberId;
  readonly clusterId: bigint;
  readonly name: string;
  readonly times: MemberTimes;
  readonly limits: MemberLimits;
  readonly io: MemberIo;
  readonly config: MemberConfig;
  /** The newest format of commands that it understands. */
  readonly format: number;
  /** Settles with the reason when the member stopped by itself: its disk failed, or it was removed from the cluster. */
  readonly ended: Promise<MemberFact>;
  readonly #context: MemberContext;
  readonly #lock: { release(): Promise<void> };
  #stopping: Promise<void> | undefined;
  #state: 'running' | 'stopping' | 'stopped' = 'running';
  readonly #peerAddresses: string[] = [];

  constructor(
    config: MemberConfig,
    io: MemberIo,
    from: MemberFoundation & { readonly lock: { release(): Promise<void> } },
  ) {
    const { identity } = from.opened;
    this.config = config;
    this.format = config.format ?? COMMAND_FORMAT;
    this.io = io;
    this.limits = { ...MEMBER_LIMITS, ...config.limits };
    this.times = timesOf(config, this.limits);
    this.id = identity.memberId;
    this.clusterId = identity.clusterId;
    this.name = config.name;
    this.#lock = from.lock;
    this.#context = new MemberAssembly(this, from);
    this.ended = this.#context.events.ended;
  }

  /** Each `host:port` on which other members are listened to. */
  get peerAddresses(): readonly string[] {
    return this.#peerAddresses;
  }

  get machine(): Machine {
    return this.#context.replica.machine;
  }

  get replica(): Replica {
    return this.#context.replica;
  }

  /** Resolves when what compactions have forgotten so far is gone from the backend, too. */
  async compactedPhysically(): Promise<void> {
    await this.replica.compactedPhysically();
    await this.#context.reclaimer.swept(this.replica.compactedTo);
  }

  get watches(): WatchService {
    return this.#context.watches;
  }

  get leases(): LeaseKeeper {
    return this.#context.leases;
  }

  get tokens(): TokenProvider {
    return this.#context.tokens;
  }

  get passwords(): PasswordCheck {
    return this.#context.passwords;
  }

  get isLeader(): boolean {
    return this.#context.driver.isLeader;
  }

  /** NO_MEMBER while none is known. */
  get leader(): MemberId {
    return this.#context.driver.leader.id;
  }

  get isLearner(): boolean {
    return this.#context.events.isLearner;
  }

  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  /** False once it has stopped, for whatever reason. */
  get isRunning(): boolean {
    return this.#state !== 'stopped';
  }

  /** Whether it answers clients: it runs, and trusts its own state. */
  get isServing(): boolean {
    return this.isRunning && this.fenced === undefined;
  }

  /**
   * Why it does not trust its own state; undefined while it does. It goes on voting and keeping the log, and serves no
   * clients.
   */
  get fenced(): string | undefined {
    return this.#context.events.fenced;
  }

  /** Whether its cluster is founded; until then it takes no part, and has nothing that could be served. */
  get isFounded(): boolean {
    return this.#context.founding.isFounded;
  }

  /** Resolves when its cluster is founded, or it stops. */
  get founded(): Promise<void> {
    return this.#context.founding.settled;
  }

  /** Resolves when its cluster is founded. Errors: NO_LEADER, those of the deadline, STOPPED. */
  async untilFounded(deadline: Deadline): Promise<void> {
    await withDeadline(this.io.clock, deadline, this.founded, () => new StoreError('NO_LEADER'));
    if (!this.isFounded) throw new StoreError('STOPPED');
  }

  /** Errors: STOPPED. */
  assertRunning(): void {
    if (!this.isRunning) throw new StoreError('STOPPED');
  }

  /** Errors: STOPPED, CORRUPT when it is fenced. */
  assertServing(): void {
    this.assertRunning();
    if (this.fenced !== undefined) throw new StoreError('CORRUPT');
  }

  /** What a change of members is judged by. */
  clusterView(): ClusterView {
    return {
      self: this.id,
      members: this.machine.members(),
      nowMs: this.io.clock.nowMs(),
      healthMs: MEMBER_LIMITS.healthElectionTimeouts * this.times.electionMs,
      connectedSinceMs: (member) => this.#context.peers.connectedSinceMs(member),
    };
  }

  /** Has the leader do what only it can, wherever it is. Errors: those of the work, TIMEOUT, those of the deadline. */
  async atLeader<T>(deadline: Deadline, work: LeaderWork<T>): Promise<T> {
    const { clock } = this.io;
    return atLeader({ clock, leader: () => this.leader, isLeader: () => this.isLeader }, deadline, work);
  }

  /** Asks another member. Errors: see Peers.call. */
  async ask(member: MemberId, call: PeerQuestion, timeoutMs: number): Promise<PeerResult> {
    return this.#context.peers.call(member, call, timeoutMs);
  }

  raftStatus(): RaftStatus {
    return this.#context.raft.status();
  }

  /** The term of an entry of the log; undefined before its start and after its end. */
  termOf(index: Index): RaftStatus['term'] | undefined {
    return this.#context.raft.termOf(index);
  }

  /** The header of an answer; revision 0 stands for the current one. Source: etcd v3rpc/header.go. */
  header(revision = 0): ResponseHeader {
    return {
      clusterId: this.clusterId,
      memberId: this.id,
      revision: revision === 0 ? this.machine.revision : revision,
      raftTerm: this.#context.driver.role.term,
    };
  }

  /** The earlier of the caller's deadline and the server's own. */
  deadline(options?: { readonly signal?: CancelSignal; readonly timeoutMs?: number }): Deadline {
    return deadlineOf(this.io.clock, options, this.times.requestTimeoutMs);
  }

  /**
   * Brings a command through the log; resolves with what it came to here. Errors: see Proposals.propose; STOPPED,
   * NO_SPACE, CORRUPT.
   */
  propose(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    try {
      this.assertRunning();
    } catch (error) {
      return Promise.reject(error);
    }
    const isRefused = this.machine.refusal(body, this.config.quotaBytes ?? 0) !== undefined;
    if (isRefused) return this.#proposeWhenAccepted(body, deadline, options);
    return this.#context.proposals.propose(body, deadline, options).then((applied) => this.#toldIfFull(body, applied));
  }

  async #proposeWhenAccepted(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    await this.#assertAccepted(body, deadline);
    return this.#toldIfFull(body, await this.#context.proposals.propose(body, deadline, options));
  }

  #toldIfFull(body: CommandBody, applied: Applied): Applied | Promise<Applied> {
    const isFull = applied.outcome.type === 'error' && applied.outcome.error.code === 'NO_SPACE';
    return isFull ? this.#tellIfFull(body).then(() => applied) : applied;
  }

  /** Brings a membership change through the log together with the record that describes it. Errors: as `propose`. */
  async proposeConfChange(body: CommandBody, changes: ConfChange['changes'], deadline: Deadline): Promise<Applied> {
    this.assertRunning();
    return this.#context.proposals.propose(body, deadline, {
      wrap: (context) => encodeConfChange({ transition: 'auto', changes, context }),
    });
  }

  /**
   * Resolves when this member's state is at least as new as the cluster's was at the call. Errors: TIMEOUT*, STOPPED.
   */
  readBarrier(deadline: Deadline): Promise<void> {
    try {
      this.assertServing();
    } catch (error) {
      return Promise.reject(error);
    }
    return this.#context.reads.barrier(deadline);
  }

  /** The hash of the store at a revision (0: current), as etcd computes it. Errors: COMPACTED, FUTURE_REVISION. */
  async hashKv(revision: number): Promise<HashKVResponse> {
    this.assertRunning();
    return hashKv(this.#context.replica, revision, (at) => this.header(at));
  }

  /** The backend as it is now, for a reader of all of it that must not slow down clients. See LongRead. */
  longView(assertWanted: () => void): BackendView {
    const { proposals, replica } = this.#context;
    return yieldingView(replica.writer.backend.view(), {
      clock: this.io.clock,
      isBusy: () => proposals.stats.pending > 0,
      assertWanted,
    });
  }

  /** A piece of this member's state, as for a follower that is sent a snapshot. Errors: SnapshotError, DiskError. */
  readSnapshot(wanted: SnapshotRead): Promise<SnapshotPart | undefined> {
    return this.#context.snapshots.readFor(wanted);
  }

  /**
   * Hands leadership to another member. Errors: NOT_LEADER, BAD_LEADER_TRANSFEREE, UNKNOWN when it did not take over.
   */
  moveLeader(to: MemberId, deadline: Deadline): Promise<void> {
    return moveLeader(this.#context, to, deadline);
  }

  /** A client gave a wrong password. */
  authFailed(user: string): void {
    this.#context.events.fact({ type: 'authFailed', user: user.slice(0, 100) });
  }

  /** A client reads a range here. */
  countRange(): void {
    this.#context.metrics.ranges++;
  }

  /** All members in the list but this one. */
  otherMembers(): readonly { readonly ID: MemberId }[] {
    return this.machine.members().flatMap(({ ID }) => (ID === this.id ? [] : [{ ID: ID as MemberId }]));
  }

  /**
   * Asserts the invariants of the store and of its watchers, for tests and the simulator: it costs as much as reading
   * all keys.
   */
  check(): void {
    this.machine.check();
    this.watches.hub.check();
  }

  /** A moment's samples, named as etcd names them. Errors: DiskError. */
  async metrics(): Promise<readonly MetricSample[]> {
    const { machine, config, isLearner, id } = this;
    return this.#context.metrics.samples({
      raft: this.#context.raft.status(),
      pending: this.#context.proposals.stats,
      watch: this.watches.hub.stats,
      size: machine.size(),
      disk: await this.#context.replica.writer.size(),
      traffic: this.#context.peers.traffic(),
      revision: machine.revision,
      compactRevision: machine.compactRevision,
      alarms: this.#context.events.alarms,
      reads: this.#context.reads.stats,
      renewedLeases: this.leases.renewed,
      authRevision: machine.auth.revision,
      quotaBytes: config.quotaBytes ?? 0,
      serverVersion: config.serverVersion,
      isLearner,
      isFenced: this.fenced !== undefined,
      diskWaitedMs: this.#context.disk.waitedMs,
      isDiskSlow: this.#context.slowDisk.isSlow,
      id,
    });
  }

  /** Starts to listen and to take turns; called once by startMember. */
  async begin(): Promise<void> {
    await this.#listen();
    const { events, opened, founding, replica } = this.#context;
    events.setPeers();
    const { machine, raftState, repairedBytes, rebuilt, damage, storedValues } = opened;
    if (repairedBytes > 0) events.fact({ type: 'repaired', tornBytes: repairedBytes });
    if (rebuilt !== undefined) events.fact({ type: 'rebuilt', ...rebuilt });
    const replayed = Math.max(0, raftState.hardState.commit - machine.applied);
    events.fact({
      type: 'started',
      clusterId: this.clusterId,
      memberId: this.id,
      applied: machine.applied,
      replayed,
      fromCheckpoint: storedValues !== undefined,
    });
    damage.listen((error) => events.fence(damageText(error)));
    if (this.isFounded) this.takePart();
    else founding.start();
    replica.compact();
    storedValues?.readAll(this.io.clock, (error) => events.onFailure(error));
    void publishAttributes(this).then((isKnown) => {
      if (isKnown) events.fact({ type: 'published' });
    });
  }

  /** Votes and appends from now on: called once, when it is certain that this member has forgotten nothing. */
  takePart(): void {
    const { voters } = this.machine.conf();
    if (voters.length === 1 && voters[0] === this.id) this.#context.raft.campaign();
    this.#context.driver.start();
    this.#context.startElection?.connected();
  }

  /** At every address or, with the error, at none. */
  async #listen(): Promise<void> {
    const { peers } = this.#context;
    try {
      for (const address of this.config.listenPeerAddresses) this.#peerAddresses.push(await peers.listen(address));
    } catch (error) {
      await peers.close();
      throw error;
    }
  }

  /** Stops cleanly: hands leadership over if it can, finishes what is being written, frees the data directory. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop({ isClean: true });
    return this.#stopping;
  }

  /** Stops as a crash would, as far as a process that goes on can: nothing is handed over, nothing more is written. */
  abandon(): Promise<void> {
    this.#stopping ??= this.#stop({ isClean: false });
    return this.#stopping;
  }

  async #stop({ isClean }: { readonly isClean: boolean }): Promise<void> {
    if (isClean && this.#state === 'running') {
      this.#state = 'stopping';
      await handOver(this.#context);
    }
    this.#state = 'stopped';
    const stopped = new StoreError('STOPPED');
    const context = this.#context;
    const { opened } = context;
    context.founding.stop();
    const isDriven = context.driver.stop();
    context.proposals.failAll(stopped);
    context.reads.stop();
    this.watches.stop();
    const isSettled = isClean && (await settleForCheckpoint(this, isDriven));
    await Promise.all([isDriven, context.peers.close(), context.replica.stop()]);
    await context.compactor.stop();
    await context.reclaimer.stop();
    await context.snapshots.close();
    if (isSettled) await keepCheckpoint(this, opened.identity).catch(() => undefined);
    await opened.storedValues?.close();
    await opened.wal.close().catch(() => undefined);
    await opened.backends.close().catch(() => undefined);
    await this.#lock.release();
    context.events.fact({ type: 'stopped' });
  }

  /**
   * Spares the log what would be refused anyway. This member may be behind: a client may have learned elsewhere that
   * there is room again. Without a quorum it stays refused, and certainly undone. Errors: NO_SPACE, CORRUPT.
   */
  async #assertAccepted(body: CommandBody, deadline: Deadline): Promise<void> {
    await this.#context.reads.barrier(deadline).catch(() => undefined);
    const refusal = this.machine.refusal(body, this.config.quotaBytes ?? 0);
    if (refusal === undefined) return;
    if (refusal.code === 'NO_SPACE') await this.#tellIfFull(body);
    throw refusal;
  }

  /**
   * A write that exceeds this member's quota closes the whole cluster for what adds data, until there is room or an
   * operator disarms the alarm.
   */
  async #tellIfFull(body: CommandBody): Promise<void> {
    const { quotaBytes = 0 } = this.config;
    if (quotaBytes > 0 && this.machine.size().usedBytes + costOf(body) >= quotaBytes)
      await this.#context.upkeep.exceeded();
  }
}

function damageText(error: Error): string {
  return `${error.message}. Start this member again: it then takes its state from another one`;
}
