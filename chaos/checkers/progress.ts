import type { Violations } from './operation.ts';

export const PROGRESS_KINDS = ['write', 'read', 'watch', 'lease', 'controller'] as const;
export type ProgressKind = (typeof PROGRESS_KINDS)[number];

/** The bounds that the manual states for the default timeouts, in milliseconds. */
export const PROGRESS_BOUNDS_MS: ProgressBounds = {
  write: 15_000,
  read: 15_000,
  watch: 15_000,
  lease: 15_000,
  controller: 25_000,
};
export type ProgressBounds = Readonly<Record<ProgressKind, number>>;

/** An interval of the observer's clock. */
export interface Span {
  readonly startMs: number;
  readonly endMs: number;
}

/** A client of the single address that keeps trying throughout the run. */
export interface ProgressClient {
  readonly name: string;
  readonly kind: ProgressKind;
  /**
   * From a request to its successful response. For a watch, from the sending of a write to the arrival of its event.
   * For a controller, from the sending of a change until the controller's reaction is seen.
   */
  readonly successes: readonly Span[];
}

export interface ProgressLease {
  readonly name: string;
  readonly ttlMs: number;
  /** When its grant or last successful renewal was sent. */
  readonly renewedMs: number;
  /** Whether its holder stopped renewing it on purpose. Otherwise its TTL must exceed the bound for renewals. */
  readonly isAbandoned: boolean;
  /** When it was first seen to have expired. */
  readonly goneMs: number | undefined;
}

export interface ProgressHistory {
  /** The periods with a healthy, connected majority. A new fault ends one period and starts the next. */
  readonly periods: readonly Span[];
  readonly clients: readonly ProgressClient[];
  readonly leases: readonly ProgressLease[];
}

/**
 * Checks that in every interval of its bound within a period, each client both starts and completes an operation, that
 * renewed leases stay and that abandoned ones expire. A history that could not have shown a violation is one itself.
 */
export function checkProgress(history: ProgressHistory, bounds = PROGRESS_BOUNDS_MS): Violations {
  const { periods, clients, leases } = history;
  return [
    ...findOmissions(history, bounds),
    ...periods.flatMap((period) => [
      ...clients.flatMap((client) => checkClient(client, period, bounds[client.kind])),
      ...leases.flatMap((lease) => checkLease(lease, period, bounds.lease)),
    ]),
  ];
}

/**
 * Checks without a bound that each client has started and completed an operation since `startMs`, and that exactly the
 * abandoned leases have expired.
 */
export function checkProgressSince({ clients, leases }: Omit<ProgressHistory, 'periods'>, startMs: number): Violations {
  const stalled = clients.filter(({ successes }) => !successes.some((success) => success.startMs > startMs));
  const wrong = leases.filter(({ isAbandoned, goneMs }) => isAbandoned === (goneMs === undefined));
  return [
    ...stalled.map(({ kind, name }) => `${kind} client ${name} made no progress`),
    ...wrong.map(({ isAbandoned, name }) =>
      isAbandoned ? `abandoned lease ${name} has not expired` : `renewed lease ${name} has expired`,
    ),
  ];
}

/** Returns the longest part of `period` that contains no whole success. */
export function findLongestStall(successes: readonly Span[], period: Span): Span {
  const inside = successes.filter(({ endMs }) => endMs <= period.endMs).sort((a, b) => a.endMs - b.endMs);
  let startMs = period.startMs;
  let longest = { startMs, endMs: startMs };
  for (const success of [...inside, period]) {
    if (success.endMs - startMs > lengthOf(longest)) longest = { startMs, endMs: success.endMs };
    startMs = Math.max(startMs, success.startMs);
  }
  return longest;
}

/** Returns the length of a span in milliseconds. */
export const lengthOf = ({ startMs, endMs }: Span): number => endMs - startMs;

function* findOmissions({ periods, clients, leases }: ProgressHistory, bounds: ProgressBounds): Generator<string> {
  for (const kind of PROGRESS_KINDS) {
    if (!clients.some((client) => client.kind === kind)) yield `no ${kind} client ran`;
    if (!periods.some((period) => lengthOf(period) > bounds[kind])) yield `no period exceeds the ${kind} bound`;
  }
  if (leases.every(({ isAbandoned }) => isAbandoned)) yield 'no lease was kept alive';
  const isDue = (lease: ProgressLease): boolean =>
    lease.isAbandoned && periods.some((period) => expiryDueMs(lease, period, bounds.lease) < period.endMs);
  if (!leases.some(isDue)) yield 'no abandoned lease was due to expire';
}

function checkClient({ name, kind, successes }: ProgressClient, period: Span, boundMs: number): Violations {
  const stall = findLongestStall(successes, period);
  if (lengthOf(stall) <= boundMs) return [];
  const when = `from ${formatTime(stall.startMs)} to ${formatTime(stall.endMs)}`;
  return [`${kind} client ${name} made no progress ${when}; the bound is ${formatTime(boundMs)}`];
}

function checkLease(lease: ProgressLease, period: Span, boundMs: number): Violations {
  const { name, ttlMs, renewedMs, isAbandoned, goneMs = Number.POSITIVE_INFINITY } = lease;
  if (isAbandoned) {
    const dueMs = expiryDueMs(lease, period, boundMs);
    const isLate = dueMs < Math.min(goneMs, period.endMs);
    return isLate ? [`abandoned lease ${name} had not expired at ${formatTime(dueMs)}`] : [];
  }
  // An outage before the period may have used up the time that its holder needed.
  const hadTime = renewedMs + ttlMs >= Math.min(goneMs, period.startMs + boundMs);
  const isLost = hadTime && goneMs > period.startMs && goneMs <= period.endMs;
  return isLost ? [`lease ${name} expired at ${formatTime(goneMs)} although its holder kept renewing it`] : [];
}

/** A new leader gives every lease its full TTL again. */
function expiryDueMs({ renewedMs, ttlMs }: ProgressLease, period: Span, boundMs: number): number {
  return Math.max(renewedMs, period.startMs) + ttlMs + boundMs;
}

const formatTime = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
