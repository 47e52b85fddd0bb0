import type { MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { AlarmChange } from '../../proto/gen/command.ts';
import { AlarmType } from '../../proto/gen/etcd.ts';
import type { PeerMemberStatus } from '../../proto/gen/peer.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS, MEMORY_LIMITS } from '../limits.ts';
import type { ShortageWatch } from './shortage-watch.ts';

/** A member's response to the leader's survey. */
export type SpaceReport = Pick<PeerMemberStatus, 'memberId' | 'hasShortage' | 'appliedIndex'>;

export interface SpaceGuardOptions {
  readonly clock: Clock;
  readonly self: MemberId;
  /** The limit on live data; 0 means unlimited. */
  readonly quotaBytes: number;
  readonly limits: Pick<MemberLimits, 'spaceCheckMs' | 'clearAlarmMs'>;
  readonly machine: () => Machine;
  readonly isLeader: () => boolean;
  readonly raise: (change: AlarmChange) => Promise<unknown>;
  readonly watch: ShortageWatch;
  /** Returns the reports of the other members that respond. */
  readonly survey: () => Promise<readonly SpaceReport[]>;
  readonly moveLeader: (to: MemberId) => Promise<void>;
}

/**
 * Raises and clears NOSPACE alarms, under which all members reject commands that add data. A member raises its own at
 * its quota, and clears it once space has been available for a while. A member's shortage becomes an alarm only if the
 * leader finds no quorum without one, so that the space that is left serves to read and delete.
 */
export class SpaceGuard {
  readonly #options: SpaceGuardOptions;
  #raising: Promise<unknown> | undefined;
  #nextCheckMs = 0;
  /** Only one check runs at a time. A duplicate clear in flight could remove an alarm raised after the first. */
  #isChecking = false;
  #hasSpaceSinceMs: number | undefined;
  #verdict: Verdict | undefined;
  #verdictDueMs: number | undefined;

  constructor(options: SpaceGuardOptions) {
    this.#options = options;
  }

  /** Raises the alarm unless it is active. Resolves when it is applied or the attempt has failed. */
  async exceeded(): Promise<void> {
    const { self } = this.#options;
    if (this.#hasAlarm(self, AlarmType.NOSPACE)) return;
    this.#raising ??= this.#change(self, { active: true }).finally(() => {
      this.#raising = undefined;
    });
    await this.#raising;
  }

  /**
   * Set while memory is short and the leader may be about to raise an alarm. It resolves with the alarm, with the end of
   * the shortage, or after `verdictMs`, when a quorum presumably has memory left.
   */
  get verdict(): Promise<void> | undefined {
    return this.#verdict?.promise;
  }

  measureMemory(): void {
    const { clock, watch, machine } = this.#options;
    const nowMs = clock.nowMs();
    watch.measureMemory(nowMs);
    const isOpen = watch.isMemoryShort && machine().alarms(AlarmType.NOSPACE).length === 0;
    this.#verdictDueMs = isOpen ? (this.#verdictDueMs ?? nowMs + MEMORY_LIMITS.verdictMs) : undefined;
    if (nowMs < (this.#verdictDueMs ?? 0)) this.#verdict ??= pendingVerdict();
    else {
      this.#verdict?.resolve();
      this.#verdict = undefined;
    }
  }

  tick(): void {
    const { clock, watch } = this.#options;
    this.measureMemory();
    // Writes can use up the rest of the memory within one interval.
    if (clock.nowMs() >= this.#nextCheckMs || watch.isMemoryLow) this.#startCheck();
  }

  /** Called for each applied entry, because fast writes can fill the rest of a disk within one interval. */
  wrote(entryBytes: number): void {
    if (this.#options.watch.wrote(entryBytes)) this.#startCheck();
  }

  #startCheck(): void {
    const { clock, limits } = this.#options;
    if (this.#isChecking) return;
    this.#nextCheckMs = clock.nowMs() + limits.spaceCheckMs;
    this.#isChecking = true;
    void this.#check().finally(() => {
      this.#isChecking = false;
    });
  }

  async #check(): Promise<void> {
    const { watch, isLeader } = this.#options;
    await watch.measureDisk();
    await this.#clearOwn();
    await this.#clearOfStrangers();
    if (isLeader()) await this.#checkCluster();
  }

  async #checkCluster(): Promise<void> {
    const { self, watch, survey, machine, isLeader } = this.#options;
    const others = await survey();
    const own = { memberId: self, hasShortage: watch.shortage !== undefined, appliedIndex: machine().applied };
    const reports = [own, ...others];
    const { voters } = machine().conf();
    const voting = reports.filter(({ memberId }) => voters.includes(memberId as MemberId));
    // A leader that is cut off knows nothing about the majority.
    if (!isLeader() || voting.length <= voters.length / 2) return;
    const healthy = voting.filter(({ hasShortage }) => !hasShortage);
    if (healthy.length <= voters.length / 2) return this.#raiseForShortages(voting);
    await this.#clearOfUnneeded(reports);
    if (own.hasShortage) await this.#handOver(healthy);
  }

  async #raiseForShortages(reports: readonly SpaceReport[]): Promise<void> {
    for (const { memberId, hasShortage } of reports)
      if (hasShortage && !this.#hasAlarm(memberId, AlarmType.NOSPACE))
        await this.#change(memberId as MemberId, { active: true });
  }

  /** Clears the automatic alarms of members that are down or have a shortage, unless the quota may be their cause. */
  async #clearOfUnneeded(reports: readonly SpaceReport[]): Promise<void> {
    for (const { memberID, automatic } of this.#options.machine().alarms(AlarmType.NOSPACE)) {
      const clearsItself = reports.some(({ memberId, hasShortage }) => memberId === memberID && !hasShortage);
      if (automatic && !clearsItself && this.#isBelowQuota())
        await this.#change(memberID as MemberId, { active: false });
    }
  }

  async #handOver(healthy: readonly SpaceReport[]): Promise<void> {
    const [successor] = healthy
      .filter(({ memberId }) => !this.#hasAlarm(memberId, AlarmType.CORRUPT))
      .sort((a, b) => b.appliedIndex - a.appliedIndex);
    if (successor === undefined) return;
    await this.#options.moveLeader(successor.memberId as MemberId).catch(() => undefined); // retried on the next check
  }

  async #clearOwn(): Promise<void> {
    const { clock, self, machine, limits, watch } = this.#options;
    const own = machine()
      .alarms(AlarmType.NOSPACE)
      .find(({ memberID, automatic }) => memberID === self && automatic);
    if (own === undefined || !this.#isBelowQuota() || watch.shortage !== undefined) {
      this.#hasSpaceSinceMs = undefined;
      return;
    }
    this.#hasSpaceSinceMs ??= clock.nowMs();
    if (clock.nowMs() - this.#hasSpaceSinceMs >= limits.clearAlarmMs) await this.#change(self, { active: false });
  }

  /** Clears the automatic alarms of removed members, which cannot do so themselves. */
  async #clearOfStrangers(): Promise<void> {
    const { machine, isLeader } = this.#options;
    if (!isLeader()) return;
    const members = new Set(
      machine()
        .members()
        .map(({ ID }) => ID),
    );
    const orphans = machine()
      .alarms(AlarmType.NOSPACE)
      .filter(({ memberID, automatic }) => automatic && !members.has(memberID));
    for (const { memberID } of orphans) await this.#change(memberID as MemberId, { active: false });
  }

  #isBelowQuota(): boolean {
    const { quotaBytes, machine } = this.#options;
    return quotaBytes === 0 || machine().size().usedBytes < MEMBER_LIMITS.clearAlarmShare * quotaBytes;
  }

  #hasAlarm(member: bigint, type: number): boolean {
    const alarms = this.#options.machine().alarms(type);
    return alarms.some(({ memberID }) => memberID === member);
  }

  async #change(memberID: MemberId, { active }: { readonly active: boolean }): Promise<void> {
    const change = { memberID, alarm: AlarmType.NOSPACE, active, automatic: true };
    await this.#options.raise(change).catch(() => undefined); // retried on the next write or check
  }
}

interface Verdict {
  readonly promise: Promise<void>;
  readonly resolve: () => void;
}

function pendingVerdict(): Verdict {
  let resolve = (): void => undefined;
  const promise = new Promise<void>((settle) => {
    resolve = settle;
  });
  return { promise, resolve };
}
