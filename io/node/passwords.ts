import { createHmac, randomBytes } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { BoundedMap } from '../../base/bounded-map.ts';
import { messageOf } from '../../base/error-message.ts';
import { type Passwords, PasswordsBusyError } from '../interfaces.ts';
import { IO_LIMITS } from '../limits.ts';
import type { PasswordJob, PasswordResult } from './password-worker.ts';

/**
 * Runs bcrypt on a dedicated thread, one password at a time, so that it never delays the serving thread or the pool
 * that syncs the disk. Matching passwords are cached in memory as keyed digests, so a client that authenticates for
 * every call costs one hash. A wrong password is hashed every time.
 */
export function createNodePasswords(): Passwords {
  return new ThreadedPasswords();
}

interface Waiting {
  readonly resolve: (result: string | boolean) => void;
  readonly reject: (error: Error) => void;
}

class ThreadedPasswords implements Passwords {
  readonly #key = randomBytes(32);
  /** Digests of each hash and its matching password. */
  readonly #matched = new BoundedMap<true>(IO_LIMITS.rememberedPasswordsBytes);
  readonly #waiting = new Map<number, Waiting>();
  #worker: Worker | undefined;
  #lastId = 0;

  async hash(password: string, cost: number): Promise<string> {
    return String(await this.#ask((id) => ({ id, type: 'hash', password, cost })));
  }

  async matches(password: string, hash: string): Promise<boolean> {
    const digest = createHmac('sha256', this.#key).update(hash).update('\0').update(password).digest('base64');
    if (this.#matched.get(digest)) return true;
    const matches = (await this.#ask((id) => ({ id, type: 'match', password, hash }))) === true;
    if (matches) this.#matched.set(digest, true);
    return matches;
  }

  #ask(job: (id: number) => PasswordJob): Promise<string | boolean> {
    if (this.#waiting.size >= IO_LIMITS.maxWaitingPasswords) {
      return Promise.reject(new PasswordsBusyError(`${this.#waiting.size} passwords are waiting to be hashed`));
    }
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      const worker = this.#running();
      worker.ref(); // keep the process alive while a caller waits
      worker.postMessage(job(id));
    });
  }

  #running(): Worker {
    if (this.#worker !== undefined) return this.#worker;
    const worker = new Worker(new URL('./password-worker.js', import.meta.url), { name: 'passwords' });
    worker.on('message', (result: PasswordResult) => this.#answered(result));
    worker.on('error', (error) => this.#lost(worker, messageOf(error)));
    worker.on('exit', () => this.#lost(worker, 'it ended'));
    this.#worker = worker;
    return worker;
  }

  #answered(answer: PasswordResult): void {
    const waiting = this.#waiting.get(answer.id);
    this.#waiting.delete(answer.id);
    if (this.#waiting.size === 0) this.#worker?.unref();
    if ('error' in answer) waiting?.reject(new PasswordThreadError(answer.error));
    else waiting?.resolve(answer.result);
  }

  /** Fails the jobs of a dead thread. The next job starts a new one. */
  #lost(worker: Worker, why: string): void {
    if (this.#worker !== worker) return;
    this.#worker = undefined;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { reject } of waiting) reject(new PasswordThreadError(why));
  }
}

/** A password could not be hashed. The message never includes the password. */
class PasswordThreadError extends Error {
  override readonly name = 'PasswordThreadError';
}
