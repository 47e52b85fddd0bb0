import { join } from 'node:path';
import { freePorts } from '../../io/node/free-ports.ts';
import { client, KEELSON, temporaryFolder } from './cluster.ts';
import { type Running, start } from './process.ts';
import { eventually } from './wait.ts';

/** A running store: one member or a cluster. */
export interface Store {
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly processes: readonly Running[];
  /** Restarts a dead member on its existing data. */
  restart(index: number): Promise<void>;
  stop(): Promise<void>;
}

export type RealEtcd = Store;

/** Starts relaying to the members' peer ports, and returns the address at which it offers the same ports. */
export type PeerRelay = (ports: readonly number[]) => Promise<string>;

/** A member's name, directory and URLs. */
export interface MemberLayout {
  readonly name: string;
  readonly dataDir: string;
  readonly clientUrl: string;
  /** The URL at which peers reach the member. Behind a relay, it listens on a different one. */
  readonly peerUrl: string;
  readonly listenPeerUrl: string;
}

/** Lays out members on free ports of the loopback address. */
export async function layOutMembers(folder: string, count: number, relay?: PeerRelay): Promise<MemberLayout[]> {
  const ports = await freePorts(2 * count);
  const peerHost = (await relay?.(ports.slice(count))) ?? '127.0.0.1';
  return Array.from({ length: count }, (_, i) => ({
    name: `m${i}`,
    dataDir: join(folder, `m${i}`),
    clientUrl: `http://127.0.0.1:${ports[i]}`,
    peerUrl: `http://${peerHost}:${ports[count + i]}`,
    listenPeerUrl: `http://127.0.0.1:${ports[count + i]}`,
  }));
}

/** Returns the flags that make etcd, `keelson member` or a plain `keelson server` one of `all`. */
export const memberFlags = (member: MemberLayout, all: readonly MemberLayout[]): readonly string[] => [
  ...[`--name=${member.name}`, `--data-dir=${member.dataDir}`],
  ...[`--listen-client-urls=${member.clientUrl}`, `--advertise-client-urls=${member.clientUrl}`],
  ...[`--listen-peer-urls=${member.listenPeerUrl}`, `--initial-advertise-peer-urls=${member.peerUrl}`],
  `--initial-cluster=${all.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`,
];

/** Waits until the member at `url` is healthy. A timeout's error has the end of the process's log. */
export async function untilHealthy(url: string, process: Running | undefined, timeoutMs = 120_000): Promise<void> {
  const isHealthy = async (): Promise<boolean> => {
    const response = await fetch(`${url}/health`, { signal: AbortSignal.timeout(10_000) });
    await response.text();
    return response.ok;
  };
  const about = (): string =>
    `exit code ${process?.child.exitCode}\n${process?.output().slice(-2000)}\n${process?.errors().slice(-2000)}`;
  await eventually(`${url} is healthy`, isHealthy, { timeoutMs, about });
}

interface StoreOptions {
  readonly relay?: PeerRelay | undefined;
  /** Serves `/health`, if flags have taken HTTP from the client URL of a sole member. */
  readonly healthUrl?: string;
}

/** Starts Debian's etcd (trixie's, or another `binary`). */
export function startRealEtcd(
  folder: string,
  members = 1,
  {
    binary,
    args = [],
    ...options
  }: StoreOptions & { readonly binary?: string; readonly args?: readonly string[] } = {},
): Promise<Store> {
  return startStore(folder, { members, ...options }, (flags) => start(binary ?? client('ETCD'), [...flags, ...args]));
}

interface KeelsonOptions extends StoreOptions {
  /** Passed to Node. */
  readonly nodeArgs?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The command line of another build. */
  readonly program?: string | undefined;
}

/** Starts Keelson members without API servers, on their own ports. */
export function startKeelson(
  folder: string,
  members: number,
  args: readonly string[] = [],
  { nodeArgs = [], env = {}, program = KEELSON, ...options }: KeelsonOptions = {},
): Promise<Store> {
  return startStore(folder, { members, ...options }, (flags) =>
    start(process.execPath, [...nodeArgs, program, 'member', ...flags, ...args], { env }),
  );
}

/** Calls `startKeelson` with a temporary folder. `stop` kills the members and removes it. */
export async function startMembers(count: number, args?: readonly string[], options?: KeelsonOptions): Promise<Store> {
  const { path, remove } = await temporaryFolder();
  const store = await startKeelson(path, count, args, options).catch((error) =>
    remove().then(() => Promise.reject(error)),
  );
  return { ...store, stop: () => Promise.all(store.processes.map((each) => each.stop('SIGKILL'))).then(remove) };
}

async function startStore(
  folder: string,
  { members, relay, healthUrl }: StoreOptions & { readonly members: number },
  spawn: (flags: readonly string[]) => Running,
): Promise<Store> {
  const all = await layOutMembers(folder, members, relay);
  const launch = (member: MemberLayout): Running => spawn([...memberFlags(member, all), '--log-level=error']);
  const processes = all.map(launch);
  const stop = async (): Promise<void> => {
    await Promise.all(processes.map((each) => each.stop()));
  };
  const restart = async (index: number): Promise<void> => {
    const member = all[index];
    if (member === undefined) throw new Error(`there is no member ${index}`);
    await processes[index]?.stop('SIGKILL');
    processes[index] = launch(member);
    await untilHealthy(healthUrl ?? member.clientUrl, processes[index]);
  };
  try {
    for (const [i, { clientUrl }] of all.entries()) await untilHealthy(healthUrl ?? clientUrl, processes[i]);
  } catch (error) {
    await stop();
    throw error;
  }
  return { clientUrls: all.map((m) => m.clientUrl), peerUrls: all.map((m) => m.peerUrl), processes, restart, stop };
}

/** Queries all members and returns the index of the leader. */
export async function leaderOf(store: Pick<Store, 'clientUrls'>): Promise<number> {
  return eventually(
    'a leader',
    async () => {
      for (const [i, url] of store.clientUrls.entries()) {
        const answer = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' }).catch(
          () => undefined,
        );
        if (answer?.status !== 200) continue;
        const { header, leader } = (await answer.json()) as { header: { member_id: string }; leader?: string };
        if (header.member_id === leader) return i;
      }
      return undefined;
    },
    { timeoutMs: 60_000 },
  );
}
