import { PROCESS_SETTINGS } from '../../../io/node/process-settings.ts';
import { SUPERVISED } from '../../../server/process/shutdown.ts';
import { type Running, start } from '../../../test/kit/process.ts';
import { CLUSTER_LIMITS } from '../limits.ts';

export interface ProcessOptions {
  readonly name: string;
  /** The script that Node runs, and its arguments. */
  readonly script: string;
  readonly args: () => readonly string[];
  /** The file that receives its standard error. */
  readonly logPath: string;
  /** Called when the process exits unexpectedly. */
  readonly onDied: (how: string) => void;
}

/** One process of the cluster under test: started, killed, paused and started again. It ends with this process. */
export class ChaosProcess {
  readonly #options: ProcessOptions;
  /** The latest process, which may have exited. */
  #running: Running | undefined;
  #isDown = true;
  #isPaused = false;
  #starts = 0;

  constructor(options: ProcessOptions) {
    this.#options = options;
  }

  get name(): string {
    return this.#options.name;
  }

  get logPath(): string {
    return this.#options.logPath;
  }

  /** The process ID, or 0 while the process is down. */
  get pid(): number {
    return this.#isDown ? 0 : (this.#running?.pid ?? 0);
  }

  get isDown(): boolean {
    return this.#isDown;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** How often it was started. */
  get starts(): number {
    return this.#starts;
  }

  start(): void {
    if (!this.#isDown) return;
    const { script, args, logPath, onDied } = this.#options;
    const env = { ...PROCESS_SETTINGS, ...process.env, [SUPERVISED]: '1' };
    const running = start(process.execPath, [script, ...args()], { env, logPath, isSupervised: true });
    this.#running = running;
    this.#isDown = false;
    this.#starts++;
    void running.exited.then((code) => {
      if (this.#running !== running || this.#isDown) return;
      this.#forget();
      onDied(running.child.signalCode ?? `exit code ${code}`);
    });
  }

  /** Sends SIGKILL, and resolves when the process has exited. */
  async kill(): Promise<void> {
    this.#forget();
    await this.#running?.stop('SIGKILL');
  }

  /** Sends SIGSTOP. The process keeps its memory, connections and lock. */
  pause(): void {
    this.#isPaused = !this.#isDown && this.#running?.child.kill('SIGSTOP') === true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#running?.child.kill('SIGCONT');
  }

  /** Sends SIGTERM, then SIGKILL if necessary. Resolves when the process has exited. */
  async stop(): Promise<void> {
    this.resume();
    this.#forget();
    await this.#running?.stop('SIGTERM', CLUSTER_LIMITS.stopMs);
  }

  /** Sends a message to the process; only test builds listen. */
  send(message: Readonly<Record<string, unknown>>): void {
    this.#running?.child.send(message, () => undefined); // a dying process does not receive it
  }

  /** Returns the last lines of its log. */
  logTail(): string {
    return (this.#running?.errors() ?? '').trimEnd().split('\n').slice(-CLUSTER_LIMITS.logTailLines).join('\n');
  }

  #forget(): void {
    this.#isDown = true;
    this.#isPaused = false;
  }
}
