import { textKey } from '../../controller-api/watches.ts';
import type { GuardedCall } from '../workbench.ts';
import { idOfTask, type Precautions, type Task } from './protocol.ts';

/** Records which task's code is running, in a place that outlasts the guest. */
export interface Tracer {
  trace(task: Task, run: () => Promise<void>): Promise<void>;
  /** Ends all overhead until the next `trace`. */
  stop(): void;
}

/** Applies the host's precautions to the tasks of a guest. */
export class TaskGuard {
  readonly #tracer: Tracer;
  /** The skipped tasks, each with its last call that was left out. */
  #skipped = new Map<string, GuardedCall | undefined>();
  #isTraced = false;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  apply({ skipped, isTraced }: Precautions): void {
    const before = this.#skipped;
    this.#skipped = new Map(skipped.map((id) => [id, before.get(id)]));
    this.#isTraced = isTraced;
    if (!isTraced) this.#tracer.stop();
    for (const [id, call] of before) if (!this.#skipped.has(id)) call?.requeue();
  }

  run(call: GuardedCall): Promise<void> {
    if (this.#skipped.size > 0 && this.#skipped.has(idOfTask(call))) {
      this.#skipped.set(idOfTask(call), call);
      return Promise.resolve();
    }
    return this.#isTraced ? this.#tracer.trace(taskOf(call), call.run) : call.run();
  }
}

function taskOf({ controller, key, watched }: GuardedCall): Task {
  const { namespace, name } = textKey(key);
  return { controller, key, resource: watched.find((kind) => kind.get(namespace, name) !== undefined)?.resource };
}
