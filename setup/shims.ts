import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { pending, waitFor } from '../server/host/wait.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Print } from './model.ts';
import { printedWait } from './wait.ts';

/** Docker's shims have another namespace. */
const COMMAND_LINE = /^[^\0]*containerd-shim[^\0]*\0-namespace\0k8s\.io\0/;
/** The shims of a cluster in containers, such as kind's, are in other control groups. */
const CONTROL_GROUP = /:\/system\.slice\/containerd\.service$/m;

/**
 * Kills the remaining shims of Pods, and their containers. They outlast containerd, and kubeadm misses a sandbox that
 * the kubelet was creating or removing when it stopped. Errors: ExitError.
 */
export function killShims(print: Print): Promise<void> {
  let pids = findShims();
  for (const pid of pids) kill(pid);
  return waitFor(printedWait(print, SETUP_LIMITS.exitMs, 'they may be blocked on a volume'), async () => {
    pids = pids.filter((pid) => existsSync(`/proc/${pid}`));
    return pids.length === 0 ? undefined : pending("the Pods' last processes");
  });
}

/** Returns the shims and all their descendants. */
function findShims(): readonly string[] {
  const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const parents = new Map(all.map((pid) => [pid, /^PPid:\s+(\d+)/m.exec(readProc(pid, 'status'))?.[1]]));
  const found = new Set(all.filter(isShim));
  for (const parent of found) for (const pid of all) if (parents.get(pid) === parent) found.add(pid);
  return [...found];
}

const isShim = (pid: string): boolean =>
  CONTROL_GROUP.test(readProc(pid, 'cgroup')) && COMMAND_LINE.test(readProc(pid, 'cmdline'));

function readProc(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

function kill(pid: string): void {
  try {
    process.kill(Number(pid), 'SIGKILL');
  } catch {
    // It has exited.
  }
}
