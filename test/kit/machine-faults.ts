import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, start } from './process.ts';
import type { SmallDisk } from './small-disk.ts';

/** Ends a fault. */
export type Heal = () => Promise<void>;

/** Returns `roots` and all their descendants, parents first. Omits processes that have exited. */
export async function listProcessTree(roots: readonly number[]): Promise<readonly number[]> {
  const { stdout } = await run('ps', ['-e', '-o', 'pid=,ppid=']);
  const all = [...stdout.matchAll(/(\d+) +(\d+)/g)].map(([, pid, parent]) => ({
    pid: Number(pid),
    parent: Number(parent),
  }));
  const tree = roots.filter((root) => all.some(({ pid }) => pid === root));
  for (const known of tree) tree.push(...all.filter(({ parent }) => parent === known).map(({ pid }) => pid));
  return tree;
}

/** Suspends processes. */
export const freeze = (pids: readonly number[]): Promise<Heal> =>
  hold({ apply: 'kill -STOP "$@"', undo: 'kill -CONT "$@"' }, pids);

/** Limits processes and their future children to `percent` of one core together; at least 1. Needs root. */
export function starveCpu(pids: readonly number[], percent: number): Promise<Heal> {
  const quota = String(percent * 1000); // microseconds of each 100 ms
  return throttle(pids, { v1: ['cpu', 'cpu.cfs_quota_us', quota], v2: ['cpu.max', quota] });
}

/** Limits the writes of processes to a disk. A sync takes several writes. Needs root. */
export async function slowDisk(
  disk: SmallDisk,
  { pids, writesPerSecond }: { readonly pids: readonly number[]; readonly writesPerSecond: number },
): Promise<Heal> {
  const device = (await run('mountpoint', ['-d', disk.path])).stdout.trim();
  return throttle(pids, {
    v1: ['blkio', 'blkio.throttle.write_iops_device', `${device} ${writesPerSecond}`],
    v2: ['io.max', `${device} wiops=${writesPerSecond}`],
  });
}

/** Blocks every write to a disk. Heal it before stopping a process, because a blocked one cannot exit. Needs root. */
export const hangDisk = (disk: SmallDisk): Promise<Heal> =>
  // On a plain directory, fsfreeze would freeze the machine's own file system.
  hold({ apply: 'mountpoint "$1" && fsfreeze -f "$1"', undo: 'mountpoint "$1" && fsfreeze -u "$1"' }, [disk.path]);

/**
 * Fails every write to a disk. Linux remounts it read-only only when no file is open for writing, so until then its
 * files are immutable. Needs root.
 */
export function makeReadOnly(disk: SmallDisk): Promise<Heal> {
  const change = (flag: string): string => `find "$1" -xdev -type f,d -exec chattr ${flag} {} +`;
  const remount = 'for try in $(seq 100); do mount -o remount,ro "$1" && break; sleep 0.2; done';
  const apply = `mountpoint "$1" && { ${change('+i')}; ${remount} & }`;
  return hold({ apply, undo: `wait; mountpoint "$1" && mount -o remount,rw "$1" && ${change('-i')}` }, [disk.path]);
}

/** One limit in both versions of Linux's control groups. */
interface Limit {
  readonly v1: readonly [controller: string, file: string, value: string];
  readonly v2: readonly [file: string, value: string];
}

const CGROUPS = '/sys/fs/cgroup';

/** Moves processes to a new control group. Healing returns them to the group of this process. */
function throttle(pids: readonly number[], { v1: [controller, ...v1], v2 }: Limit): Promise<Heal> {
  const isV2 = existsSync(join(CGROUPS, 'cgroup.controllers'));
  const own = isV2 ? /^0::(.*)/m : new RegExp(`\\b${controller}\\b[^:\\n]*:(.*)`);
  const home = join(CGROUPS, isV2 ? '' : controller, own.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '');
  // In version 2, only the root can have both processes and limited children.
  const group = join(isV2 ? CGROUPS : home, `keelson-test-${randomUUID()}`);
  const apply = 'mkdir "$1" && echo "$4" >"$1/$3" && for pid in $5; do echo $pid >"$1/cgroup.procs"; done';
  const undo = 'for pid in $(cat "$1/cgroup.procs"); do echo $pid >"$2/cgroup.procs"; done; rmdir "$1"';
  // A process that is exiting cannot be moved, and keeps the group in use.
  const retried = `for try in 1 2 3 4 5; do ${undo} && break; sleep 1; done`;
  return hold({ apply, undo: retried }, [group, home, ...(isV2 ? v2 : v1), pids.join(' ')]);
}

/** Applies a fault in a shell that undoes it when its input closes, so that no fault outlives a killed test. */
async function hold(
  { apply, undo }: Record<'apply' | 'undo', string>,
  args: readonly (string | number)[],
): Promise<Heal> {
  const script = `trap '' HUP INT TERM PIPE; ${apply} && echo applied && read line; exec >/dev/null 2>&1; ${undo}`;
  const shell = start('setsid', ['sh', '-c', script, 'sh', ...args.map(String)]);
  await shell.waitFor(/^applied$/m, 60_000);
  return async () => {
    shell.child.stdin?.end();
    await shell.exited;
  };
}
