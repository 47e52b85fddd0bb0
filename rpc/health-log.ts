import type { Logger } from '../io/interfaces.ts';

/**
 * Logs a health check only when its result changes. Until a check first succeeds, the member is still starting and is
 * polled often, so failures are logged as information rather than warnings.
 */
export class HealthLog {
  readonly #logger: Logger;
  readonly #last = new Map<string, string | undefined>();
  readonly #wasHealthy = new Set<string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Records a result. An undefined `reason` means healthy. */
  answered(check: string, reason: string | undefined): void {
    const isNew = !this.#last.has(check);
    if (!isNew && this.#last.get(check) === reason) return;
    this.#last.set(check, reason);
    if (reason === undefined) {
      if (!isNew) this.#logger.info({ check }, 'healthy');
      this.#wasHealthy.add(check);
    } else if (this.#wasHealthy.has(check)) this.#logger.warn({ check, reason }, 'unhealthy');
    else this.#logger.info({ check, reason }, 'not healthy yet');
  }
}
