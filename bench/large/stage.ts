import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { KEELSON, temporaryFolder } from '../../test/kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags, untilHealthy } from '../../test/kit/etcd.ts';
import { type Running, start } from '../../test/kit/process.ts';
import { UsageError } from '../flags.ts';
import { peakBytesOf } from '../usage.ts';

export const MEMBER = [process.execPath, KEELSON, 'member'];
/** Larger than all data that this benchmark writes. */
const QUOTA = `--quota-backend-bytes=${256 * 1024 ** 3}`;

/** The deadline of each step. */
export const WAIT_MS = 20 * 60_000;

let created = 0;

/** A memory cgroup below this process's own, which runs one process at a time. Its limit includes the page cache. */
class Limited {
  readonly #path: string;
  #process: Running | undefined;
  #peakBytes = 0;

  /** Errors: UsageError without the right to create a cgroup. */
  constructor(limitMib: number) {
    const own = readFileSync('/proc/self/cgroup', 'utf8');
    const v1 = /:memory:(.*)/.exec(own)?.[1];
    const parent = v1 === undefined ? /^0::(.*)/m.exec(own)?.[1] : `/memory${v1}`;
    this.#path = `/sys/fs/cgroup${parent}/keelson-bench-${process.pid}-${created++}`;
    try {
      mkdirSync(this.#path);
      writeFileSync(`${this.#path}/${v1 === undefined ? 'memory.max' : 'memory.limit_in_bytes'}`, `${limitMib}M`);
    } catch (error) {
      if (existsSync(this.#path)) rmdirSync(this.#path);
      throw new UsageError(`this benchmark needs root and the memory controller of cgroups: ${String(error)}`);
    }
  }

  /** The most resident memory that a process has had, as far as it was read while the process ran. */
  get peakBytes(): number {
    this.#peakBytes = Math.max(this.#peakBytes, peakBytesOf(this.#process?.pid ?? 0));
    return this.#peakBytes;
  }

  /** Whether the process has ended. While it runs, this also reads its peak memory. */
  get hasEnded(): boolean {
    this.#peakBytes = this.peakBytes;
    const { exitCode = null, signalCode = null } = this.#process?.child ?? {};
    return exitCode !== null || signalCode !== null;
  }

  /** Whether the process has been killed, as the kernel does at the limit. */
  get wasKilled(): boolean {
    return this.#process?.child.signalCode === 'SIGKILL';
  }

  /** Kills the previous process, and starts another. */
  async start(command: readonly string[]): Promise<Running> {
    await this.kill();
    const enter = 'echo $$ >"$0/cgroup.procs" && exec "$@"';
    this.#process = start('sh', ['-c', enter, this.#path, ...command], { env: PROCESS_SETTINGS });
    return this.#process;
  }

  async kill(): Promise<void> {
    this.#peakBytes = this.peakBytes;
    await this.#process?.stop('SIGKILL');
    this.#process = undefined;
  }

  async remove(): Promise<void> {
    await this.kill();
    rmdirSync(this.#path);
  }
}

/** Members that each have their own memory limit. */
export interface Stage {
  readonly folder: string;
  readonly layouts: readonly MemberLayout[];
  readonly groups: readonly Limited[];
  /** Kills member `index` if it runs, and starts it. Resolves when it is healthy. */
  start(index: number, command: readonly string[]): Promise<void>;
}

/** Calls `use` with members that have not started. Afterwards, also on a signal, kills them and deletes their data. */
export async function withStage<T>(
  size: { readonly members: number; readonly groups?: number },
  limitMib: number,
  use: (stage: Stage) => Promise<T>,
): Promise<T> {
  const groups = Array.from({ length: size.groups ?? size.members }, () => new Limited(limitMib));
  const { path: folder, remove } = await temporaryFolder();
  let ending: Promise<void> | undefined;
  const end = (): Promise<void> => {
    ending ??= Promise.all(groups.map((group) => group.remove())).then(remove);
    return ending;
  };
  const interrupted = (): void => void end().finally(() => process.exit(130));
  process.once('SIGINT', interrupted).once('SIGTERM', interrupted);
  try {
    const layouts = await layOutMembers(folder, size.members);
    const startMember: Stage['start'] = async (index, command) => {
      const [layout, group] = [layouts[index], groups[index]];
      if (layout === undefined || group === undefined) throw new RangeError(`there is no member ${index}`);
      await untilHealthy(
        layout.clientUrl,
        await group.start([...command, ...memberFlags(layout, layouts), QUOTA]),
        WAIT_MS,
      );
    };
    return await use({ folder, layouts, groups, start: startMember });
  } finally {
    process.off('SIGINT', interrupted).off('SIGTERM', interrupted);
    await end();
  }
}

export const secondsSince = (startMs: number): number => (performance.now() - startMs) / 1000;
