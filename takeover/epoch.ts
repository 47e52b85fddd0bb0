import { OutOfStep, untilAnswering } from '../backup/mirror.ts';
import { findDifference } from '../backup/mirror-compare.ts';
import { Cancellation, type CancelSignal, whenAborted } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import { currentHeader } from '../etcd-client/current-header.ts';
import type { GrpcClient } from '../etcd-client/grpc-client.ts';
import { sleep } from '../io/timers.ts';
import { type Deadline, deadlineOf, withDeadline } from '../member/clients/deadline.ts';
import { storeOf } from '../member/clients/planned-reads.ts';
import type { Member } from '../member/member.ts';
import { TakeoverPhase } from '../proto/gen/command.ts';
import { AlarmType } from '../proto/gen/etcd.ts';
import { Copier } from './copier.ts';
import { assertNoOtherAlarm, fenceId, liftOldFences, raiseFence } from './fence.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { entering } from './steps.ts';

/** One leader's attempt to follow one member of etcd, and to switch on request. Any failure ends it. */
export class Epoch {
  readonly #member: Member;
  readonly #kv: GrpcClient;
  readonly #epoch: number;
  readonly #copier: Copier;
  readonly #ending = new Cancellation();
  readonly #call = { timeoutMs: TAKEOVER_LIMITS.callMs, signal: this.#ending };

  constructor(member: Member, kv: GrpcClient, epoch: number) {
    this.#member = member;
    this.#kv = kv;
    this.#epoch = epoch;
    this.#copier = new Copier(member, kv, { epoch, signal: this.#ending });
  }

  /**
   * Resolves after the switch, or when the epoch, the leadership or `signal` has ended.
   * Errors: OutOfStep if the copy is useless; others if a new epoch may succeed.
   */
  async run(signal: CancelSignal): Promise<void> {
    const stream = this.#kv.watch({ requireLeader: true });
    whenAborted(this.#ending, () => stream.close());
    // A restore of etcd ends the stream, so its events continue the history that is checked after it has answered.
    const checked = untilAnswering(stream, this.#member.io.clock).then(() => this.#etcdRevision());
    const tasks = [
      this.#untilReplaced(signal),
      checked.then(() => this.#copier.copyRevisions(stream)),
      checked.then(() => this.#monitor()),
      checked.then(() => this.#prepareAndSwitch()),
    ];
    await Promise.race(tasks).finally(() => {
      this.#ending.abort();
      return Promise.allSettled(tasks);
    });
  }

  get #phase(): number {
    return this.#member.machine.takeover.phase;
  }

  async #untilReplaced(signal: CancelSignal): Promise<void> {
    const member = this.#member;
    while (
      !signal.aborted &&
      !this.#ending.aborted &&
      member.isRunning &&
      member.isLeader &&
      member.machine.takeover.epoch === this.#epoch
    )
      await sleep(member.io.clock, TAKEOVER_LIMITS.pollMs, this.#ending);
  }

  /** Detects a dead stream, and lifts fences whose requests arrived late. */
  async #monitor(): Promise<void> {
    while (!this.#ending.aborted) {
      await this.#catchUp();
      await liftOldFences(this.#kv, this.#member, this.#call);
      await sleep(this.#member.io.clock, TAKEOVER_LIMITS.probeMs, this.#ending);
    }
  }

  /** Does all work that grows with the data while etcd still accepts writes. */
  async #prepareAndSwitch(): Promise<void> {
    await this.#catchUp();
    await this.#copier.copyAuth();
    const difference = await findDifference(storeOf(this.#member), this.#kv, this.#ending);
    if (difference !== undefined) throw new OutOfStep(difference);
    await this.#copier.copyLeases();
    if (this.#phase === TakeoverPhase.VERIFYING)
      await this.#copier.commit(entering(TakeoverPhase.FOLLOWING, this.#member.machine.takeover.problem));
    const isRequested = (): boolean => this.#phase === TakeoverPhase.SWITCHING;
    while (!this.#ending.aborted) {
      await this.#member.upstream.until(isRequested, this.#within(TAKEOVER_LIMITS.probeMs)).catch(() => undefined);
      await this.#copier.copyAuth();
      await this.#copier.copyLeases();
      if (isRequested()) return this.#switch();
    }
  }

  async #switch(): Promise<void> {
    const { machine, config, io } = this.#member;
    if (machine.alarms(AlarmType.NONE).length > 0) throw new StoreError('UNKNOWN', 'the members have an alarm');
    if (machine.size().usedBytes >= (config.quotaBytes || Number.POSITIVE_INFINITY))
      throw new StoreError('UNKNOWN', "etcd's data exceeds the members' --quota-backend-bytes");
    await assertNoOtherAlarm(this.#kv, this.#member, this.#call);
    await this.#catchUp();
    const late = (): StoreError => new StoreError('UNKNOWN', `the switch took more than ${TAKEOVER_LIMITS.fenceMs} ms`);
    await withDeadline(io.clock, this.#within(TAKEOVER_LIMITS.fenceMs), this.#fenceAndDrain(), late);
    await this.#copier.commit(entering(TakeoverPhase.SWITCHED));
  }

  async #fenceAndDrain(): Promise<void> {
    await raiseFence(this.#kv, fenceId(this.#member, this.#epoch), this.#call);
    const [hasSameAuth] = await Promise.all([
      this.#copier.hasSameAuth(),
      assertNoOtherAlarm(this.#kv, this.#member, this.#call),
      this.#catchUp().then(() => this.#copier.copyLeases()),
    ]);
    if (!hasSameAuth) throw new StoreError('UNKNOWN', "etcd's users or roles changed during the switch");
  }

  /** Resolves when the copy has every write that etcd had acknowledged at the call. */
  async #catchUp(): Promise<void> {
    const member = this.#member;
    const goal = await this.#etcdRevision();
    while (member.machine.revision < goal) {
      const { revision } = member.machine;
      await member.upstream
        .until(() => member.machine.revision > revision, this.#within(TAKEOVER_LIMITS.stallMs))
        .catch(() => {
          throw new StoreError('UNKNOWN', `the copy has stalled at revision ${revision} of ${goal}`);
        });
    }
  }

  async #etcdRevision(): Promise<number> {
    const { revision: copied, takeover } = this.#member.machine;
    const { clusterId, revision } = await currentHeader(this.#kv, this.#call);
    if (clusterId !== takeover.etcdClusterId) throw new StoreError('UNKNOWN', 'another etcd answers at the endpoints');
    if (revision < copied) throw new OutOfStep('etcd went back to an older revision');
    return revision;
  }

  #within(timeoutMs: number): Deadline {
    return deadlineOf(this.#member.io.clock, { signal: this.#ending }, timeoutMs);
  }
}
