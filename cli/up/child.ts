import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync, renameSync, statSync } from 'node:fs';
import { EXIT } from '../../config/usage-error.ts';
import { givenHeapMib, heapLimitMib } from '../../io/node/memory.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { IN_NEW_CLUSTER, SUPERVISED, TAKES_FAULTS } from '../../server/process/shutdown.ts';
import { SupervisedChild } from '../../server/process/supervisor.ts';
import { UP_LIMITS } from './limits.ts';

export interface ChildOptions {
  readonly script: string;
  readonly args: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  /** Whether the first start bootstraps a new cluster. */
  readonly isNew: boolean;
  /** Whether the process gets an IPC channel for faults. */
  readonly takesFaults?: boolean;
  /** The file that receives the process's standard error, as JSON lines. */
  readonly logPath: string;
  /** Called whenever the process starts, with a new process ID. */
  readonly onStarted: () => void;
  /**
   * Called on an unexpected exit. The process restarts after `againMs`, which is undefined if a restart would not help.
   */
  readonly onDied: (how: string, againMs: number | undefined, code: number | null) => void;
  /** Called when the process rejects its flags or environment, which a restart would not change. */
  readonly onRefused: (why: string) => void;
}

/**
 * Returns a supervised process of a local cluster. It has its own process group, so Ctrl-C reaches it only through the
 * supervisor. It exits when the supervisor dies, because its standard input is a pipe that then closes.
 */
export function createChild(options: ChildOptions): SupervisedChild {
  const { logPath, onDied, onRefused } = options;
  let starts = 0;
  const child = new SupervisedChild({
    spawn: () => spawnLogged({ ...options, isNew: options.isNew && starts++ === 0 }),
    onExit: ({ code, how, againMs }) => {
      if (code === EXIT.removed) {
        void child.stop();
        return onDied('it was removed from the cluster', undefined, code);
      }
      if (code === EXIT.usage) onRefused(lastWords(logPath));
      return onDied(code === null ? how : `${how}: ${lastWords(logPath)}`, againMs, code);
    },
  });
  child.onSpawn(options.onStarted);
  return child;
}

function spawnLogged({ script, args, environment, logPath, isNew, takesFaults }: ChildOptions): ChildProcess {
  const log = openLog(logPath);
  try {
    const child = spawn(process.execPath, [...heapFlags(environment), script, ...args], {
      stdio: ['pipe', 'ignore', log, ...(takesFaults ? ['ipc' as const] : [])],
      detached: true,
      env: {
        ...PROCESS_SETTINGS,
        ...environment,
        [SUPERVISED]: isNew ? IN_NEW_CLUSTER : '1',
        ...(takesFaults && { [TAKES_FAULTS]: '1' }),
      },
    });
    child.stdin?.on('error', () => {});
    return child;
  } finally {
    closeSync(log);
  }
}

/** Sizes the heap from the machine or the cgroup, unless the user has set a size. */
const heapFlags = ({ NODE_OPTIONS = '' }: NodeJS.ProcessEnv): readonly string[] =>
  givenHeapMib(NODE_OPTIONS) === undefined ? [`--max-old-space-size=${heapLimitMib()}`] : [];

function openLog(path: string): number {
  try {
    if (statSync(path).size > UP_LIMITS.maxLogBytes) renameSync(path, `${path}.old`);
  } catch {
    // no log exists yet
  }
  return openSync(path, 'a', 0o600);
}

/** Returns the reason for an exit from the last line of the process's log. */
function lastWords(logPath: string): string {
  const tail = Buffer.alloc(4096);
  let length = 0;
  try {
    const file = openSync(logPath, 'r');
    length = readSync(file, tail, 0, tail.length, Math.max(0, fstatSync(file).size - tail.length));
    closeSync(file);
  } catch {
    return 'see its log';
  }
  const line = tail.toString('utf8', 0, length).trimEnd().split('\n').at(-1) ?? '';
  return reasonIn(line) ?? 'see its log';
}

function reasonIn(line: string): string | undefined {
  if (line.startsWith('keelson: ')) return line.slice('keelson: '.length);
  try {
    const { reason } = JSON.parse(line) as { readonly reason?: unknown };
    return typeof reason === 'string' ? reason : undefined;
  } catch {
    return undefined;
  }
}
