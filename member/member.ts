import type { Index, MemberId } from '../base/brand.ts';
import type { CancelSignal } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import { MemoryBudget } from '../io/memory-budget.ts';
import type { CommandOptions } from '../proto/command.ts';
import type { CommandBody } from '../proto/command-rules.ts';
import type { HashKVResponse, ResponseHeader } from '../proto/gen/etcd.ts';
import { encodeConfChange } from '../raft/conf-change.ts';
import type { ConfChange, RaftStatus } from '../raft/types.ts';
import type { Applied, Machine } from '../storage/machine/machine.ts';
import type { Replica } from './apply/replica.ts';
import { MemberAssembly } from './assembly.ts';
import type { PasswordCheck } from './auth/password-check.ts';
import type { TokenProvider } from './auth/token-provider.ts';
import type { Fitness } from './background/fitness.ts';
import type { LeaseKeeper } from './background/lease-keeper.ts';
import { Admission } from './clients/admission.ts';
import { atLeader, type LeaderWork } from './clients/at-leader.ts';
import { type Deadline, deadlineOf, withDeadline } from './clients/deadline.ts';
import { hashKv } from './clients/hash-kv.ts';
import { publishAttributes } from './clients/publish.ts';
import { Upstream } from './clients/upstream.ts';
import type { WatchService } from './clients/watch-service.ts';
import type { MemberFoundation } from './components.ts';
import { type MemberConfig, type MemberLimits, type MemberTimes, timesOf } from './config.ts';
import type { MemberContext } from './context.ts';
import type { GenerationKeeper } from './generation/keeper.ts';
import { handOver, moveLeader } from './hand-over.ts';
import { announceStart, stopComponents } from './lifecycle.ts';
import { MEMBER_LIMITS } from './limits.ts';
import type { LocalMember } from './local-member.ts';
import { DiskWatch } from './log/disk-watch.ts';
import type { SnapshotPart, SnapshotRead } from './log/snapshot-sender.ts';
import type { MemberIo } from './member-io.ts';
import { MemberMetrics } from './metrics.ts';
import type { MemberEvent, MetricSample, Shortage } from './observer.ts';
import type { PeerQuestion, PeerResult } from './peers/calls.ts';
import type { ClusterView } from './reconfiguration.ts';
import { takeDirectories } from './start/data-directory.ts';
import { openMember } from './start/startup.ts';

