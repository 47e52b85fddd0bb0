import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import type { AuthClient } from '../../etcd-client/auth-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Disk } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { nodeNetwork } from '../../io/node/network.ts';
import { createNodePasswords } from '../../io/node/passwords.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { localAuth } from '../../member/auth/local-auth.ts';
import { localClient, publicClient } from '../../member/clients/local-client.ts';
import type { InitialMember, MemberConfig } from '../../member/config.ts';
import { type Member, startMember } from '../../member/member.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { MemberEvent } from '../../member/observer.ts';
import type { BackendStore } from '../../storage/backend/backend.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { until } from '../kit/wait.ts';

const passwords = createNodePasswords();

/** Returns the real I/O interfaces; events are appended to `events`. */
export function realIo(events: MemberEvent[] = []): MemberIo {
  return {
    clock: nodeClock,
    random: nodeRandom,
    disk: nodeDisk,
    network: nodeNetwork,
    backends: rocksStore(nodeDisk),
    passwords,
    observer: { report: (event) => events.push(event) },
    soon: setImmediate,
  };
}

const created: RealCluster[] = [];

/** Removes all clusters. Every file that creates one passes this to `after`. */
export const destroyClusters = (): Promise<unknown> =>
  Promise.all(created.splice(0).map((cluster) => cluster.destroy()));

/** Members in this process, on real files and real sockets, with short ticks. */
export class RealCluster {
  readonly members = new Map<string, Member>();
  readonly events = new Map<string, MemberEvent[]>();
  /** Per-member disk overrides; the default is `nodeDisk`. */
  readonly disks = new Map<string, Disk>();
  /** Per-member backend overrides; the default is RocksDB. */
  readonly backends = new Map<string, BackendStore>();
  /** The free space that a member's disk reports; by default it is unknown. */
  readonly freeBytes = new Map<string, number>();
  readonly #dir: string;
  readonly #joined = new Set<string>();
  readonly initial: InitialMember[];
  readonly #config: Partial<MemberConfig>;

  private constructor(dir: string, initial: readonly InitialMember[], config: Partial<MemberConfig>) {
    this.#dir = dir;
    this.initial = [...initial];
    this.#config = config;
  }

  static async create(size: number, config: Partial<MemberConfig> = {}): Promise<RealCluster> {
    const dir = await mkdtemp(join(tmpdir(), 'keelson-member-'));
    const ports = await freePorts(size);
    const initial = ports.map((port, i) => ({ name: `m${i + 1}`, peerUrls: [`http://127.0.0.1:${port}`] }));
    const cluster = new RealCluster(dir, initial, config);
    created.push(cluster);
    return cluster;
  }

  get names(): readonly string[] {
    return this.initial.map((member) => member.name);
  }

  /** Adds a member that joins the running cluster when it is started. */
  add(member: InitialMember): void {
    this.initial.push(member);
    this.#joined.add(member.name);
  }

  config(name: string): MemberConfig {
    const own = this.initial.find((member) => member.name === name);
    const advertisePeerUrls = own?.peerUrls ?? [];
    return {
      name,
      dataDir: join(this.#dir, name),
      listenPeerAddresses: advertisePeerUrls.map((url) => new URL(url).host),
      advertisePeerUrls,
      advertiseClientUrls: [`http://${name}.invalid:2379`],
      initialCluster: this.initial,
      initialClusterState: this.#joined.has(name) ? 'existing' : 'new',
      initialClusterToken: 'test',
      serverVersion: '3.6.0',
      // The election timeout stays at one second. With less, a leader steps down when other tests load the disk.
      ...(this.#config.tickMs === undefined && { tickMs: 20, electionTicks: 50 }),
      ...this.#config,
      // No earlier cluster exists that a founder could have forgotten, unless a test overrides this.
      limits: { foundingListenMs: 0, ...this.#config.limits },
    };
  }

  async start(...names: readonly string[]): Promise<void> {
    for (const name of names.length > 0 ? names : this.names) {
      const events = this.events.get(name) ?? [];
      this.events.set(name, events);
      const disk = this.disks.get(name);
      const backends = this.backends.get(name);
      const own = { ...(disk !== undefined && { disk }), ...(backends !== undefined && { backends }) };
      const io = { ...realIo(events), ...own, freeDiskBytes: async () => this.freeBytes.get(name) };
      this.members.set(name, await startMember(this.config(name), io));
    }
  }

  member(name: string): Member {
    const member = this.members.get(name);
    if (member === undefined) throw new TypeError(`${name} does not run`);
    return member;
  }

  client(name: string): KvClient {
    return localClient(this.member(name));
  }

  /** Returns a client that reaches the member as external clients do. */
  public(name: string): KvClient {
    return publicClient(this.member(name));
  }

  auth(name: string): AuthClient {
    return localAuth(this.member(name));
  }

  /** Leaves a member too little disk space for a repair, until the returned function is called. */
  delayRepair(name: string): () => Promise<Member> {
    this.freeBytes.set(name, 40 * 2 ** 20);
    return async () => {
      this.freeBytes.delete(name);
      await until(() => this.events.get(name)?.some(({ type }) => type === 'rebuilt'));
      return this.member(name);
    };
  }

  /** Kills a member: unwritten data is lost, and its clients are not notified. */
  async kill(name: string): Promise<void> {
    const member = this.member(name);
    this.members.delete(name);
    await member.abandon();
  }

  /** The name of the leader that a majority agrees on. */
  async leader(): Promise<string> {
    return until(() => {
      const running = [...this.members];
      const leading = running.find(([, member]) => member.isLeader);
      const followers = running.filter(([, member]) => member.leader === leading?.[1].id).length;
      return leading !== undefined && followers > this.names.length / 2 ? leading[0] : undefined;
    });
  }

  async destroy(): Promise<void> {
    const members = [...this.members.values()];
    this.members.clear();
    await Promise.all(members.map((member) => member.abandon()));
    await rm(this.#dir, { recursive: true, force: true });
  }
}

/** Starts a cluster and waits for a leader. */
export async function runningCluster(size: number, config: Partial<MemberConfig> = {}): Promise<RealCluster> {
  const cluster = await RealCluster.create(size, config);
  await cluster.start();
  await cluster.leader();
  return cluster;
}

/** Resolves when each of three members has called `method` of its instance of a class another `count` times. */
export async function untilCalled<K extends string>(
  prototype: Record<NoInfer<K>, (...args: never[]) => unknown>,
  method: K,
  count: number,
): Promise<void> {
  const spy = mock.method<Record<string, (...args: never[]) => unknown>, string>(prototype, method).mock;
  await until(() => {
    const callers = spy.calls.map((call) => call.this);
    return [...new Set(callers)].filter((one) => callers.filter((each) => each === one).length >= count).length >= 3;
  }).finally(() => spy.restore());
}

/** Finds a free port of the loopback interface. */
export async function freePort(): Promise<number> {
  return (await freePorts(1))[0] ?? 0;
}
