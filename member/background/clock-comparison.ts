import { FITNESS_LIMITS } from '../limits.ts';

/** One machine's monotonic and wall clocks at one moment. */
export interface ClockReading {
  readonly nowMs: number;
  readonly wallMs: number;
}

/** A peer's clocks, which it read between two readings of this member's. */
export interface ClockSample {
  readonly sent: ClockReading;
  readonly peer: ClockReading;
  readonly received: ClockReading;
}

export const CLOCK_FAULTS = ['fast', 'slow', 'ahead', 'behind'] as const;
export type ClockFault = (typeof CLOCK_FAULTS)[number];

/**
 * Yields how this member's clocks differ from a peer's, whenever within each round trip the peer read them. A delay
 * or a pause can therefore hide a difference, but cannot create one.
 */
export function* compareClocks(before: ClockSample, { sent, peer, received }: ClockSample): Generator<ClockFault> {
  const { clockRateFactor, clockOffsetMs, probeMs } = FITNESS_LIMITS;
  const peerMs = peer.nowMs - before.peer.nowMs;
  const leastMs = sent.nowMs - before.received.nowMs;
  const mostMs = received.nowMs - before.sent.nowMs;
  // In a short interval, the rounding of the peer's readings would count.
  if (leastMs > probeMs / 2 && leastMs > peerMs * clockRateFactor) yield 'fast';
  if (mostMs * clockRateFactor < peerMs) yield 'slow';
  yield* compareDates({ sent, peer, received }, clockOffsetMs);
}

/** Yields the direction in which this member's date is more than `offsetMs` from a peer's. */
export function* compareDates({ sent, peer, received }: ClockSample, offsetMs: number): Generator<ClockFault> {
  if (Math.min(sent.wallMs, received.wallMs) > peer.wallMs + offsetMs) yield 'ahead';
  if (Math.max(sent.wallMs, received.wallMs) < peer.wallMs - offsetMs) yield 'behind';
}
