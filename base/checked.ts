interface Cases<T, R> {
  yes(found: T): R;
  no(): R;
  /** The check got no answer, or could not be made. */
  unknown(reason: string): R;
}

/**
 * The result of a check that may get no answer. `match` is the only way to read it, so a caller that forgets the third
 * case does not compile.
 */
export interface Checked<T> {
  match<R>(cases: Cases<T, R>): R;
}

/** Returns the result of a check that has found something. */
export const yes = <T>(found: T): Checked<T> => ({ match: (cases) => cases.yes(found) });

/** The result of a check that was completed, and has found nothing. */
export const NO: Checked<never> = { match: (cases) => cases.no() };

/** Returns the result of a check that was not completed. */
export const unknown = (reason: string): Checked<never> => ({ match: (cases) => cases.unknown(reason) });
