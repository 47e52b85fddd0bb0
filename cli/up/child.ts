import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync, renameSync, statSync } from 'node:fs';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { IN_NEW_CLUSTER, SUPERVISED } from '../run/shutdown.ts';
import { EXIT } from '../usage-error.ts';
import { UP_LIMITS } from './limits.ts';

export interface ChildOptions {
  readonly name: string;
  readonly script: string;
  readonly args: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  /** Its first start is that of a cluster that has never been. */
  readonly isNew: boolean;
  /** Where its standard error goes: JSON lines. */
  readonly logPath: string;
  /** It runs under a new process id. */
  readonly onStarted: () => void;
  /**
   * It ended without being told to; it is started again after `againMs`, undefined: not at all, since that would not
   * help.
   */
  readonly onDied: (how: string, againMs: number | undefined, code: number | null) => void;
  /** It refused its flags or its surroundings, and will do so again. */
  readonly onRefused: (why: string) => void;
}

/**
 * A process that is kept running. It has a process group of its own, so that Ctrl-C reaches it only through its
 * supervisor, and ends by itself when the supervisor dies: its standard input is a pipe that then closes.
 */
export class SupervisedChild {
  readonly #options: ChildOptions;
  #child: ChildProcess | undefined;
  #startedMs = 0;
  #restarts = 0;
  #isFirst = true;
  #timer: NodeJS.Timeout | undefined;
  #stopping = false;

  constructor(options: ChildOptions) {
    this.#options = options;
  }

  get name(): string {
    return this.#options.name;
  }

  get logPath(): string {
    return this.#options.logPath;
  }

  /** 0 while it is not running. */
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  start(): void {
    const { script, args, environment, logPath, isNew } = this.#options;
    const log = openLog(logPath);
    const supervised = isNew && this.#isFirst ? IN_NEW_CLUSTER : '1';
    this.#isFirst = false;
    const child = spawn(process.execPath, [script, ...args], {
      stdio: ['pipe', 'ignore', log],
      detached: true,
      env: { ...PROCESS_SETTINGS, ...environment, [SUPERVISED]: supervised },
    });
    closeSync(log);
    child.stdin?.on('error', () => {});
    this.#child = child;
    this.#startedMs = Date.now();
    child.once('error', (error) => this.#ended(child, error.message, null));
    child.once('exit', (code, signal) =>
      this.#ended(child, signal ?? `exit code ${code}: ${lastWords(logPath)}`, code),
    );
    this.#options.onStarted();
  }

  /** Ends it at once, as a crash would; it is started again. Answers whether it ran. */
  kill(): boolean {
    return this.#child?.kill('SIGKILL') ?? false;
  }

  /** SIGTERM, and SIGKILL when that does not do; resolves when it is gone. */
  async stop(): Promise<void> {
    this.#stopping = true;
    clearTimeout(this.#timer);
    const child = this.#child;
    if (child === undefined) return;
    const gone = new Promise<void>((resolve) => void child.once('exit', () => resolve()));
    child.kill('SIGTERM');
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

function openLog(path: string): number {
  try {
    if (statSync(path).size > UP_LIMITS.maxLogBytes) renameSync(path, `${path}.old`);
  } catch {
    // the first one
  }
  return openSync(path, 'a', 0o600);
}

/** Why a process ended: the last line of its log, which a command or the end of a server writes. */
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
