import { type Index, type MemberId, NO_MEMBER } from '../base/brand.ts';
import { DiskError } from '../io/interfaces.ts';
import { AlarmType, type Member as MemberRecord } from '../proto/gen/etcd.ts';
import type { Entry, Message, SoftState } from '../raft/types.ts';
import { followsEtcd } from '../storage/machine/commands/takeover.ts';
import type { ActiveAlarm, Applied, Divergence } from '../storage/machine/machine.ts';
import { alarmEvents } from './alarm-events.ts';
import { pause } from './clients/deadline.ts';
import type { MemberComponents } from './components.ts';
import { peerAddressOf } from './config.ts';
import { failureOf } from './failure.ts';
import type { MemberEvent, StepDownReason } from './observer.ts';
import { rolledBackText } from './start/forgotten.ts';
import { markRemoved } from './start/removed.ts';

/**
 * Dispatches a member's events: notifies its components of applied entries in the right order, informs the observer,
 * and handles failure.
 */
export class MemberEvents {
  /** Resolves with the reason if the member stops by itself. */
  readonly ended: Promise<MemberEvent>;
  readonly #context: MemberComponents;
  #end: (event: MemberEvent) => void = () => undefined;
  #alarms: readonly ActiveAlarm[] = [];
  #hasAlarmChanges = false;
  #isLearner = false;
  #isRemoved = false;
  /** The last other member that has led. */
  #formerLeader = NO_MEMBER;
  #fenced: string | undefined;
  #raising: Promise<void> | undefined;

  constructor(context: MemberComponents) {
    this.#context = context;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
  }

  /** The active alarms as last reported. */
  get alarms(): readonly ActiveAlarm[] {
    return this.#alarms;
  }

  /** The reason why this member does not trust its own state, if any. */
  get fenced(): string | undefined {
    return this.#fenced;
  }

  get isLearner(): boolean {
    return this.#isLearner;
  }

  report(event: MemberEvent): void {
    this.#context.metrics.report(event);
    this.#context.member.io.observer?.report(event);
  }

  /** Stops the member, for example because its disk failed or it was removed. */
  fail(event: MemberEvent): void {
    if (this.#context.member.isStopping) return;
    this.report(event);
    void this.#context.member.abandon().then(() => this.#end(event));
  }

  /** Fences the member because its state is corrupt. It raises an alarm, and neither serves nor leads until `unfence`. */
  fence(reason: string): void {
    if (this.#fenced !== undefined || this.#context.member.isStopping) return;
    this.#fenced = reason;
    this.report({ type: 'fenced', reason });
    this.#context.watches.stop();
    this.#raising ??= this.#raiseCorrupt().finally(() => {
      this.#raising = undefined;
    });
  }

  /** Called when a snapshot has replaced the state. The alarm ends with the next vote on the state's hash. */
  unfence(): void {
    const reason = this.#fenced;
    if (reason === undefined) return;
    this.#fenced = undefined;
    this.#context.checkpointer.repaired();
    this.#context.repair.installed(reason);
  }

  /** Steps down in favour of the most up-to-date follower. Called only on a tick, never during a Ready. */
  stepDown(reason: StepDownReason, waitedMs: number, avoided?: readonly MemberId[]): void {
    this.#context.driver.stepDown(avoided);
    this.report({ type: 'steppedDown', reason, waitedMs });
  }

  /** Stops the member, unless the error is damage to its backend, which a repair replaces. */
  onFailure(error: unknown): void {
    if (error instanceof DiskError && error.code === 'CORRUPT') this.#context.opened.damage.report(error);
    else this.fail(failureOf(error));
  }

  /**
   * Passes a message to Raft. A member without clients that confirms another's reads is idle until the next request, so
   * it may poll for it.
   */
  onMessage(message: Message): void {
    const { driver, clientActivity, member, removalReports } = this.#context;
    if (removalReports.drops(message)) return;
    try {
      driver.step(message);
    } catch (error) {
      // A heartbeat commits only what this member has acknowledged. The connection would take the error for bad input.
      if (message.type !== 'heartbeat' || message.commit <= member.raftStatus().lastIndex) throw error;
      const reason = rolledBackText(member.config, { self: member.id, members: member.machine.members() });
      this.fail({ type: 'forgotten', reason, isRolledBack: true });
      return;
    }
    const mayConfirmReads = message.type === 'heartbeat' || message.type === 'read-index';
    if (mayConfirmReads && clientActivity.isQuiet) member.io.expectMessage?.();
  }

