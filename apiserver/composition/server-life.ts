import { messageOf } from '../../base/error-message.ts';
import type { Presence } from '../controller-runner/leadership.ts';
import { type Background, type BackgroundParts, startBackground, startFollowing, startReading } from './background.ts';

/** The lifecycle state of one API server. */
export class ServerLife {
  readonly #parts: BackgroundParts;
  readonly #stopping: AbortController;
  readonly #retiring = new AbortController();
  #background: Background | undefined;
  #problem: string | undefined = 'still starting';
  #isStarting = true;

  constructor(parts: BackgroundParts, stopping: AbortController) {
    this.#parts = parts;
    this.#stopping = stopping;
  }

  /** Why the server is not ready for requests; undefined if it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Whether the caches or the default objects may still be incomplete. */
  get isStarting(): boolean {
    return this.#isStarting;
  }

  /** Begins the work in the background. Rejects when the server cannot become ready. */
  async start(port: number, presence?: Presence): Promise<void> {
    const { logger, isReadOnlyCopy, isTrial } = this.#parts.settings;
    if (isReadOnlyCopy) this.#background = startReading(this.#parts);
    else if (isTrial) this.#background = startFollowing(this.#parts);
    else this.#background = startBackground(this.#parts, { port, presence }, this.#stopping.signal);
    try {
      await this.#background.ready;
    } catch (error) {
      this.#problem = messageOf(error);
      logger.error({ err: error }, 'the server cannot become ready');
      throw error;
    }
    if (this.#stopping.signal.aborted) return;
    this.#problem = undefined;
    this.#isStarting = false;
    logger.info({}, 'ready');
  }

  async announce(): Promise<void> {
    await this.#background?.announce?.();
  }

  publishTrust(): void {
    void this.#background?.publishTrust?.();
  }

  /** Aborted when the shutdown begins. */
  get retiring(): AbortSignal {
    return this.#retiring.signal;
  }

  /** Fails /readyz and leaves the Service `kubernetes`, so that new clients go elsewhere. */
  retire(): void {
    this.#retiring.abort();
    void this.#background?.leave();
  }

  stop(): void {
    this.#retiring.abort();
    this.#problem = 'stopping';
    this.#stopping.abort();
  }

  async close(): Promise<void> {
    const { authorization, storage } = this.#parts;
    await this.#background?.close();
    authorization.policies?.close();
    authorization.nodes?.close();
    storage.caches.close();
  }
}
