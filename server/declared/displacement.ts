/** A member that has stopped for another cluster: its record, its advice, and the condition for its return. */

import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import { withOutlived } from '../../member/lineage/lineage.ts';
import { commonRevision, generationOf, relate, type Sighting, sightingOf } from '../../member/lineage/relation.ts';
import { decodePeerStanding, encodePeerStanding } from '../../proto/gen/peer.ts';
import { isEntryOf, type Peer, runs } from './decide.ts';

/** A member, and a member of another cluster. */
export interface Displacement {
  readonly own: Sighting;
  readonly rival: Sighting;
}

/** It keeps the member down while the other cluster is unreachable. Each line has a time and a standing in base64. */
const FILE = 'DISPLACED';

/** Errors: DiskError. */
export function keepDisplacement(disk: Disk, dataDir: string, { own, rival }: Displacement): Promise<void> {
  const lineOf = ({ standing, wallMs }: Sighting): string =>
    `${Math.floor(wallMs)} ${Buffer.from(encodePeerStanding(standing)).toString('base64')}\n`;
  return disk.writeFileAtomically(join(dataDir, FILE), utf8Bytes(lineOf(own) + lineOf(rival)));
}

/** Errors: DiskError; CORRUPT if the file is malformed. */
export async function readDisplacement(disk: Disk, dataDir: string): Promise<Displacement | undefined> {
  const path = join(dataDir, FILE);
  if (!(await disk.exists(path))) return undefined;
  const [own, rival] = utf8Text(await disk.readFile(path))
    .split('\n')
    .map(parseLine);
  if (own === undefined || rival === undefined)
    throw new StoreError('CORRUPT', `${path} does not say for which cluster this member has stopped`);
  return { own, rival };
}

function parseLine(line: string): Sighting | undefined {
  const [wallMs, standing = ''] = line.split(' ');
  try {
    return sightingOf(decodePeerStanding(Buffer.from(standing, 'base64')), Number(wallMs));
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
export function findPrevailing({ own: recorded, rival }: Displacement, peers: readonly Peer[]): Sighting | undefined {
  const sightings = peers.flatMap(({ sighting }) => sighting ?? []);
  const mates = sightings.filter((other) => relate(recorded, other) === 'same');
  const outlived = mates.flatMap(({ lineage }) => lineage.outlived);
  const own = { ...recorded, lineage: withOutlived(recorded.lineage, outlived) };
  const hasRunSince = (timeMs: number): boolean =>
    mates.some(({ standing: { quorum, leader }, wallMs }) => leader && quorum && wallMs - quorum.ageMs <= timeMs);
  const prevails = (other: Sighting): boolean => {
    const relation = relate(own, other);
    if (relation === 'predecessor') return other.lineage.outlived.includes(generationOf(own));
    if (relation !== 'successor') return relation === 'older';
    return !own.lineage.outlived.includes(generationOf(other)) && !hasRunSince(other.lineage.beganMs);
  };
  return (
    sightings.find(prevails) ?? (prevails(rival) && peers.some((peer) => mayReturn(rival, peer)) ? rival : undefined)
  );
}

/** Reports whether a peer is listed by the other cluster, and has not shown what is on its volume. */
const mayReturn = (rival: Sighting, peer: Peer): boolean =>
  rival.standing.members.some((member) => isEntryOf(member, peer.url.split(','))) &&
  runs(peer).match({ yes: () => false, no: () => true, unknown: () => true });

/** Returns why a member has stopped, and the ways back to one cluster. `peers` are those that it has just asked. */
export function describeDisplaced(pair: Displacement, peers: readonly Peer[], declared: readonly string[]): string {
  const { own, rival } = pair;
  const fact = `${describeRival(pair)}, so this member serves nothing and keeps its data`;
  const isOfRival = ({ sighting }: Peer): boolean => sighting !== undefined && relate(rival, sighting) === 'same';
  // An address that the other cluster lists may have a volume of this one again.
  const holders = peers.filter((peer) => isOfRival(peer) || mayReturn(rival, peer));
  const names = holders.map(({ name }) => name).join(', ');
  const keep = `To keep this data instead, start ${names} with empty volumes, which gives up ${describeLoss(rival, own)}; if too few members are left then, this log says how to recover`;
  const reached = holders.filter((peer) => isOfRival(peer) && declared.includes(peer.name));
  // An empty member that does not reach that cluster would found another.
  if (reached.length === 0) return `${fact}. To join that cluster, first declare and start ${names}. ${keep}`;
  const isLeaderless = reached.every(({ standing }) => standing?.leader === 0n);
  const note = isLeaderless ? ` That cluster has no quorum now; see the log of ${reached[0]?.name}.` : '';
  return `${fact}. ${describeJoining(own, rival)}.${note} ${keep}`;
}

/** Returns what a running member says about a member of another cluster. */
export const describeContinuing = (pair: Displacement): string =>
  `${describeRival(pair)}; only one of the two continues, and the members of the other say what to do`;

/** Returns the advice for a member that should give way to the cluster of `other`. */
export const describeJoining = (own: Sighting, other: Sighting): string =>
  `To join that cluster, start ${nameOf(own)} with an empty volume, which gives up ${describeLoss(own, other)}`;

/** Names the cluster of another member, and its relation to this member's. */
export function describeRival({ own, rival }: Displacement): string {
  const began = rival.lineage.forks.length > 0 ? 'recovered' : 'restored';
  const hasOutlived = rival.lineage.outlived.includes(generationOf(own));
  const relation = {
    same: 'has the same data',
    successor: `was ${began} at ${new Date(rival.lineage.beganMs).toISOString()}`,
    predecessor: hasOutlived ? 'has kept running since before this one began' : 'is the original of this one',
    older: 'has older data',
    newer: 'was founded later',
  }[relate(own, rival)];
  return `${nameOf(rival)} belongs to another cluster, which ${relation}`;
}

function describeLoss(losing: Sighting, other: Sighting): string {
  const [common, cluster] = [commonRevision(losing, other), `the cluster of ${nameOf(losing)}`];
  if (common !== undefined) return `all writes after revision ${common} in ${cluster}`;
  const isRestore = ['successor', 'predecessor'].includes(relate(losing, other));
  return isRestore ? `all writes after the restored point in ${cluster}` : `all data of ${cluster}`;
}

const namesOf = ({ standing }: Sighting): readonly string[] =>
  standing.members.map(({ name, peerURLs }) => name || peerURLs.join());

function nameOf(sighting: Sighting): string {
  const { members, memberId, displacedId } = sighting.standing;
  return namesOf(sighting)[members.findIndex(({ ID }) => ID === (memberId || displacedId))] ?? 'a member';
}
