import { type Exit, ProcessGroup } from './process-group.ts';
import type { Timeline } from './timeline.ts';

/** How to run one copy of the program. */
export interface Launch {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  /** Called with true when it starts or thaws, and with false when it is frozen. */
  readonly onReady?: (isReady: boolean) => void;
}

export interface ReplicaOptions extends Launch {
  /** The name by which its requests are recorded. */
  readonly name: string;
  readonly timeline: Timeline;
  /** Called when the program exits by itself. */
  readonly onExit: (replica: Replica, exit: Exit) => void;
}

/** One copy of the program under test. It keeps its name and user across restarts, like the container of a Pod. */
export class Replica {
  readonly name: string;
  /** Whether the current process has sent a request. */
  isConnected = false;
  readonly #options: ReplicaOptions;
  #running: ProcessGroup | undefined;
  #last: ProcessGroup | undefined;
  #endPause: (() => void) | undefined;
  #endLead: (() => void) | undefined;
  #isStopped = false;

  constructor(options: ReplicaOptions) {
    this.#options = options;
    this.name = options.name;
  }

  /** The last lines that the current or last process printed. */
  get output(): readonly string[] {
    return this.#last?.output ?? [];
  }

  /** Starts the program, unless it runs or the replica was stopped. */
  start(): void {
    if (this.#running !== undefined || this.#isStopped) return;
    const { name: source, command, env, cwd, timeline, onExit } = this.#options;
    const group = new ProcessGroup(command, {
      env,
      cwd,
      onLine: (text) => timeline.add({ kind: 'output', source, text }),
    });
    timeline.clock.follow(group);
    const end = timeline.begin({ kind: 'process', source, text: 'started' }, 'up');
    this.#running = group;
    this.#last = group;
    this.isConnected = false;
    this.#options.onReady?.(true);
    void group.exited.then((exit) => {
      end();
      this.setLeading(false);
      if (this.#running !== group) return;
      this.#running = undefined;
      timeline.add({ kind: 'process', source, text: exit.text });
      onExit(this, exit);
    });
  }

  async kill(): Promise<void> {
    this.#running = undefined;
    this.#endPause?.();
    await this.#last?.kill();
  }

  /** Shows in the timeline whether it holds the lease. */
  setLeading(isLeading: boolean): void {
    if (isLeading)
      this.#endLead ??= this.#options.timeline.begin({ kind: 'process', source: this.name, text: 'leader' }, 'leader');
    else {
      this.#endLead?.();
      this.#endLead = undefined;
    }
  }

  freeze(): void {
    this.#running?.signal('SIGSTOP');
    this.#options.onReady?.(false);
    this.#endPause = this.#options.timeline.begin({ kind: 'process', source: this.name, text: 'frozen' }, 'paused');
  }

  thaw(): void {
    this.#running?.signal('SIGCONT');
    this.#options.onReady?.(true);
    this.#endPause?.();
  }

  /** Kills the program for good. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.kill();
  }
}
