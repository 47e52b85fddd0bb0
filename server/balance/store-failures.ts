import { BALANCE_LIMITS } from './limits.ts';

/** The duration of a check, by the balancer's clock. */
export interface Span {
  readonly startMs: number;
  readonly endMs: number;
}

/** The checks in which one server could not read its store. They count only if another could: in an election, none can. */
export class StoreFailures {
  /** The start of the first of the consecutive failures. */
  #sinceMs: number | undefined;
  /** When another server was found ready by a check that started after that. */
  #othersReadyMs: number | undefined;
  #recent: readonly (Span & { isAlone: boolean })[] = [];
  /** The start of the last check that found another server ready. */
  #readyMs = Number.NEGATIVE_INFINITY;

  /** Records a failure, and reports whether the server should lose its clients. */
  noteFailure(check: Span): boolean {
    this.#sinceMs ??= check.startMs;
    const isAlone = this.#readyMs > check.startMs;
    if (isAlone) this.#othersReadyMs ??= check.endMs;
    const kept = this.#recent.filter(({ startMs }) => check.startMs - startMs < BALANCE_LIMITS.flapMs);
    this.#recent = [...kept, { ...check, isAlone }].slice(-BALANCE_LIMITS.maxFailures);
    return check.startMs >= (this.#othersReadyMs ?? Number.POSITIVE_INFINITY) || (isAlone && this.#flaps());
  }

  noteSuccess(): void {
    this.#sinceMs = undefined;
    this.#othersReadyMs = undefined;
  }

  /**
   * Records that another server has passed a check, and all checks in the `steadyMs` before. Reports whether this server
   * should lose its clients.
   */
  noteOtherReady({ startMs, endMs }: Span, steadyMs: number): boolean {
    this.#readyMs = Math.max(this.#readyMs, startMs);
    if (startMs > (this.#sinceMs ?? startMs)) this.#othersReadyMs ??= endMs;
    const covered = this.#recent.filter(
      (failure) => !failure.isAlone && failure.startMs < startMs && failure.endMs > endMs - steadyMs,
    );
    for (const failure of covered) failure.isAlone = true;
    return covered.length > 0 && this.#flaps();
  }

  /**
   * Reports whether this server alone has lost the store more than once recently. A server whose network comes and goes
   * passes every other check, but loses its clients' writes.
   */
  #flaps(): boolean {
    return this.#recent.filter(({ isAlone }) => isAlone).length > 1;
  }
}
