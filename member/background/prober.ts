import type { MemberId } from '../../base/brand.ts';
import type { PeerMemberStatus } from '../../proto/gen/peer.ts';
import type { RaftNode } from '../../raft/types.ts';
import { FITNESS_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import type { DiskWatch } from '../log/disk-watch.ts';
import type { MemberMetrics } from '../metrics.ts';
import { resultOf } from '../peers/peers.ts';
import type { ClusterFormat } from './cluster-format.ts';
import type { Fitness } from './fitness.ts';
import { StallMeter } from './stall-meter.ts';

export interface ProberOptions {
  readonly member: LocalMember;
  readonly metrics: MemberMetrics;
  readonly raft: Pick<RaftNode, 'commit'>;
  readonly disk: DiskWatch;
  readonly fitness: Fitness;
  readonly format: ClusterFormat;
}

/** Measures this member's stalls, regularly asks the others for their status, and passes on the results. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #stalls: StallMeter;
  #nextProbeMs = 0;

  constructor(options: ProberOptions) {
    this.#options = options;
    this.#stalls = new StallMeter(options.member.times.tickMs);
  }

  /** Whether this member has stopped applying entries while its leader goes on. */
  get isStuck(): boolean {
    const { member, fitness } = this.#options;
    return this.#stalls.stuckMs >= FITNESS_LIMITS.probeMs && !fitness.isStalled(member.leader);
  }

  tick(): void {
    const { member, raft, disk, metrics, fitness, format } = this.#options;
    const { clock } = member.io;
    const startMs = clock.nowMs();
    this.#stalls.tick({ nowMs: startMs, diskMs: disk.waitedMs, commit: raft.commit, applied: member.machine.applied });
    if (startMs < this.#nextProbeMs) return;
    this.#nextProbeMs = startMs + FITNESS_LIMITS.probeMs;
    const sent = fitness.startRound(this.#stalls.take());
    for (const { ID } of member.otherMembers()) {
      askStatus(member, ID)
        .then((status) => {
          metrics.roundTrip(ID, clock.nowMs() - startMs);
          format.heard(ID, status);
          fitness.heard(ID, { sent, report: status.fitness });
        })
        .catch(() => {
          format.lost(ID);
          fitness.lost(ID);
        });
    }
  }
}

/** Returns the status of each other member that responds. */
export async function surveyPeers(member: LocalMember): Promise<readonly PeerMemberStatus[]> {
  const answers = await Promise.allSettled(member.otherMembers().map(({ ID }) => askStatus(member, ID)));
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
}

async function askStatus(member: LocalMember, to: MemberId): Promise<PeerMemberStatus> {
  const answer = await member.ask(to, { case: 'memberStatus', memberStatus: {} }, FITNESS_LIMITS.probeTimeoutMs);
  return resultOf(answer, 'memberStatus').memberStatus;
}
