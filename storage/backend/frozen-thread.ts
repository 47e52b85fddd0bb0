import { Worker } from 'node:worker_threads';
import { messageOf } from '../../base/error-message.ts';
import { DiskError, type DiskErrorCode } from '../../io/interfaces.ts';
import type { BackendView, Keyspace } from './backend.ts';
import { BACKEND_LIMITS } from './limits.ts';
import type { RocksOptions } from './rocks-database.ts';

/** An operation on a checkpoint. The first request for a reader starts it. */
export type ThreadCall =
  | { readonly type: 'open' }
  | { readonly type: 'scan'; readonly space: Keyspace; readonly range: Parameters<BackendView['scan']>[1] }
  | {
      readonly type: 'read';
      readonly reader: number;
      readonly start: { readonly module: string; readonly name: string; readonly setup: unknown } | undefined;
      readonly request: unknown;
    }
  | { readonly type: 'close' };

export interface ThreadMessage {
  readonly id: number;
  readonly path: string;
  readonly call: ThreadCall;
}

export type ThreadResult =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly failure: { readonly code: DiskErrorCode; readonly detail: string } };

interface Waiting {
  readonly path: string;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: DiskError) => void;
}

/** The thread that reads the checkpoints of one database (`frozen-worker.ts`). It works only on request. */
export class FrozenThread {
  readonly #worker: Worker;
  readonly #waiting = new Map<number, Waiting>();
  #lastId = 0;
  /** Why the thread has exited. */
  #loss: string | undefined;

  constructor(options: RocksOptions) {
    this.#worker = new Worker(new URL('./frozen-worker.js', import.meta.url), {
      name: 'frozen views',
      workerData: options,
      // The options of a program that embeds Keelson, such as --input-type, may be invalid for this file.
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: BACKEND_LIMITS.threadYoungMiB },
    });
    // Node delivers up to a thousand messages without a turn of the event loop, if each causes a request for the next.
    this.#worker.on('message', (result: ThreadResult) => setImmediate(() => this.#onResult(result)));
    this.#worker.on('error', (error) => (this.#loss ??= messageOf(error)));
    this.#worker.on('exit', () => this.#onExit());
  }

  get isLost(): boolean {
    return this.#loss !== undefined;
  }

  /** Calls the checkpoint at `path`. Errors: DiskError; IO if the thread has failed. */
  call(path: string, call: ThreadCall): Promise<unknown> {
    if (this.#loss !== undefined) return Promise.reject(this.#lossAt(path));
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#worker.postMessage({ id, path, call } satisfies ThreadMessage);
      this.#waiting.set(id, { path, resolve, reject });
      this.#worker.ref(); // keep the process alive while a caller waits
    });
  }

  /** Ends the thread, whose checkpoints must be closed. */
  async end(): Promise<void> {
    this.#worker.ref();
    await this.#worker.terminate();
  }

  #onResult(result: ThreadResult): void {
    const waiting = this.#waiting.get(result.id);
    this.#waiting.delete(result.id);
    if (waiting !== undefined && this.#waiting.size === 0) this.#worker.unref();
    if ('failure' in result) waiting?.reject(new DiskError(result.failure.code, waiting.path, result.failure.detail));
    else waiting?.resolve(result.value);
  }

  #onExit(): void {
    this.#loss ??= 'it has exited';
    for (const { path, reject } of this.#waiting.values()) reject(this.#lossAt(path));
    this.#waiting.clear();
  }

  #lossAt(path: string): DiskError {
    return new DiskError('IO', path, `the reading thread failed: ${this.#loss}`);
  }
}
