import type { LogFileSettings } from '../../../apiserver/audit/log-file.ts';
import type { Lines } from '../../../apiserver/audit/log-sink.ts';
import { messageOf } from '../../../base/error-message.ts';

/** The audit logs of the workers, with one writer each. There are two only while a change of the path is rolled out. */
export class AuditFiles {
  readonly #open: (file: LogFileSettings) => Promise<Lines>;
  readonly #files = new Map<string, Lines>();
  /** By the worker's index. */
  readonly #paths = new Map<number, string>();
  /** Lines wait while a file is opened. */
  #opening: Promise<unknown> = Promise.resolve();

  constructor(open: (file: LogFileSettings) => Promise<Lines>) {
    this.#open = open;
  }

  /** Opens a worker's log. The newest settings of a path apply to all workers. Errors: UsageError. */
  open(worker: number, settings: LogFileSettings): Promise<void> {
    const opened = this.#opening.then(async () => {
      // A closed file opens again with its next line.
      await this.close();
      this.#files.set(settings.path, await this.#open(settings));
      const used = new Set(this.#paths.set(worker, settings.path).values());
      for (const path of this.#files.keys()) if (!used.has(path)) this.#files.delete(path);
    });
    this.#opening = opened.catch(() => undefined);
    return opened;
  }

  /** Returns the error of each line, or null if it was written. */
  async append(worker: number, lines: readonly Buffer[]): Promise<readonly (string | null)[]> {
    await this.#opening;
    const file = this.#files.get(this.#paths.get(worker) ?? '');
    return Promise.all(lines.map((line) => file?.append(line).then(() => null, messageOf) ?? 'the log is not open'));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#files.values()].map((file) => file.close()));
  }
}

/** Returns a worker's end of the log. The lines of one turn of the event loop share a call. */
export function remoteLines(append: (lines: readonly Buffer[]) => Promise<readonly (string | null)[]>): Lines {
  const waiting: Buffer[] = [];
  let written: ReturnType<typeof append> = Promise.resolve([]);
  return {
    append: async (line) => {
      const index = waiting.push(line) - 1;
      if (index === 0) written = new Promise((resolve) => setImmediate(() => resolve(append(waiting.splice(0)))));
      const error = (await written)[index];
      if (error !== null) throw new Error(error);
    },
    close: async () => void (await written.catch(() => undefined)),
  };
}
