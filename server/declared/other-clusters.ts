/** Makes sure that only one of two clusters that can reach each other serves clients. */

import type { MemberId } from '../../base/brand.ts';
import type { Declaration } from '../../config/member/declared-options.ts';
import { sleep } from '../../io/timers.ts';
import { generationIdOf, type Observation, observationOf, relate } from '../../member/generation/relation.ts';
import type { Member } from '../../member/member.ts';
import { isEntryOf } from './decide.ts';
import { type Displacement, describeContinuing } from './displacement.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { asDeclared, including, survey } from './peers.ts';

interface DisplacementWatch {
  /** Returns undefined if the declaration cannot be read. */
  readonly declaration: () => Declaration | undefined;
  /** Called after each round in which the member may continue. */
  readonly onCleared: () => void;
  /** Called repeatedly while a member of another cluster runs. */
  readonly report: (text: string) => void;
}

/** Returns the cluster for which the member must stop, or undefined when it stops anyway. Errors: DiskError. */
export async function awaitDisplacement(member: Member, watch: DisplacementWatch): Promise<Displacement | undefined> {
  for (; member.isRunning; await sleep(member.io.clock, DECLARED_LIMITS.surveyMs)) {
    const found = await judgeAll(member, await observePeers(member, watch.declaration()), watch);
    if (found !== undefined) return found;
    watch.onCleared();
  }
  return undefined;
}

/** Asks the declared and the listed members, except those that are connected as members of this cluster. */
async function observePeers(member: Member, declaration: Declaration | undefined): Promise<readonly Observation[]> {
  const { members, connectedSinceMs } = member.clusterView();
  const known = members.filter(({ ID }) => ID === member.id || connectedSinceMs(ID as MemberId) !== undefined);
  const others = including(declaration?.members ?? [], members.map(asDeclared)).filter(
    ({ name, peerUrls }) => name !== member.name && !known.some((each) => isEntryOf(each, peerUrls)),
  );
  const peers = others.length === 0 ? [] : await survey(member.io, others, member.keeper.status);
  return [...member.keeper.takeCallers(), ...peers.flatMap(({ observation }) => observation ?? [])];
}

async function judgeAll(
  member: Member,
  observations: readonly Observation[],
  { report }: DisplacementWatch,
): Promise<Displacement | undefined> {
  const { keeper, io } = member;
  const ownNow = (): Observation | undefined => observationOf(keeper.status, io.clock.wallMs());
  for (const other of observations) {
    const own = ownNow();
    if (own && relate(own, other) === 'same') await keeper.learn(other.status, own.wallMs - other.wallMs);
  }
  let running: Displacement | undefined;
  for (const foreign of observations) {
    const own = ownNow();
    if (own === undefined || relate(own, foreign) === 'same') continue;
    if (await mustStop(member, { own, foreign })) return { own, foreign };
    if (foreign.status.memberId !== 0n) running ??= { own, foreign };
  }
  if (running !== undefined) report(describeContinuing(running));
  return undefined;
}

/**
 * Reports whether this member must stop because of a member of another cluster. Only the earlier cluster judges between
 * itself and a successor, so that the two cannot both continue.
 */
async function mustStop({ keeper }: Member, { own, foreign }: Displacement): Promise<boolean> {
  const relation = relate(own, foreign);
  if (relation === 'predecessor') return foreign.generation.outlived.includes(generationIdOf(own));
  // Older data without a quorum serves nobody, and must not take the only working cluster down.
  if (relation === 'older') return foreign.status.leader !== 0n;
  if (relation !== 'successor' || own.generation.outlived.includes(generationIdOf(foreign))) return false;
  const verdict = keeper.judge(foreign.generation.beganMs);
  if (verdict === 'continue' && (await keeper.confirmQuorum())) await keeper.outlive(generationIdOf(foreign));
  return verdict === 'stop';
}
