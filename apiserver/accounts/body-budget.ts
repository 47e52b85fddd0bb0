/** A request body that needs more than its stream's initial window. */
export interface Reservation {
  readonly sizeBytes: number;
  /** Called once, when the whole body may be received. */
  readonly onGranted: () => void;
}

/**
 * The memory for large request bodies of one account or connection, granted in the order of arrival. A body reserves
 * its whole size up front and only once its handler reads it, so it can always be completed: bodies never wait in a
 * cycle. A body that exceeds the whole budget is granted alone.
 */
export class BodyBudget {
  readonly #waiting = new Set<Reservation>();
  readonly #granted = new Set<Reservation>();
  #freeBytes: number;

  constructor(sizeBytes: number) {
    this.#freeBytes = sizeBytes;
  }

  reserve(reservation: Reservation): void {
    this.#waiting.add(reservation);
    this.#grant();
  }

  /** Ends a reservation, granted or not. */
  release(reservation: Reservation): void {
    this.#waiting.delete(reservation);
    if (this.#granted.delete(reservation)) this.#freeBytes += reservation.sizeBytes;
    this.#grant();
  }

  #grant(): void {
    for (const next of this.#waiting) {
      if (next.sizeBytes > this.#freeBytes && this.#granted.size > 0) return;
      this.#waiting.delete(next);
      this.#granted.add(next);
      this.#freeBytes -= next.sizeBytes;
      next.onGranted();
    }
  }
}
