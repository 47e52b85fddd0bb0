const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;

/**
 * Formats a duration as kubectl shows ages, with a second unit only while it matters (`90s`, `5m30s`, `3h`, `2d4h`,
 * `3y20d`). Source: apimachinery pkg/util/duration HumanDuration.
 */
export function humanDuration(ms: number): string {
  const seconds = Math.trunc(ms / SECOND);
  // Tolerate a clock that is slightly behind.
  if (seconds < -1) return '<invalid>';
  if (seconds < 0) return '0s';
  if (seconds < 120) return `${seconds}s`;
  const minutes = Math.trunc(ms / MINUTE);
  if (minutes < 10) return two(minutes, 'm', Math.trunc(ms / SECOND) % 60, 's');
  if (minutes < 180) return `${minutes}m`;
  const hours = Math.trunc(ms / HOUR);
  if (hours < 8) return two(hours, 'h', Math.trunc(ms / MINUTE) % 60, 'm');
  if (hours < 48) return `${hours}h`;
  const days = Math.trunc(ms / DAY);
  if (hours < 24 * 8) return two(days, 'd', hours % 24, 'h');
  if (days < 365 * 2) return `${days}d`;
  const years = Math.trunc(ms / YEAR);
  if (days < 365 * 8) return two(years, 'y', days % 365, 'd');
  return `${years}y`;
}

/** A cell that shows the time since a moment, between two texts. */
export class Age {
  readonly #sinceMs: number;
  readonly #before: string;
  readonly #after: string;

  constructor(sinceMs: number, { before = '', after = '' } = {}) {
    this.#sinceMs = sinceMs;
    this.#before = before;
    this.#after = after;
  }

  at(nowMs: number): string {
    const age = Number.isNaN(this.#sinceMs) ? '<invalid>' : humanDuration(nowMs - this.#sinceMs);
    return this.#before + age + this.#after;
  }
}

/** Returns the age of an RFC 3339 time, or `<unknown>` if there is none. */
export const ageOf = (timestamp: unknown): Age | string =>
  typeof timestamp !== 'string' || timestamp === '' ? '<unknown>' : new Age(Date.parse(timestamp));

const two = (big: number, bigUnit: string, small: number, smallUnit: string): string =>
  small === 0 ? `${big}${bigUnit}` : `${big}${bigUnit}${small}${smallUnit}`;
