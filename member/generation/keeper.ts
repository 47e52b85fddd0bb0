import { NO_MEMBER } from '../../base/brand.ts';
import {
  judgeSuccessor,
  type PeriodAges,
  QuorumPeriod,
  SUCCESSION_LIMITS,
  type Succession,
} from '../../base/quorum-period.ts';
import type { PeerHello, PeerStatus } from '../../proto/gen/peer.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import type { Founding } from '../start/founding.ts';
import { foundersToWire, UNRECORDED } from '../start/founding-record.ts';
import {
  generationFromWire,
  generationToWire,
  type MemberGeneration,
  mergeGeneration,
  withOutlived,
} from './generation.ts';
import { type Observation, observationOf } from './relation.ts';

/** The fields with which a member describes its cluster in a hello or a status. */
export type Descent = Pick<PeerHello, 'generation' | 'quorum'>;

/** Keeps a running member's generation, and the period in which its cluster has had a quorum. */
export class GenerationKeeper {
  readonly #member: LocalMember;
  readonly #founding: Founding;
  readonly #period: QuorumPeriod;
  #callers: readonly Observation[] = [];

  constructor(member: LocalMember, founding: Founding) {
    this.#member = member;
    this.#founding = founding;
    this.#period = new QuorumPeriod(MEMBER_LIMITS.interruptionElections * member.times.electionMs);
  }

  get generation(): MemberGeneration {
    return this.#founding.record.generation;
  }

  /** The current period, or undefined if the cluster has been interrupted. */
  get quorum(): PeriodAges | undefined {
    this.tick();
    return this.#period.agesAt(this.#member.io.clock.nowMs());
  }

  get descent(): Descent {
    return { generation: generationToWire(this.generation, this.#member.io.clock.wallMs()), quorum: this.quorum };
  }

  /** The response to a declared member that asks how this one stands. */
  get status(): PeerStatus {
    const { clusterId, id, leader, machine } = this.#member;
    const { record, isFounded } = this.#founding;
    const { term, lastIndex } = this.#member.raftStatus();
    // Restored members skip the founding protocol. A joining member's log begins empty, and a founder's at index 1.
    const isJustRestored = record.incarnation === UNRECORDED && term <= 1 && lastIndex === 1;
    return {
      isEmpty: !isFounded || isJustRestored,
      clusterId,
      memberId: id,
      displacedId: 0n,
      leader,
      members: machine.members(),
      founders: foundersToWire(record),
      ...this.descent,
    };
  }

  tick(): void {
    const { io, leader } = this.#member;
    if (leader !== NO_MEMBER) this.#period.noteLeader(io.clock.nowMs());
  }

  /** Adds what another member of this cluster knew `ageMs` ago. Errors: DiskError. */
  learn({ generation, quorum }: Descent, ageMs = 0): Promise<void> {
    const { clock } = this.#member.io;
    if (quorum !== undefined) this.#period.adopt(quorum, clock.nowMs() - ageMs);
    const other = generationFromWire(generation, clock.wallMs() - ageMs);
    return this.#founding.amend((own) => mergeGeneration(own, other));
  }

  /** Judges a successor that began at a time of the wall clock. Of two declared clusters, one always stops. */
  judge(beganWallMs: number): Succession {
    const { io, config } = this.#member;
    const nowMs = io.clock.nowMs();
    this.tick();
    const probation = config.isDeclared !== true && { probationMs: SUCCESSION_LIMITS.probationMs };
    return judgeSuccessor(nowMs - (io.clock.wallMs() - beganWallMs), this.#period.at(nowMs), { nowMs, ...probation });
  }

  /** Records that this cluster continues beside a successor. Errors: DiskError. */
  outlive(successor: bigint): Promise<void> {
    return this.#founding.amend((own) => withOutlived(own, [successor]));
  }

  /**
   * Reports whether a linearizable read succeeds before the period ends, and shows that this member was not removed. The
   * read waits until all committed removals are applied.
   */
  async confirmQuorum(): Promise<boolean> {
    const member = this.#member;
    do {
      try {
        await member.readBarrier(member.deadline());
        return !member.machine.isMemberRemoved(member.id);
      } catch {
        await pause(member.io.clock, member.times.tickMs);
      }
    } while (this.quorum !== undefined && member.isRunning);
    return false;
  }

  /** Remembers the status of a member that has asked for this one's. This one may not know its address. */
  noteCaller(status: PeerStatus): void {
    const { io, config } = this.#member;
    const caller = config.isDeclared === true ? observationOf(status, io.clock.wallMs()) : undefined;
    if (caller !== undefined) this.#callers = [...this.#callers, caller].slice(-MEMBER_LIMITS.rememberedCallers);
  }

  /** Returns and forgets the callers. */
  takeCallers(): readonly Observation[] {
    const callers = this.#callers;
    this.#callers = [];
    return callers;
  }
}