/**
 * Starts a member on its data directory. With an empty directory it founds or joins a cluster; otherwise it resumes.
 * Resolves when the member is running, possibly before it knows a leader.
 * Errors: DiskError LOCKED if another process has the directory; INTERNAL if the directory holds something else;
 * CORRUPT and WalError with a message for the operator; NetworkError.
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
    // Close everything that was opened before releasing the directory.
    await (member === undefined ? lock.release() : member.abandon());
    throw error;
  }
}

/** A running member. The client API is in local-client.ts. */
export class Member implements LocalMember {
  readonly id: MemberId;
  readonly clusterId: bigint;
  readonly name: string;
  readonly times: MemberTimes;
  readonly limits: MemberLimits;
  readonly io: MemberIo;
  /** The memory that clients can make this member use. Its servers claim from it too. */
  readonly budget: MemoryBudget;
  readonly config: MemberConfig;
  /** Resolves with the reason if the member stops by itself: its disk failed, or it was removed from the cluster. */
  readonly ended: Promise<MemberEvent>;
  readonly upstream: Upstream = new Upstream(this);
  readonly #context: MemberContext;
  readonly #lock: { release(): Promise<void> };
  readonly #admission: Admission;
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
    this.io = io;
    this.budget = new MemoryBudget(io.memoryLimitBytes, io.processMemory);
    this.limits = { ...MEMBER_LIMITS, ...config.limits };
    this.times = timesOf(config, this.limits);
    this.id = identity.memberId;
    this.clusterId = identity.clusterId;
    this.name = config.name;
    this.#lock = from.lock;
    this.#context = new MemberAssembly(this, from);
    this.#admission = new Admission(this.#context);
    this.ended = this.#context.events.ended;
  }

  /** The `host:port` addresses on which this member listens for peers. */
  get peerAddresses(): readonly string[] {
    return this.#peerAddresses;
  }

  get machine(): Machine {
    return this.#context.replica.machine;
  }

  get replica(): Replica {
    return this.#context.replica;
  }

  /** Resolves when the revisions compacted so far are also deleted from the backend. */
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

  /** The current leader, or NO_MEMBER if none is known. */
  get leader(): MemberId {
    return this.#context.driver.leader.id;
  }

  /** The members that have forced a new cluster. */
  get splitOffPeers(): readonly MemberId[] {
    return this.#context.removalReports.splitOff;
  }

  /** What the cluster descends from, and since when it has had a quorum. */
  get keeper(): GenerationKeeper {
    return this.#context.keeper;
  }

  get isLearner(): boolean {
    return this.#context.events.isLearner;
  }

  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  /** False once the member has stopped, for any reason. */
  get isRunning(): boolean {
    return this.#state !== 'stopped';
  }

  /** Whether the member serves clients: it is running and not fenced. */
  get isServing(): boolean {
    return this.isRunning && this.fenced === undefined;
  }

  /**
   * The reason why the member does not trust its own state, if any. A fenced member still votes and appends to its log,
   * but serves no clients.
   */
  get fenced(): string | undefined {
    return this.#context.events.fenced;
  }

  /** The resource that this member is running out of, if any. It still votes and serves clients, but avoids leading. */
  get shortage(): Shortage | undefined {
    return this.#context.background.shortage;
  }

  get dataLimitBytes(): number {
    return this.#context.background.dataLimitBytes;
  }

  /** How this member compares with its peers. */
  get fitness(): Fitness {
    return this.#context.background.fitness;
  }

  /** Whether this member leads, or has a leader that it can reach and whose entries it can apply. */
  get keepsUp(): boolean {
    const { peers, background } = this.#context;
    return this.isLeader || (peers.connectedSinceMs(this.leader) !== undefined && !background.isStuck);
  }

  /** Whether the cluster is founded. Until then, the member takes no part in consensus and has nothing to serve. */
  get isFounded(): boolean {
    return this.#context.founding.isFounded;
  }

  /** Resolves when the cluster is founded or the member stops. */
  get founded(): Promise<void> {
    return this.#context.founding.settled;
  }

  /** Waits until the cluster is founded. Errors: NO_LEADER, those of the deadline, STOPPED. */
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

  /** Returns the view of the cluster against which membership changes are checked. */
  clusterView(): ClusterView {
    return {
      self: this.id,
      members: this.machine.members(),
      nowMs: this.io.clock.nowMs(),
      healthMs: MEMBER_LIMITS.healthElectionTimeouts * this.times.electionMs,
      connectedSinceMs: (member) => this.#context.peers.connectedSinceMs(member),
    };
  }

  /** Runs `work` on the leader, locally or remotely. Errors: those of the work, TIMEOUT, those of the deadline. */
  async atLeader<T>(deadline: Deadline, work: LeaderWork<T>): Promise<T> {
    const { clock } = this.io;
    return atLeader({ clock, leader: () => this.leader, isLeader: () => this.isLeader }, deadline, work);
  }

  /** Calls another member. Errors: see Peers.call. */
  async ask(member: MemberId, call: PeerQuestion, timeoutMs: number): Promise<PeerResult> {
    return this.#context.peers.call(member, call, timeoutMs);
  }

  raftStatus(): RaftStatus {
    return this.#context.raft.status();
  }

  /** Returns the term of a log entry, or undefined if the index is outside the log. */
  termOf(index: Index): RaftStatus['term'] | undefined {
    return this.#context.raft.termOf(index);
  }

  /** Returns a response header. Revision 0 means the current revision. Source: etcd v3rpc/header.go. */
  header(revision = 0): ResponseHeader {
    return {
      clusterId: this.clusterId,
      memberId: this.id,
      revision: revision === 0 ? this.machine.revision : revision,
      raftTerm: this.#context.driver.role.term,
    };
  }

  /** Returns the earlier of the caller's deadline and the server's. */
  deadline(options?: { readonly signal?: CancelSignal; readonly timeoutMs?: number }): Deadline {
    return deadlineOf(this.io.clock, options, this.times.requestTimeoutMs);
  }

  /**
   * Proposes a command and resolves with its local result. Errors: see Proposals.propose; STOPPED, NO_SPACE, CORRUPT.
   */
  propose(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    try {
      this.assertRunning();
    } catch (error) {
      return Promise.reject(error);
    }
    return this.#admission.propose(body, deadline, options);
  }

  /** Proposes a membership change together with its member record. Errors: as for `propose`. */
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

  /**
   * Returns the hash of the store at a revision (0: current), as etcd computes it. Errors: COMPACTED, FUTURE_REVISION.
   */
  async hashKv(revision: number): Promise<HashKVResponse> {
    this.assertRunning();
    return hashKv(this.#context.replica, revision, (at) => this.header(at));
  }

  /** Returns a chunk of a snapshot of this member's state. Errors: SnapshotError, DiskError. */
  readSnapshot(wanted: SnapshotRead): Promise<SnapshotPart | undefined> {
    return this.#context.snapshotSender.readFor(wanted);
  }

  /**
   * Transfers leadership to another member. Errors: NOT_LEADER, BAD_LEADER_TRANSFEREE, UNKNOWN if the transfer times
   * out.
   */
  moveLeader(to: MemberId, deadline: Deadline): Promise<void> {
    return moveLeader(this.#context, to, deadline);
  }

  /** Reports a failed password authentication. */
  authFailed(user: string): void {
    this.#context.events.report({ type: 'authFailed', user: user.slice(0, 100) });
  }

  /** Counts a Range request for the metrics. */
  countRange(): void {
    this.#context.metrics.ranges++;
  }

  /** Returns all members except this one. */
  otherMembers(): readonly { readonly ID: MemberId }[] {
    return this.machine.members().flatMap(({ ID }) => (ID === this.id ? [] : [{ ID: ID as MemberId }]));
  }

  /**
   * Asserts the invariants of the store and its watchers. It visits every key, so it is meant for tests and the
   * simulator.
   */
  check(): void {
    this.machine.check();
    this.watches.hub.check();
  }

  /** Returns the current metrics, under etcd's names. Errors: DiskError. */
  async metrics(): Promise<readonly MetricSample[]> {
    const { machine, config, isLearner, id } = this;
    return this.#context.metrics.samples({
      raft: this.#context.raft.status(),
      pending: this.#context.proposals.stats,
      watch: this.watches.hub.stats,
      size: machine.size(),
      memory: { ...machine.memory(), log: this.#context.raft.logBytesAfter(0 as Index), ...this.budget.used },
      budget: this.budget,
      cache: { ...machine.cacheState(), readRows: this.replica.writer.readRows },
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
      hasShortage: this.shortage !== undefined,
      diskWaitedMs: this.#context.disk.waitedMs,
      isDiskSlow: this.#context.slowDisk.isSlow,
      id,
    });
  }

  /** Starts listening and running. Called once by startMember. */
  async begin(): Promise<void> {
    await this.#listen();
    const { events, founding, reclaimer, replica } = this.#context;
    announceStart(this.#context);
    if (this.isFounded) this.takePart();
    else founding.start();
    replica.compact();
    // A stop or a crash may have interrupted a sweep.
    replica.compactedPhysically().then(
      () => reclaimer.compacted(replica.compactedTo),
      () => undefined,
    );
    void publishAttributes(this).then((isKnown) => {
      if (isKnown) events.report({ type: 'published' });
    });
  }

  /** Joins consensus. Called once, when it is certain that this member has not lost its earlier state. */
  takePart(): void {
    const { voters } = this.machine.conf();
    if (voters.length === 1 && voters[0] === this.id) this.#context.raft.campaign();
    this.#context.driver.start();
    this.#context.startElection?.connected();
  }

  /** Listens on all peer addresses or, on error, on none. */
  async #listen(): Promise<void> {
    const { peers } = this.#context;
    try {
      for (const address of this.config.listenPeerAddresses) this.#peerAddresses.push(await peers.listen(address));
    } catch (error) {
      await peers.close();
      throw error;
    }
  }

  /** Stops cleanly: transfers leadership if possible, finishes pending writes, and releases the data directory. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop({ isClean: true });
    return this.#stopping;
  }

  /** Stops as much like a crash as a live process can: no leadership transfer and no further writes. */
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
    await stopComponents(this.#context, { isClean });
    await this.#lock.release();
    this.#context.events.report({ type: 'stopped' });
  }
}
