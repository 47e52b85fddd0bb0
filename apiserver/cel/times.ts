import { parseGoDuration } from '../../base/go-duration.ts';
import { readMoment } from '../scheme/moment.ts';
import { countWork } from '../scheme/work.ts';

/** Nanoseconds since 1970. */
export class Timestamp {
  readonly nanos: bigint;
  /** The offset with which it was written, and is formatted. */
  readonly offsetMinutes: number;
  constructor(nanos: bigint, offsetMinutes = 0) {
    this.nanos = nanos;
    this.offsetMinutes = offsetMinutes;
  }
}

export class Duration {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export const SECOND = 1_000_000_000n;

/** Parses a Go duration such as `1h30m` or `-1.5s`. Returns undefined if it is invalid. */
export function parseDuration(text: string): Duration | undefined {
  const parsed = parseGoDuration(text);
  return 'problem' in parsed ? undefined : new Duration(parsed.nanos);
}

/** Parses an RFC 3339 time. Returns undefined if it is invalid. */
export function parseTimestamp(text: string): Timestamp | undefined {
  countWork(text.length);
  const moment = readMoment(text, { isMicro: false });
  if ('fault' in moment) return undefined;
  const [, fraction = ''] = /[.,](\d{1,9})/.exec(text) ?? [];
  const [, sign, hours = 0, minutes = 0] = /([+-])(\d\d):(\d\d)$/.exec(text) ?? [];
  const nanos = BigInt(Date.parse(moment.text)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
  const offset = (sign === '-' ? -1 : 1) * (60 * Number(hours) + Number(minutes));
  return isMoment(nanos) ? new Timestamp(nanos, offset) : undefined;
}

export const FIRST_NANOS = BigInt(Date.parse('0001-01-01T00:00:00Z')) * 1_000_000n;
const LAST_NANOS = BigInt(Date.parse('9999-12-31T23:59:59Z')) * 1_000_000n + SECOND - 1n;
/** Reports whether a time is in the range of timestamps, the years 1 to 9999. */
export const isMoment = (nanos: bigint): boolean => nanos >= FIRST_NANOS && nanos <= LAST_NANOS;

export function timestampText({ nanos, offsetMinutes }: Timestamp): string {
  const ms = Number(nanos / 1_000_000n) - (nanos % 1_000_000n < 0n ? 1 : 0);
  const rest = ((nanos % SECOND) + SECOND) % SECOND;
  const fraction = rest === 0n ? '' : `.${String(rest).padStart(9, '0').replace(/0+$/, '')}`;
  const size = Math.abs(offsetMinutes);
  const offset = [Math.floor(size / 60), size % 60].map((part) => String(part).padStart(2, '0')).join(':');
  const zone = size === 0 ? 'Z' : (offsetMinutes < 0 ? '-' : '+') + offset;
  return new Date(ms + 60_000 * offsetMinutes).toISOString().replace(/^\+0|\..*/g, '') + fraction + zone;
}

/** Formats a duration in seconds, with the precision of a double. */
export function durationText({ nanos }: Duration): string {
  const seconds = Number(nanos / SECOND) + Number(nanos % SECOND) / 1e9;
  // JavaScript writes the smallest numbers with an exponent.
  return `${String(seconds).includes('e') ? seconds.toFixed(9).replace(/0+$/, '') : seconds}s`;
}
