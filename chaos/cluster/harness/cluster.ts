import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { PeerNetwork } from '../../../fault-injection/peer-network.ts';
import { freePorts } from '../../../io/node/free-ports.ts';
import type { StatusResponse } from '../../../proto/gen/etcd.ts';
import { type MemberLayout, memberFlags } from '../../../test/kit/etcd.ts';
import { SmallDisk } from '../../../test/kit/small-disk.ts';
import { poll } from '../../../test/kit/wait.ts';
import { CLUSTER_LIMITS } from '../limits.ts';
import { ChaosProcess } from './process.ts';

/** A member of the cluster under test: its process, where it is, and a connection of the harness to it. */
export interface ChaosMember extends MemberLayout {
  readonly process: ChaosProcess;
  readonly kv: KvClient;
  /** The file system that is its own, where disks are to be filled. */
  readonly disk: SmallDisk | undefined;
  /** The reason why the member may exit by itself at the moment, such as an injected disk fault. */
  excuse: string | undefined;
  /** Whether the member founded the cluster, as opposed to joining it later. */
  isFounder: boolean;
}

export interface ChaosClusterOptions {
  /** The directory that holds all of the cluster's files. */
  readonly directory: string;
  readonly members: number;
  /** If undefined, members connect to each other directly, and network faults cannot be injected. */
  readonly network: PeerNetwork | undefined;
  /** Whether each member gets its own file system. */
  readonly hasSmallDisks: boolean;
  /** The compiled program that runs a member: the command line, or the test build. */
  readonly script: string;
  /** Called when a member ended that the harness did not kill. */
  readonly onDied: (member: ChaosMember, how: string) => void;
}

/** A member's status; undefined when it does not respond in time. */
export interface PolledMember {
  readonly member: ChaosMember;
  readonly status: StatusResponse | undefined;
}

/** A cluster of real processes on the loopback. */
export class ChaosCluster {
  readonly members: readonly ChaosMember[];
  readonly #network: PeerNetwork | undefined;

  private constructor(members: readonly ChaosMember[], network: PeerNetwork | undefined) {
    this.members = members;
    this.#network = network;
  }

  /** Lays out a cluster; nothing runs yet. */
  static async plan(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const { directory, members: count } = options;
    mkdirSync(join(directory, 'logs'), { recursive: true, mode: 0o700 });
    const ports = await freePorts(3 * count);
    const disks = options.hasSmallDisks ? await SmallDisk.makeAll(directory, count) : [];
    const places = Array.from({ length: count }, (_, i) => {
      const [client, peer, own] = ports.slice(3 * i, 3 * i + 3);
      return {
        name: `m${i + 1}`,
        clientUrl: `http://127.0.0.1:${client}`,
        peerUrl: `http://127.0.0.1:${peer}`,
        listenPeerUrl: `http://127.0.0.1:${options.network === undefined ? peer : own}`,
        disk: disks[i],
        dataDir: join(disks[i]?.path ?? directory, `m${i + 1}`),
      };
    });
    for (const { name, peerUrl, listenPeerUrl } of places)
      await options.network?.stand(name, portOf(peerUrl), portOf(listenPeerUrl));
    const members = places.map((place): ChaosMember => {
      const member: ChaosMember = {
        ...place,
        kv: connectKvClient({ endpoints: [place.clientUrl] }),
        excuse: undefined,
        isFounder: true,
        process: new ChaosProcess({
          name: place.name,
          script: options.script,
          args: () => memberArgs(member, places),
          logPath: join(directory, 'logs', `${place.name}.log`),
          onDied: (how) => options.onDied(member, how),
        }),
      };
      return member;
    });
    return new ChaosCluster(members, options.network);
  }

  get network(): PeerNetwork {
    assert(this.#network !== undefined, 'a fault of the network needs proxies');
    return this.#network;
  }

  get clientUrls(): readonly string[] {
    return this.members.map(({ clientUrl }) => clientUrl);
  }

  /** Starts every member that is down. */
  start(): void {
    for (const { process } of this.members) process.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map(({ process }) => process.stop()));
    await Promise.all(this.members.map(({ kv }) => kv.close()));
    this.#network?.close();
    for (const { disk } of this.members) await disk?.unmount();
  }

  /** Queries the status of all members concurrently. */
  async pollMembers(): Promise<readonly PolledMember[]> {
    const members = await Promise.all(this.members.map(async (member) => ({ member, status: await statusOf(member) })));
    this.#learn(members);
    return members;
  }

  /**
   * Returns the current leader, as far as the members' statuses show it: of several members that claim to lead, the one
   * with the latest term.
   */
  async leader(): Promise<ChaosMember | undefined> {
    return leaderAmong(await this.pollMembers());
  }

  /**
   * Resolves when every member responds and all agree on the leader. Errors: NotReady, which names the unmet condition,
   * at the deadline.
   */
  async untilReady(): Promise<void> {
    let members: readonly PolledMember[] = [];
    const agree = async (): Promise<boolean> => {
      members = await this.pollMembers();
      const leaders = new Set(members.map(({ status }) => status?.leader ?? 0n));
      return leaders.size === 1 && !leaders.has(0n);
    };
    const isReady = await poll(agree, { timeoutMs: CLUSTER_LIMITS.readyMs, everyMs: CLUSTER_LIMITS.pollMs });
    if (!isReady) throw new NotReady(members);
  }

  #learn(members: readonly PolledMember[]): void {
    for (const { member, status } of members) this.#network?.learn(status?.header?.memberId ?? 0n, member.name);
  }
}

const portOf = (url: string): number => Number(new URL(url).port);

/** Thrown if some members do not serve clients. */
export class NotReady extends Error {
  override readonly name = 'NotReady';
  constructor(members: readonly PolledMember[]) {
    const lines = members.map(({ member, status }) => {
      if (status !== undefined) return `${member.name} thinks that ${status.leader.toString(16)} leads`;
      return `${member.name} (${member.process.isDown ? 'down' : `pid ${member.process.pid}`}) does not answer`;
    });
    super(`the cluster is not whole after ${CLUSTER_LIMITS.readyMs} ms: ${lines.join(', ')}`);
  }
}

/** Returns the member with the latest term among those that claim to lead. */
export function leaderAmong(members: readonly PolledMember[]): ChaosMember | undefined {
  let best: PolledMember | undefined;
  for (const member of members) {
    const { status } = member;
    if (status === undefined || status.leader === 0n || status.header?.memberId !== status.leader) continue;
    if (best?.status === undefined || status.raftTerm > best.status.raftTerm) best = member;
  }
  return best?.member;
}

async function statusOf({ kv, process }: ChaosMember): Promise<StatusResponse | undefined> {
  if (process.isDown || process.isPaused) return undefined;
  return kv.status({ timeoutMs: CLUSTER_LIMITS.statusTimeoutMs }).catch(() => undefined);
}

function memberArgs(member: ChaosMember, all: readonly MemberLayout[]): readonly string[] {
  return [
    ...['member', ...memberFlags(member, all), `--initial-cluster-state=${member.isFounder ? 'new' : 'existing'}`],
    ...['--initial-cluster-token=chaos', '--log-level=info', `--snapshot-count=${CLUSTER_LIMITS.logEntries}`],
  ];
}