  /** Called for each applied entry. Events are published before the client is answered. */
  onApplied(applied: Applied, entry: Entry): void {
    const context = this.#context;
    const { member, leases } = context;
    context.compactor.applied(entry.data.length);
    context.background.wrote(entry.data.length);
    member.budget.copied(entry.data.length);
    context.metrics.applied(applied);
    context.checkpointer.applied(applied);
    // etcd has handled the renewals so far, so every lease starts again with its full TTL.
    if (applied.outcome.type === 'switched') leases.demote();
    if (member.isLeader && entry.term === context.driver.role.term) leases.promote();
    leases.applied(applied, entry.term);
    if (applied.auth !== undefined) context.tokens.applied(applied.auth, applied.index);
    context.watches.applied(applied, member.machine.compactRevision);
    context.proposals.applied(applied, entry.term);
    if (applied.outcome.type === 'member') this.#onMembers(applied.outcome.members);
    if (applied.outcome.type === 'alarm') this.#hasAlarmChanges = true;
    if (applied.diverged !== undefined) this.fence(divergenceText(applied.diverged));
  }

  /**
   * Keeps this member's CORRUPT alarm raised. It must repeat, because the cluster may have no leader now, and an
   * earlier hash vote of this member may clear the alarm. Without the alarm, the next start would trust the corrupt
   * state.
   */
  async #raiseCorrupt(): Promise<void> {
    const member = this.#context.member;
    const change = { memberID: member.id, alarm: AlarmType.CORRUPT, active: true, automatic: true };
    while (member.isRunning && this.#fenced !== undefined) {
      const isKnown = member.machine.alarms(AlarmType.CORRUPT).some(({ memberID }) => memberID === member.id);
      if (!isKnown) await member.propose({ case: 'alarm', alarm: change }, member.deadline()).catch(() => undefined);
      await pause(member.io.clock, member.times.electionMs);
    }
  }

  /** Steps down if this member is fenced. Called only on a tick, never during a Ready. */
  #leaveLeadership(): void {
    if (this.#fenced === undefined || !this.#context.member.isLeader) return;
    // The former leader may have handed over because it is fenced too, and its alarm may not be applied yet.
    const accused = this.#context.member.machine.alarms(AlarmType.CORRUPT).map(({ memberID }) => memberID as MemberId);
    this.stepDown('corrupt', 0, [...accused, this.#formerLeader]);
  }

  #onMembers(members: readonly MemberRecord[]): void {
    this.setPeers();
    this.report({ type: 'membersChanged', members: members.length });
    const { machine, id } = this.#context.member;
    if (machine.isMemberRemoved(id)) this.onRemoved();
  }

  /**
   * Called when this member is removed. It stops after a delay, so that the caller gets a response and the other
   * members learn of the commit.
   */
  onRemoved(): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    const { io, config, times } = this.#context.member;
    void Promise.all([
      markRemoved(io.disk, config.dataDir).catch(() => undefined),
      pause(io.clock, times.electionMs),
    ]).then(() => this.fail({ type: 'removed' }));
  }

  onAlarms(): void {
    const before = this.#alarms;
    this.#alarms = this.#context.member.machine.alarms(AlarmType.NONE);
    for (const event of alarmEvents(before, this.#alarms)) this.report(event);
  }

  onBatch(index: Index): void {
    // An alarm that a write from the reserve clears and raises within one batch is not reported.
    if (this.#hasAlarmChanges) this.onAlarms();
    this.#hasAlarmChanges = false;
    this.#context.background.applied();
    this.#context.watches.flush();
    this.#context.driver.applied(index);
  }

  onRole(state: SoftState): void {
    const { leader, term, role } = state;
    this.#context.watches.hub.setRaftTerm(term);
    if (role !== 'leader') this.#context.leases.demote();
    this.report({ type: 'leaderChanged', leader, term, isSelf: role === 'leader' });
    this.#context.background.silence.judge();
    if (leader === NO_MEMBER) return;
    if (role !== 'leader') this.#formerLeader = leader;
    this.#context.proposals.leaderChanged();
    this.#context.reads.leaderChanged();
    this.#context.peers.leaderChanged(leader);
  }

  onTick(): void {
    const { watches, clientActivity, leases, background, slowDisk, startElection } = this.#context;
    watches.tick();
    clientActivity.tick();
    const { config, machine } = this.#context.member;
    const count = config.keepsExpiredLeases === true || followsEtcd(machine.takeover) ? 0 : leases.tick();
    if (count > 0) this.report({ type: 'leasesExpired', count });
    background.tick();
    this.#context.checkpointer.tick();
    this.#context.scrubber.tick();
    this.#context.followerLog.check();
    this.#leaveLeadership();
    this.#context.repair.tick();
    this.#context.slowness.tick();
    this.#context.keeper.tick();
    slowDisk.tick();
    startElection?.tick();
  }

  setPeers(): void {
    const { member, opened, peers } = this.#context;
    const known = member.machine.members();
    const members = known.length > 0 ? known : opened.knownMembers;
    this.#isLearner = members.some(({ ID, isLearner }) => ID === member.id && isLearner);
    peers.setMembers(
      members.map(({ ID, peerURLs }) => ({ id: ID as MemberId, addresses: peerURLs.map((url) => peerAddressOf(url)) })),
    );
  }
}

function divergenceText({ mark, own, majority }: Divergence): string {
  const hex = (hash: number): string => hash.toString(16).padStart(8, '0');
  return `its state differs from that of the majority: at index ${mark} its hash was ${hex(own)}, theirs ${hex(majority)}`;
}
