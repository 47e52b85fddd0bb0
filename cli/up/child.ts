import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync, renameSync, statSync } from 'node:fs';
import { EXIT } from '../../config/usage-error.ts';
import { givenHeapMib, heapLimitMib } from '../../io/node/memory.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { IN_NEW_CLUSTER, SUPERVISED, TAKES_FAULTS } from '../../master/process/shutdown.ts';
import { UP_LIMITS } from './limits.ts';

export interface ChildOptions {
  readonly name: string;
  readonly script: string;
  readonly args: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  /** Whether the first start bootstraps a new cluster. */
  readonly isNew: boolean;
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
 * A process that is restarted when it exits. It has its own process group, so Ctrl-C reaches it only through the
 * supervisor. It exits when the supervisor dies, because its standard input is a pipe that then closes.
 */
export class SupervisedChild {
  readonly #options: ChildOptions;
  #child: ChildProcess | undefined;
  #startedMs = 0;
  #restarts = 0;
  #isFirst = true;
  #timer: NodeJS.Timeout | undefined;
  #stopping = false;
  #onChannel: ((child: ChildProcess) => void) | undefined;

  constructor(options: ChildOptions) {
    this.#options = options;
  }

  get name(): string {
    return this.#options.name;
  }

  get logPath(): string {
    return this.#options.logPath;
  }

  /** The process ID, or 0 while the process is not running. */
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** Gives every later run of the process an IPC channel for faults. `onChannel` is called at each start. */
  openChannel(onChannel: (child: ChildProcess) => void): void {
    this.#onChannel = onChannel;
  }

  /** Starts the process unless it is running. */
  start(): void {
    if (this.#child !== undefined) return;
    this.#stopping = false;
    clearTimeout(this.#timer);
    const hasChannel = this.#onChannel !== undefined;
    const { script, args, environment, logPath, isNew } = this.#options;
    const log = openLog(logPath);
    const supervised = isNew && this.#isFirst ? IN_NEW_CLUSTER : '1';
    this.#isFirst = false;
    const child = spawn(process.execPath, [...heapFlags(environment), script, ...args], {
      stdio: ['pipe', 'ignore', log, ...(hasChannel ? ['ipc' as const] : [])],
      detached: true,
      env: {
        ...PROCESS_SETTINGS,
        ...environment,
        [SUPERVISED]: supervised,
        ...(hasChannel && { [TAKES_FAULTS]: '1' }),
      },
    });
    closeSync(log);
    child.stdin?.on('error', () => {});
    this.#child = child;
    this.#startedMs = Date.now();
    child.once('error', (error) => this.#ended(child, error.message, null));
    child.once('exit', (code, signal) =>
      this.#ended(child, signal ?? `exit code ${code}: ${lastWords(logPath)}`, code),
    );
    this.#onChannel?.(child);
    this.#options.onStarted();
  }

  /** Sends a signal. If the process dies of it, it is restarted. Reports whether it was running. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): boolean {
    return this.#child?.kill(signal) ?? false;
  }

  /** Sends `signal`, then SIGKILL if necessary. Resolves when the process has exited. It stays down until `start`. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#stopping = true;
    clearTimeout(this.#timer);
    const child = this.#child;
    if (child === undefined) return;
    const gone = new Promise<void>((resolve) => void child.once('exit', () => resolve()));
    child.kill(signal);
    const timer = setTimeout(() => child.kill('SIGKILL'), UP_LIMITS.stopMs);
    await gone;
    clearTimeout(timer);
  }

  #ended(child: ChildProcess, how: string, code: number | null): void {
    if (this.#child !== child) return;
    this.#child = undefined;
    if (this.#stopping) return;
    if (code === EXIT.removed) {
      this.#options.onDied('it was removed from the cluster', undefined, code);
      return;
    }
    if (code === EXIT.usage) this.#options.onRefused(lastWords(this.#options.logPath));
    if (Date.now() - this.#startedMs > UP_LIMITS.calmMs) this.#restarts = 0;
    const againMs = Math.min(UP_LIMITS.firstRestartMs * 2 ** this.#restarts++, UP_LIMITS.longestRestartMs);
    this.#options.onDied(how, againMs, code);
    this.#timer = setTimeout(() => this.start(), againMs);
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
