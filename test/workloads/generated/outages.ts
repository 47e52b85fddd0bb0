/** Runs `work` while the controllers are stopped, and starts them again. */
type Interrupt = (work: () => Promise<unknown>) => Promise<void>;

/** Stops the controllers that scenarios share. An outage begins when every running scenario is waiting for it. */
export class Outages {
  readonly #interrupt: Interrupt;
  readonly #waiting: { readonly work: () => Promise<unknown>; readonly resolve: (end: Promise<void>) => void }[] = [];
  #scenarios = 0;

  constructor(interrupt: Interrupt) {
    this.#interrupt = interrupt;
  }

  /** Registers a scenario, and returns the function to call at its end. That waits for an outage that it has held up. */
  join(): () => Promise<void> {
    this.#scenarios++;
    return async () => {
      this.#scenarios--;
      await this.#beginIfDue();
    };
  }

  /** Runs `work` during the next outage, and resolves when the controllers are back. */
  during(work: () => Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push({ work, resolve });
      void this.#beginIfDue();
    });
  }

  #beginIfDue(): Promise<void> | undefined {
    if (this.#waiting.length === 0 || this.#waiting.length < this.#scenarios) return undefined;
    const waiting = this.#waiting.splice(0);
    const end = this.#interrupt(() => Promise.all(waiting.map(({ work }) => work())));
    for (const { resolve } of waiting) resolve(end);
    return end;
  }
}
