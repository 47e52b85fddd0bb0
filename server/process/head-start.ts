import type { ChildProcess } from 'node:child_process';

/** Creates a part's first process ahead of time, so that it loads its code while its parent is still starting. */
export class HeadStart {
  readonly #spawn: () => ChildProcess;
  #waiting: ChildProcess | undefined;

  /** The process must do nothing until it gets a message. */
  constructor(spawn: () => ChildProcess) {
    this.#spawn = spawn;
    const forget = (): void => {
      this.#waiting = undefined;
    };
    try {
      this.#waiting = spawn().once('error', forget).once('exit', forget);
    } catch {
      // `take` tries again, and its caller reports the error.
    }
  }

  /** Returns the waiting process, or else a new one. Errors: those of `spawn`. */
  take(): ChildProcess {
    const child = this.#waiting ?? this.#spawn();
    this.#waiting = undefined;
    return child;
  }

  /** Ends the process if it has not been taken. */
  discard(): void {
    if (this.#waiting?.pid !== undefined) this.#waiting.kill('SIGKILL');
    this.#waiting = undefined;
  }
}
