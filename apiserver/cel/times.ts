import { parseGoDuration } from '../../base/go-duration.ts';

/** Nanoseconds since 1970. */
export class Timestamp {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class Duration {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

const SECOND = 1_000_000_000n;

/** Parses a Go duration such as `1h30m` or `-1.5s`. Returns undefined if it is invalid. */
export function parseDuration(text: string): Duration | undefined {
  const parsed = parseGoDuration(text);
  return 'problem' in parsed ? undefined : new Duration(parsed.nanos);
}

/** Parses an RFC 3339 time. Returns undefined if it is invalid. */
export function parseTimestamp(text: string): Timestamp | undefined {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9})\d*)?(Z|[+-]\d\d:\d\d)$/i.exec(text);
  if (match === null) return undefined;
  const [, moment = '', fraction = '', zone = ''] = match;
  const ms = Date.parse(`${moment}${zone}`);
  if (Number.isNaN(ms) || !isDay(moment)) return undefined;
  const nanos = BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0') || '0');
  return isMoment(nanos) ? new Timestamp(nanos) : undefined;
}

const FIRST = BigInt(Date.parse('0001-01-01T00:00:00Z')) * 1_000_000n;
const LAST = BigInt(Date.parse('9999-12-31T23:59:59Z')) * 1_000_000n + SECOND - 1n;
/** Reports whether a time is in the range of timestamps, the years 1 to 9999. */
export const isMoment = (nanos: bigint): boolean => nanos >= FIRST && nanos <= LAST;

/** Rejects impossible days, because JavaScript rolls February 30 over into March. */
const isDay = (moment: string): boolean => {
  const day = Date.parse(`${moment.slice(0, 10)}T00:00:00Z`);
  return !Number.isNaN(day) && new Date(day).toISOString().startsWith(moment.slice(0, 10));
};

export function timestampText({ nanos }: Timestamp): string {
  const ms = Number(nanos / 1_000_000n) - (nanos % 1_000_000n < 0n ? 1 : 0);
  const rest = ((nanos % SECOND) + SECOND) % SECOND;
  const fraction = rest === 0n ? '' : `.${String(rest).padStart(9, '0').replace(/0+$/, '')}`;
  return `${new Date(ms).toISOString().slice(0, 19)}${fraction}Z`;
}

export function durationText({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos;
  const fraction =
    size % SECOND === 0n
      ? ''
      : `.${String(size % SECOND)
          .padStart(9, '0')
          .replace(/0+$/, '')}`;
  return `${nanos < 0n ? '-' : ''}${size / SECOND}${fraction}s`;
}
