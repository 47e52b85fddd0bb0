import { readFileSync, readlinkSync } from 'node:fs';
import { statPathOf } from './process-stat.ts';

const POLL_MS = 200;

/** Resolves when the parent process has exited, on systems that give an orphan a new parent. */
export function untilOrphaned(): Promise<void> {
  const parent = process.ppid;
  if (isInOtherSession(parent)) return Promise.resolve();
  return new Promise((resolve) => {
    const timer = setInterval(() => {
      if (process.ppid === parent) return;
      clearInterval(timer);
      resolve();
    }, POLL_MS).unref();
  });
}

/** Detects a parent that exited while Node was starting: a child has its real parent's session, unless it leads one. */
function isInOtherSession(parent: number): boolean {
  try {
    // The /proc of another PID namespace describes other processes.
    if (readlinkSync('/proc/self') !== String(process.pid)) return false;
    const session = sessionOf(process.pid);
    return session !== process.pid && session !== sessionOf(parent);
  } catch {
    return false; // There is no /proc.
  }
}

function sessionOf(pid: number): number {
  const stat = readFileSync(statPathOf(pid), 'latin1');
  const [_state, _parent, _group, session] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(session);
}
