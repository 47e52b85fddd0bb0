import { join, resolve } from 'node:path';
import { PROCESS_SETTINGS } from '../io/node/process-settings.ts';
import { temporaryFolder } from '../test/kit/cluster.ts';
import { leaderOf, type PeerRelay, type Store, startKeelson, startRealEtcd } from '../test/kit/etcd.ts';
import { installClients } from './clients.ts';
import { type DiskUse, diskUseOf } from './metrics.ts';
import { type Usage, usageOf } from './usage.ts';

/** A store under load. */
export interface Side {
  readonly name: 'keelson' | 'etcd';
  readonly store: Store;
  /**
   * The members' client URLs, the leader's first. A single client saves two messages there compared with a follower.
   */
  readonly urls: readonly string[];
  usage(): Usage;
  /** Returns the use of the disk by the members' logs so far, together. */
  diskUse(): Promise<DiskUse>;
  stop(): Promise<void>;
}

/** Returns the sides to measure: Keelson, and etcd unless `against` is `none`. */
export function sidesAgainst(against: 'etcd' | 'none'): readonly Side['name'][] {
  return against === 'etcd' ? ['keelson', 'etcd'] : ['keelson'];
}

export interface KeelsonOptions {
  readonly members: number;
  readonly relay?: PeerRelay;
  /** The command line of another build of Keelson, which takes etcd's place. */
  readonly baseline?: string;
  /** The directory in which Keelson's members leave CPU profiles when they stop. */
  readonly profileFolder?: string | undefined;
}

/**
 * Starts the named sides in a new folder, calls `use`, stops them and removes the folder: also
 * when interrupted.
 */
export async function withSides<T>(
  options: KeelsonOptions & { readonly sides: readonly Side['name'][] },
  use: (sides: readonly Side[]) => Promise<T>,
): Promise<T> {
  const folder = await temporaryFolder();
  /** Includes servers that are still starting: an interrupted run waits for them, too. */
  const running = new Set<Promise<Side>>();
  let ending: Promise<void> | undefined;
  const stopOne = (side: Promise<Side>): Promise<void> =>
    side.then(
      (started) => started.stop(),
      () => undefined, // a failed start cleans up after itself
    );
  const end = (): Promise<void> => {
    ending ??= Promise.all([...running].map(stopOne)).then(() => folder.remove());
    return ending;
  };
  const interrupted = (): void => {
    end().finally(() => process.exit(130));
  };
  const started = (start: () => Promise<Side>): Promise<Side> => {
    if (ending !== undefined) return Promise.reject(new Error('interrupted'));
    const starting = start();
    running.add(starting);
    return starting;
  };
  for (const signal of SIGNALS) process.once(signal, interrupted);
  try {
    const sides: Side[] = [];
    for (const name of options.sides) {
      const start = name === 'keelson' ? startOurs : startTheirs;
      sides.push(await started(() => start(join(folder.path, name), options)));
    }
    return await use(sides);
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupted);
    await end();
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

async function startOurs(folder: string, { members, profileFolder, relay }: KeelsonOptions): Promise<Side> {
  const nodeArgs = profileArgs(profileFolder);
  return sideOf('keelson', await startKeelson(folder, members, QUOTA, { nodeArgs, relay, env: PROCESS_SETTINGS }));
}

/** Returns the flags with which Node writes a CPU profile to `folder` on exit. */
export const profileArgs = (folder: string | undefined): readonly string[] =>
  folder === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${resolve(folder)}`];

/** Starts the same number of members of the other side, with the same flags. */
async function startTheirs(folder: string, { members, baseline, relay }: KeelsonOptions): Promise<Side> {
  if (baseline !== undefined)
    return sideOf(
      'etcd',
      await startKeelson(folder, members, QUOTA, { program: baseline, relay, env: PROCESS_SETTINGS }),
    );
  installClients();
  return sideOf('etcd', await startRealEtcd(folder, members, { args: QUOTA, relay }));
}

/** Enough for ten million keys. etcd's default is 2 GiB. */
const QUOTA = ['--quota-backend-bytes', String(16 * 1024 ** 3)];

async function sideOf(name: Side['name'], store: Store): Promise<Side> {
  const leader = await leaderOf(store).catch(async (error: unknown) => {
    await store.stop();
    throw error;
  });
  return {
    name,
    store,
    urls: [...store.clientUrls.slice(leader), ...store.clientUrls.slice(0, leader)],
    usage: () => usageOf(store.processes.map(({ pid }) => pid)), // a member that was started again has a new one
    diskUse: () => diskUseOf(store.clientUrls),
    stop: () => store.stop(),
  };
}
