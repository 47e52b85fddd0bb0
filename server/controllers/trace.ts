import { writeSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { promiseHooks } from 'node:v8';
import type { Task } from '../../apiserver/controller-runner/process/protocol.ts';
import type { Tracer } from '../../apiserver/controller-runner/process/task-guard.ts';

/** One traced call. Its line is empty once it has finished, because promises that it created may outlive it. */
interface Span {
  line: string;
}

/**
 * Writes a line to a pipe whenever the code of another task begins to run, and an empty one when no task's code runs.
 * Hundreds of tasks may wait at once, so it follows their promises. The writes are synchronous, and survive an abort.
 */
export class PipeTracer implements Tracer {
  readonly #descriptor: number;
  readonly #spans = new WeakMap<object, Span>();
  #current: Span | undefined;
  #written = '';
  #isLeaving = false;
  #stopHooks: ReturnType<typeof promiseHooks.createHook> | undefined;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  trace(task: Task, run: () => Promise<void>): Promise<void> {
    this.#stopHooks ??= promiseHooks.createHook({
      init: (promise) => this.#current && this.#spans.set(promise, this.#current),
      before: (promise) => this.#enter(this.#spans.get(promise)),
    });
    const outer = this.#current;
    const span = { line: JSON.stringify(task) };
    this.#enter(span);
    const running = run().finally(() => {
      span.line = '';
    });
    this.#enter(outer);
    return running;
  }

  stop(): void {
    this.#stopHooks?.();
    this.#stopHooks = undefined;
  }

  #enter(span: Span | undefined): void {
    this.#current = span;
    const line = span?.line ?? '';
    if (line === this.#written) return;
    this.#written = line;
    writeSync(this.#descriptor, `${line}\n`);
    if (line === '' || this.#isLeaving) return;
    // A tick follows the last of consecutive promise callbacks, which saves a write after each.
    this.#isLeaving = true;
    process.nextTick(() => {
      this.#isLeaving = false;
      this.#enter(undefined);
    });
  }
}

/** Reads the pipe of a `PipeTracer`. Returns a function that returns the task in the last complete line. */
export function followTrace(pipe: Readable): () => Task | undefined {
  let last = '';
  let partial = '';
  pipe.on('error', () => undefined); // The process has exited.
  pipe.setEncoding('utf8').on('data', (text: string) => {
    const lines = (partial + text).split('\n');
    partial = lines.pop() ?? '';
    last = lines.at(-1) ?? last;
  });
  return () => (last === '' ? undefined : (JSON.parse(last) as Task));
}
