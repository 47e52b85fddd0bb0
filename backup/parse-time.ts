const UNITS: readonly (readonly [pattern: RegExp, ms: number])[] = [
  [/^(?:ms|milliseconds?)$/, 1],
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:m|mins?|minutes?)$/, 60_000],
  [/^(?:h|hrs?|hours?)$/, 3_600_000],
  [/^(?:d|days?)$/, 86_400_000],
  [/^(?:w|weeks?)$/, 604_800_000],
];

const DATE = /(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)/.source;
const TIME = /(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?/.source;
const ZONE = /(?<utc>z|utc|gmt)|(?<sign>[+-])(?<hours>[01]\d|2[0-3])(?::?(?<minutes>[0-5]\d))?(?: [a-z]{3,5})?/.source;
const ABSOLUTE = new RegExp(`^${DATE}(?:[t _]${TIME})? ?(?:${ZONE})?$`);

/** Parses a duration such as `90s`, `1h30m`, `7d` or `10 minutes`. Returns milliseconds, or undefined if malformed. */
export function parseDuration(text: string): number | undefined {
  const trimmed = text.trim().toLowerCase();
  if (trimmed === '0') return 0;
  const part = /(\d+(?:\.\d+)?) ?([a-z]+) ?/y;
  let totalMs = 0;
  do {
    const [, count, unit = ''] = part.exec(trimmed) ?? [];
    const unitMs = UNITS.find(([pattern]) => pattern.test(unit))?.[1];
    if (unitMs === undefined) return undefined;
    totalMs += Number(count) * unitMs;
  } while (part.lastIndex < trimmed.length);
  return Math.round(totalMs);
}

/**
 * Parses a time as people type it: RFC 3339, with a space instead of the T, without seconds, without a zone (local
 * time), a date alone (its start), `10m ago` or `@SECONDS`. Returns milliseconds since 1970, or undefined if malformed.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  const plain = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  const timeMs = plain.endsWith(' ago')
    ? nowMs - (parseDuration(plain.slice(0, -4)) ?? Number.NaN)
    : /^@\d+(?:\.\d+)?$/.test(plain)
      ? Math.round(Number(plain.slice(1)) * 1000)
      : absoluteMs(plain);
  return Number.isNaN(new Date(timeMs).getTime()) ? undefined : timeMs;
}

function absoluteMs(text: string): number {
  const groups = ABSOLUTE.exec(text)?.groups;
  if (groups === undefined) return Number.NaN;
  const { year, month, day, hour = '0', minute = '00', second = '00', fraction = '' } = groups;
  const plain = `${year}-${month}-${day}T${hour.padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  // Date.parse accepts 30 February and moves it to March.
  if (new Date(`${plain}Z`).toJSON() !== `${plain}Z`) return Number.NaN;
  const { utc, sign, hours, minutes = '00' } = groups;
  return Date.parse(`${plain}${sign === undefined ? (utc === undefined ? '' : 'Z') : `${sign}${hours}:${minutes}`}`);
}
