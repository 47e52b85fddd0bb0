import { Backoff } from '../../base/backoff.ts';
import type { MemberId, Term } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import type { SnapshotChunk } from '../../raft/snapshot.ts';
import type { RaftNode } from '../../raft/types.ts';
import type { Driver } from '../driver.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { freeBytesAt } from '../member-io.ts';
import type { MemberEvent } from '../observer.ts';
import { hex } from '../peers/hello.ts';
import { resultOf } from '../peers/peers.ts';
import { mayDiscard } from './incoming-space.ts';
import { downloadSnapshot } from './snapshot-download.ts';
import type { SnapshotReceiver } from './snapshot-receiver.ts';

interface Parts {
  readonly member: LocalMember;
  readonly raft: Pick<RaftNode, 'adoptSnapshot' | 'isInstalling'>;
  readonly driver: Pick<Driver, 'schedule'>;
  readonly snapshots: SnapshotReceiver;
  readonly events: { report(event: MemberEvent): void };
}

const MIB = 2 ** 20;

/**
 * Replaces the state of a fenced member with a healthy peer's. The member keeps its log, and so its votes and
 * acknowledged entries. It applies nothing during a download, so that the log continues the new state. The old state
 * stays until the new one is complete and verified, if the disk can hold both.
 */
export class Repair {
  readonly #parts: Parts;
  readonly #failures = new Backoff(REPAIR_LIMITS.afterFailure);
  readonly #repeats = new Backoff(REPAIR_LIMITS.afterRepair);
  #nextMs = 0;
  #repairedMs = Number.NEGATIVE_INFINITY;
  #attempt: Promise<void> | undefined;
  /** The member whose state is being installed, unless the leader has sent it unasked. */
  #source: MemberId | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  tick(): void {
    const { member, raft, snapshots } = this.#parts;
    if (member.fenced === undefined || this.#attempt !== undefined || member.io.clock.nowMs() < this.#nextMs) return;
    // A snapshot from the leader repairs the member too.
    if (member.isLeader || raft.isInstalling || snapshots.isLeaderSending) return;
    this.#attempt = this.#try().finally(() => {
      this.#attempt = undefined;
    });
  }

  /** Called when a snapshot has replaced the state that was fenced for `reason`. */
  installed(reason: string): void {
    const { member, events } = this.#parts;
    const nowMs = member.io.clock.nowMs();
    if (nowMs - this.#repairedMs > 2 * REPAIR_LIMITS.afterRepair.longestMs) this.#repeats.reset();
    this.#repairedMs = nowMs;
    this.#nextMs = nowMs + this.#repeats.nextMs();
    this.#failures.reset();
    events.report({ type: 'rebuilt', reason, from: this.#source ?? member.leader, index: member.machine.applied });
    this.#source = undefined;
  }

  /** Resolves when the attempt in progress has ended. Closing the peers ends it. */
  async stop(): Promise<void> {
    await this.#attempt;
  }

  async #try(): Promise<void> {
    const { member, events } = this.#parts;
    const { clock } = member.io;
    const startMs = clock.nowMs();
    try {
      if (!(await mayDiscard(member))) await this.#assertSpace(await this.#stateBytes());
      await this.#copyFromAny();
    } catch (error) {
      if (!member.isRunning || this.#isNeedless) return;
      // Downloads that fail late take at most half of the time.
      const retryMs = Math.round(Math.max(this.#failures.nextMs(), clock.nowMs() - startMs));
      this.#nextMs = clock.nowMs() + retryMs;
      events.report({ type: 'rebuildDelayed', reason: messageOf(error), retryMs });
    }
  }

  get #isNeedless(): boolean {
    const { member, raft, snapshots } = this.#parts;
    return member.fenced === undefined || raft.isInstalling || snapshots.isLeaderSending;
  }

  async #stateBytes(): Promise<number> {
    const { replica, machine } = this.#parts.member;
    return replica.writer.size().then(
      ({ totalBytes }) => totalBytes,
      () => machine.size().usedBytes,
    );
  }

  /** Errors: NO_SPACE if `bytes` more would bring the disk close to a shortage. */
  async #assertSpace(bytes: number): Promise<void> {
    const { io, config, limits } = this.#parts.member;
    const missingBytes = bytes + 2 * limits.minFreeDiskBytes - (await freeBytesAt(io, config.dataDir));
    if (missingBytes <= 0) return;
    const advice = `free ${Math.ceil(missingBytes / MIB)} MiB on it, or replace this member`;
    throw new StoreError('NO_SPACE', `the disk has no space for a copy of the data: ${advice}`);
  }

  /** Tries each other member, and the leader last. Errors: UNKNOWN with the reason for each. */
  async #copyFromAny(): Promise<void> {
    const { member } = this.#parts;
    const others = member.otherMembers().map(({ ID }) => ID);
    if (others.length === 0) throw new StoreError('UNKNOWN', 'there is no other member to copy from: restore a backup');
    const reasons: string[] = [];
    for (const id of others.sort((a, b) => Number(a === member.leader) - Number(b === member.leader))) {
      if (this.#isNeedless) return;
      member.replica.hold();
      try {
        return await this.#copyFrom(id);
      } catch (error) {
        member.replica.resume();
        reasons.push(`${hex(id)}: ${messageOf(error)}`);
      }
    }
    throw new StoreError('UNKNOWN', `no other member has provided its state (${reasons.join('; ')})`);
  }

  async #copyFrom(from: MemberId): Promise<void> {
    const { member, raft, driver, snapshots, events } = this.#parts;
    const download = downloadSnapshot((question, timeoutMs) => member.ask(from, question, timeoutMs), {
      clock: member.io.clock,
      minIndex: member.machine.applied,
    });
    let term = 0 as Term;
    const check = async ({ offset, meta }: SnapshotChunk): Promise<void> => {
      if (offset > 0) return;
      const status = await member.ask(from, { case: 'memberStatus', memberStatus: {} }, REPAIR_LIMITS.callTimeoutMs);
      term = resultOf(status, 'memberStatus').memberStatus.term as Term;
      events.report({ type: 'rebuilding', from, index: meta.index });
    };
    await snapshots.fetch(download, { check, adopt: (meta) => member.isRunning && raft.adoptSnapshot(meta, term) });
    this.#source = from;
    driver.schedule('urgent');
  }
}
