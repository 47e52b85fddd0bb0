import type { DiskError } from '../../io/interfaces.ts';

/** Forwards the backend's corruption reports to the member, and keeps the first until a listener is set. */
export class DamageReports {
  #first: DiskError | undefined;
  #listener: ((error: DiskError) => void) | undefined;

  report(error: DiskError): void {
    this.#first ??= error;
    this.#listener?.(error);
  }

  /** Sets the listener and calls it with any earlier report. */
  listen(listener: (error: DiskError) => void): void {
    this.#listener = listener;
    if (this.#first !== undefined) listener(this.#first);
  }
}
