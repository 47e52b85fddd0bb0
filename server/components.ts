/** Stops one component. */
export type Stop = () => unknown;

/** The components of a server that have started or are starting. They stop in the reverse order. */
export class Components {
  readonly #stops: Stop[] = [];
  #stopped: Promise<void> | undefined;

  /** Starts a component that takes time to start. A stop waits for it. Errors: those of `begin`; Error after `stop`. */
  async start<T>(begin: () => Promise<T>, stop: (component: T) => unknown): Promise<T> {
    this.#checkRunning();
    const starting = begin();
    this.#stops.push(() => starting.then(stop, () => undefined));
    const component = await starting;
    this.#checkRunning();
    return component;
  }

  /** Starts a component that starts at once, and whose `begin` returns its stop. Errors: as `start`. */
  add(begin: () => Stop): void {
    this.#checkRunning();
    this.#stops.push(begin());
  }

  /** Adds the stop of a component that the caller starts itself. Errors: Error after `stop`. */
  defer(stop: Stop): void {
    this.add(() => stop);
  }

  /** Stops every component once, even if another fails to stop. Errors: the first of those failures. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stopAll();
    return this.#stopped;
  }

  async #stopAll(): Promise<void> {
    const errors: unknown[] = [];
    for (const stop of this.#stops.toReversed()) {
      try {
        await stop();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }

  #checkRunning(): void {
    if (this.#stopped !== undefined) throw new Error('the server is stopping');
  }
}
