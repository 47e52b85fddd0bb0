import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { shell } from '../base/shell-word.ts';
import { RUNNER_LIMITS } from './limits.ts';

/** The other ends of a process's standard streams. */
export interface Streams {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

export interface GroupOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  /** Called with each line of standard output and standard error. */
  readonly onLine: (line: string) => void;
  /** Provides the input, and receives the output instead of `onLine`. The caller ends the outputs. */
  readonly streams?: Streams | undefined;
}

/** How a process ended. */
export interface Exit {
  readonly isSuccess: boolean;
  /** The exit code; 1 if the process has none. */
  readonly code: number;
  /** For example `exited with code 1`. */
  readonly text: string;
}

/** Time for the last output of a process to arrive, in case a descendant keeps its pipes open. */
const DRAIN_MS = 500;
/** The same for output that a slow client reads. */
const STREAM_DRAIN_MS = 10_000;

/**
 * Runs a command as the leader of a new process group. Signals go to the whole group, so they also reach the program
 * behind a wrapper such as `go run` or `make`. No process of the group outlives the leader or this process.
 */
export class ProcessGroup {
  /** Resolves when the leader has exited and its output has been read. */
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcess;
  readonly #output: string[] = [];
  #isGone = false;

  constructor(command: readonly string[], { env, cwd, onLine, streams }: GroupOptions) {
    // The command starts only once its guard exists. If this process dies before that, the shell's input closes.
    const gate = `read keelson_gate && exec "$@"${streams ? '' : ' </dev/null'}`;
    const child = spawn('/bin/sh', ['-c', gate, 'sh', ...command], { env, cwd, detached: true, stdio: 'pipe' });
    this.#child = child;
    const guard = child.pid === undefined ? undefined : guardOf(child.pid);
    child.stdin.on('error', () => {}).write('\n');
    if (streams === undefined) child.stdin.end();
    else streams.stdin.pipe(child.stdin);
    const keep = (line: string): void => {
      if (this.#output.push(line) > RUNNER_LIMITS.maxOutputLines) this.#output.shift();
      onLine(line);
    };
    for (const name of ['stdout', 'stderr'] as const) {
      if (streams === undefined) readLines(child[name], keep);
      else child[name].pipe(streams[name], { end: false });
    }
    this.exited = new Promise((resolve) => {
      child.once('error', (error) =>
        resolve({ isSuccess: false, code: 1, text: `could not be started (${error.message})` }),
      );
      child.once('exit', (code, signal) => {
        this.signal('SIGKILL');
        this.#isGone = true;
        guard?.kill('SIGKILL');
        const timer = setTimeout(
          () => {
            child.stdout.destroy();
            child.stderr.destroy();
          },
          streams ? STREAM_DRAIN_MS : DRAIN_MS,
        );
        child.once('close', () => {
          clearTimeout(timer);
          resolve({
            isSuccess: code === 0,
            code: code ?? 1,
            text: signal === null ? `exited with code ${code}` : `was ended by ${signal}`,
          });
        });
      });
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** The last lines that the group printed. */
  get output(): readonly string[] {
    return [...this.#output];
  }

  signal(name: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    if (this.#isGone || this.#child.pid === undefined) return;
    try {
      process.kill(-this.#child.pid, name);
    } catch {
      // The group has no processes left.
    }
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.exited;
  }
}

/** Starts a shell that kills the group when its input closes, which happens even if this process gets SIGKILL. */
function guardOf(group: number): ChildProcess {
  const script = shell`read line; kill -s KILL -- -${group}`;
  return spawn('/bin/sh', ['-c', script], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] }).on(
    'error',
    () => {},
  );
}

function readLines(stream: Readable, onLine: (line: string) => void): void {
  let rest = '';
  const emit = (line: string): void =>
    onLine(stripVTControlCharacters(line.slice(0, RUNNER_LIMITS.maxLineLength)).trimEnd());
  stream.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = (lines.pop() ?? '').slice(0, RUNNER_LIMITS.maxLineLength);
    for (const line of lines) emit(line);
  });
  stream.on('end', () => rest !== '' && emit(rest));
}
