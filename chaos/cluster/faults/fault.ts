import type { Prng } from '../../../base/prng.ts';
import type { ChaosCluster, ChaosMember } from '../harness/cluster.ts';
import type { ChaosProcess } from '../harness/process.ts';

/** The cluster that a fault acts on. */
export interface FaultScene {
  readonly cluster: ChaosCluster;
  /** One API server per member, in member order. Empty if the run has none. */
  readonly apiServers: readonly ChaosProcess[];
  readonly prng: Prng;
  /** The current leader, as far as the members' statuses show it. */
  readonly leader: ChaosMember | undefined;
}

/** An injected fault. */
export interface Injury {
  /** A one-line description of the fault. */
  readonly text: string;
  /** The member that the fault hit, or undefined if it hit several. */
  readonly member: string | undefined;
  /** How long it lasts, in milliseconds, before it is healed. */
  readonly lastsMs: number;
  /** Makes it good again; done exactly once. */
  heal(): Promise<void> | void;
}

/**
 * `proxies`: between the members; `test build`: members whose disk and clock the harness controls; `small disks`: a
 * file system of its own for each data directory; `api servers`: one beside each member.
 */
export type Need = 'proxies' | 'test build' | 'small disks' | 'api servers';

/** One kind of fault. To add one, create a file like its siblings and list it in catalogue.ts. */
export interface ClusterFault {
  /** The name used with `--fault`. */
  readonly name: string;
  /** A one-line description for users. */
  readonly summary: string;
  /** The equipment that the cluster must be started with. */
  readonly needs?: readonly Need[];
  /** Injects the fault; undefined when that is not possible at the moment. */
  inject(scene: FaultScene): Promise<Injury | undefined>;
}

/** Returns the leader with the given probability, otherwise another member; only members that run. */
export function victim({ cluster, prng, leader }: FaultScene, leaderShare: number): ChaosMember | undefined {
  const running = cluster.members.filter(({ process }) => !process.isDown && !process.isPaused);
  if (running.length === 0) return undefined;
  const isLeaderWanted = prng.chance(leaderShare);
  const other = prng.pick(running);
  return isLeaderWanted && leader !== undefined && running.includes(leader) ? leader : other;
}

/** Returns a member's name and whether it is the leader, for messages. */
export function described(member: ChaosMember, leader: ChaosMember | undefined): string {
  return member === leader ? `the leader ${member.name}` : member.name;
}
