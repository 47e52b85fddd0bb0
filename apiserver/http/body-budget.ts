import { HTTP_LIMITS } from './limits.ts';

/** A request body that needs more than its stream's initial window. */
export interface Reservation {
  readonly sizeBytes: number;
  /** Called once, when the whole body may be received. */
  readonly onGranted: () => void;
}

/**
 * The memory for large request bodies of one HTTP/2 connection, granted in the order of arrival. A body reserves its
 * whole size up front and only while its handler reads it, so it can always be completed: bodies never wait in a cycle.
 */
export class BodyBudget {
  readonly #waiting = new Set<Reservation>();
  readonly #granted = new Set<Reservation>();
  #freeBytes: number = HTTP_LIMITS.maxReservedBodyBytes;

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
      if (next.sizeBytes > this.#freeBytes) return;
      this.#waiting.delete(next);
      this.#granted.add(next);
      this.#freeBytes -= next.sizeBytes;
      next.onGranted();
    }
  }
}
