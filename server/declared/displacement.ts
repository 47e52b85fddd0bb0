/** A member that has stopped for another cluster: its record, its advice, and the condition for its return. */

import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import { withOutlived } from '../../member/generation/generation.ts';
import {
  commonRevision,
  generationIdOf,
  type Observation,
  observationOf,
  relate,
} from '../../member/generation/relation.ts';
import { decodePeerStatus, encodePeerStatus } from '../../proto/gen/peer.ts';
import { isEntryOf, type Peer, runs } from './decide.ts';

/** A member, and a member of another cluster. */
export interface Displacement {
  readonly own: Observation;
  readonly foreign: Observation;
}

/** It keeps the member down while the other cluster is unreachable. Each line has a time and a status in base64. */
const FILE = 'DISPLACED';

/** Errors: DiskError. */
export function keepDisplacement(disk: Disk, dataDir: string, { own, foreign }: Displacement): Promise<void> {
  const lineOf = ({ status, wallMs }: Observation): string =>
    `${Math.floor(wallMs)} ${Buffer.from(encodePeerStatus(status)).toString('base64')}\n`;
  return disk.writeFileAtomically(join(dataDir, FILE), utf8Bytes(lineOf(own) + lineOf(foreign)));
}

/** Errors: DiskError; CORRUPT if the file is malformed. */
export async function readDisplacement(disk: Disk, dataDir: string): Promise<Displacement | undefined> {
  const path = join(dataDir, FILE);
  if (!(await disk.exists(path))) return undefined;
  const [own, foreign] = utf8Text(await disk.readFile(path))
    .split('\n')
    .map(parseLine);
  if (own === undefined || foreign === undefined)
    throw new StoreError('CORRUPT', `${path} does not say for which cluster this member has stopped`);
  return { own, foreign };
}

function parseLine(line: string): Observation | undefined {
  const [wallMs, status = ''] = line.split(' ');
  try {
    return observationOf(decodePeerStatus(Buffer.from(status, 'base64')), Number(wallMs));
  } catch {
    return undefined;
  }
}

/** Errors: DiskError. */
export async function dropDisplacement(disk: Disk, dataDir: string): Promise<void> {
  if (!(await disk.exists(join(dataDir, FILE)))) return;
  await disk.remove(join(dataDir, FILE));
  await disk.syncDirectory(dataDir);
}

/**
 * Returns the cluster for which a displaced member must still stay down, or undefined once the member's own cluster has
 * continued, or all members of the other have responded without its data. `peers` excludes the member itself.
 */
export function findPrevailing(
  { own: recorded, foreign }: Displacement,
  peers: readonly Peer[],
): Observation | undefined {
  const observations = peers.flatMap(({ observation }) => observation ?? []);
  const mates = observations.filter((other) => relate(recorded, other) === 'same');
  const outlived = mates.flatMap(({ generation }) => generation.outlived);
  const own = { ...recorded, generation: withOutlived(recorded.generation, outlived) };
  const hasRunSince = (timeMs: number): boolean =>
    mates.some(({ status: { quorum, leader }, wallMs }) => leader && quorum && wallMs - quorum.ageMs <= timeMs);
  const prevails = (other: Observation): boolean => {
    const relation = relate(own, other);
    if (relation === 'predecessor') return other.generation.outlived.includes(generationIdOf(own));
    if (relation !== 'successor') return relation === 'older';
    return !own.generation.outlived.includes(generationIdOf(other)) && !hasRunSince(other.generation.beganMs);
  };
  return (
    observations.find(prevails) ??
    (prevails(foreign) && peers.some((peer) => mayReturn(foreign, peer)) ? foreign : undefined)
  );
}

/** Reports whether a peer is listed by the other cluster, and has not shown what is on its volume. */
const mayReturn = (foreign: Observation, peer: Peer): boolean =>
  foreign.status.members.some((member) => isEntryOf(member, peer.url.split(','))) &&
  runs(peer).match({ yes: () => false, no: () => true, unknown: () => true });

/** Returns why a member has stopped, and the ways back to one cluster. `peers` are those that it has just asked. */
export function describeDisplaced(pair: Displacement, peers: readonly Peer[], declared: readonly string[]): string {
  const { own, foreign } = pair;
  const fact = `${describeOtherCluster(pair)}, so this member serves nothing and keeps its data`;
  const isOfOtherCluster = ({ observation }: Peer): boolean =>
    observation !== undefined && relate(foreign, observation) === 'same';
  // An address that the other cluster lists may have a volume of this one again.
  const holders = peers.filter((peer) => isOfOtherCluster(peer) || mayReturn(foreign, peer));
  const names = holders.map(({ name }) => name).join(', ');
  const keep = `To keep this data instead, start ${names} with empty volumes, which gives up ${describeLoss(foreign, own)}; if too few members are left then, this log says how to recover`;
  const reached = holders.filter((peer) => isOfOtherCluster(peer) && declared.includes(peer.name));
  // An empty member that does not reach that cluster would found another.
  if (reached.length === 0) return `${fact}. To join that cluster, first declare and start ${names}. ${keep}`;
  const isLeaderless = reached.every(({ status }) => status?.leader === 0n);
  const note = isLeaderless ? ` That cluster has no quorum now; see the log of ${reached[0]?.name}.` : '';
  return `${fact}. ${describeJoining(own, foreign)}.${note} ${keep}`;
}

/** Returns what a running member says about a member of another cluster. */
export const describeContinuing = (pair: Displacement): string =>
  `${describeOtherCluster(pair)}; only one of the two continues, and the members of the other say what to do`;

/** Returns the advice for a member that should give way to the cluster of `other`. */
export const describeJoining = (own: Observation, other: Observation): string =>
  `To join that cluster, start ${nameOf(own)} with an empty volume, which gives up ${describeLoss(own, other)}`;

/** Names the cluster of another member, and its relation to this member's. */
export function describeOtherCluster({ own, foreign }: Displacement): string {
  const began = foreign.generation.forks.length > 0 ? 'recovered' : 'restored';
  const hasOutlived = foreign.generation.outlived.includes(generationIdOf(own));
  const relation = {
    same: 'has the same data',
    successor: `was ${began} at ${new Date(foreign.generation.beganMs).toISOString()}`,
    predecessor: hasOutlived ? 'has kept running since before this one began' : 'is the original of this one',
    older: 'has older data',
    newer: 'was created later',
  }[relate(own, foreign)];
  return `${nameOf(foreign)} belongs to another cluster, which ${relation}`;
}

function describeLoss(losing: Observation, other: Observation): string {
  const common = commonRevision(losing, other);
  const cluster = `the cluster of ${nameOf(losing)}`;
  if (common !== undefined) return `all writes after revision ${common} in ${cluster}`;
  const isRestore = ['successor', 'predecessor'].includes(relate(losing, other));
  return isRestore ? `all writes after the restored point in ${cluster}` : `all data of ${cluster}`;
}

const namesOf = ({ status }: Observation): readonly string[] =>
  status.members.map(({ name, peerURLs }) => name || peerURLs.join());

function nameOf(observation: Observation): string {
  const { members, memberId, displacedId } = observation.status;
  return namesOf(observation)[members.findIndex(({ ID }) => ID === (memberId || displacedId))] ?? 'a member';
}
