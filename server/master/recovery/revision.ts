/** More than a cluster can write, so its revisions never catch up with the clock's. */
const REVISIONS_PER_MS = 250;
const EPOCH_MS = Date.UTC(2026, 0);
/**
 * The clock reaches this after 570 years. A later date is wrong, and the other half of the safe integers stays free.
 */
const MAX_CLOCK_REVISION = 2 ** 52;
/** Exceeds the writes that the evidence may have missed. */
const UNSEEN_REVISIONS = 1_000_000_000;
/** The period of the clock's share if a clock is or was wrong: 49 days, which leaves space for 4,000 generations. */
const CYCLE_MS = 2 ** 32;

/**
 * Returns the revision at which a generation begins, given the `highest` one in all evidence. It grows with the clock,
 * so that two generations that know nothing of each other use different revisions.
 */
export function firstRevision(highest: number, nowMs: number): number {
  const ofClock = Math.floor(nowMs - EPOCH_MS) * REVISIONS_PER_MS;
  if (Math.max(highest, UNSEEN_REVISIONS) < ofClock && ofClock < MAX_CLOCK_REVISION) return ofClock;
  return highest + UNSEEN_REVISIONS + (Math.floor(Math.abs(nowMs)) % CYCLE_MS) * REVISIONS_PER_MS;
}
