import { randomInt } from 'node:crypto';

/**
 * Returns the revision at which a run's store begins. It is unlike other numbers, so that a copy of a resourceVersion
 * can be recognized anywhere. It is random, so that a hash of one differs between the baseline runs too.
 */
export const firstRevision = (): number => 470_030_000_000 + randomInt(1_000_000);

/** Matches the revisions of a run. Each restore adds a billion. */
export const REVISION = /(?<!\d)47\d03\d{7}(?!\d)/g;
