import { type ChildProcess, type SerializationType, spawn, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { lendFile, listLent } from '../../io/node/lent-files.ts';
import { heapLimitMib, ownHeapMib } from '../../io/node/memory.ts';
import { onInterrupt } from '../../io/node/signals.ts';
import { PROCESS_LIMITS } from './limits.ts';

/** The descriptor of a part's first socket to its parent, after the standard streams and the IPC channel. */
export const FIRST_PIPE = 4;
/** The IPC message of `sendHeartbeats`. */
export const HEARTBEAT = 'alive';
/** The variable with the files that `sudo keelson server` has opened as root, as JSON pairs of path and descriptor. */
const LENT = 'KEELSON_LENT_FILES';

/**
 * Starts a part of a master as a child process, whose script calls `attachToParent`. It has an IPC channel and `pipes`
 * further sockets, and shares this process's output, process group, lent files and Node options.
 */
export function spawnPart(
  script: URL,
  { pipes = 0, serialization = 'json' }: { readonly pipes?: number; readonly serialization?: SerializationType } = {},
): ChildProcess {
  const inherited = process.execArgv.filter((flag) => !flag.startsWith('--inspect'));
  const heap = ownHeapMib() === undefined ? [`--max-old-space-size=${heapLimitMib()}`] : [];
  const [command = '', ...args] = [...findLauncher(), process.execPath, ...inherited, ...heap, fileURLToPath(script)];
  const sockets = Array.from({ length: pipes }, () => 'pipe' as const);
  const lent = listLent();
  const env = { ...process.env, [LENT]: JSON.stringify(lent.map(([path], i) => [path, FIRST_PIPE + pipes + i])) };
  return spawn(command, args, {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc', ...sockets, ...lent.map(([, descriptor]) => descriptor)],
    env,
    serialization,
  });
}

let launcher: readonly string[] | undefined;

/**
 * Returns the command that has the kernel kill a child with its parent, if this system has it. A hung child would not
 * notice that its channel has closed, and would keep its port.
 */
function findLauncher(): readonly string[] {
  const flag = '--pdeathsig=KILL';
  launcher ??= spawnSync('setpriv', [flag, 'true'], { stdio: 'ignore' }).status === 0 ? ['setpriv', flag] : [];
  return launcher;
}

/** When the OOM killer should choose a part. */
type OomRank = 'first' | 'before-parent' | 'with-parent';

/**
 * Makes this process a part of its parent: it has a name in the process list, and ends with the parent. Signals to the
 * whole process group do not end it, so that the parts can stop in order.
 */
export function attachToParent(name: string, { oom = 'before-parent' }: { readonly oom?: OomRank } = {}): void {
  process.title = `keelson: ${name}`;
  for (const [path, descriptor] of JSON.parse(process.env[LENT] ?? '[]'))
    lendFile(path, { descriptor, names: undefined });
  // A normal exit would wait for threads, and a restarted master needs the ports.
  const end = (): void => void process.kill(process.pid, 'SIGKILL');
  process.once('disconnect', end);
  if (!process.connected) end();
  onInterrupt(() => undefined);
  if (oom === 'with-parent') return;
  try {
    const path = '/proc/self/oom_score_adj';
    const { oomScoreStep, protectedOomScoreStep, maxOomScore } = PROCESS_LIMITS;
    const inherited = Number(readFileSync(path, 'latin1'));
    const score = oom === 'first' ? maxOomScore : inherited + (inherited < 0 ? protectedOomScoreStep : oomScoreStep);
    writeFileSync(path, String(Math.min(score, maxOomScore)));
  } catch {
    // Only Linux has the file, and a sandbox may protect it.
  }
}

/** Reports to the parent's `killIfHung`, for as long as this process's event loop runs. */
export function sendHeartbeats(): void {
  setInterval(() => process.send?.(HEARTBEAT, () => undefined), PROCESS_LIMITS.heartbeatMs).unref();
}

/**
 * Kills a child that has stopped sending messages. It counts its own timer's ticks instead of reading a clock, so a
 * pause of the whole machine counts as one interval.
 */
export function killIfHung(
  child: ChildProcess,
  onHung: () => void,
  heartbeats = (): number => PROCESS_LIMITS.silentHeartbeats,
): void {
  let silent = 0;
  child.on('message', () => {
    silent = 0;
  });
  const timer = setInterval(() => {
    if (++silent !== heartbeats()) return;
    onHung();
    child.kill('SIGKILL');
  }, PROCESS_LIMITS.heartbeatMs).unref();
  child.once('exit', () => clearInterval(timer));
}
