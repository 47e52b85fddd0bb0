const UNITS: readonly (readonly [pattern: RegExp, ms: number])[] = [
  [/^(?:ms|milliseconds?)$/, 1],
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:m|mins?|minutes?)$/, 60_000],
  [/^(?:h|hrs?|hours?)$/, 3_600_000],
  [/^(?:d|days?)$/, 86_400_000],
  [/^(?:w|weeks?)$/, 604_800_000],
];

const DATE = /(?<year>\d{4})[-/](?<month>\d\d?)[-/](?<day>\d\d?)/.source;
const TIME = /(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?(?: ?(?<half>[ap]m))?/.source;
const ZONE = /(?<utc>z|utc|gmt)|(?<sign>[+-])(?<hours>[01]\d|2[0-3])(?::?(?<minutes>[0-5]\d))?(?: [a-z]{3,5})?/.source;
const ABSOLUTE = new RegExp(`^${DATE}(?:[t _]${TIME})? ?(?:${ZONE})?$`);

/** Parses a duration such as `90s`, `1h30m`, `7d` or `10 minutes`. Returns milliseconds, or undefined if malformed. */
export function parseDuration(text: string): number | undefined {
  const trimmed = text.trim().toLowerCase();
  if (trimmed === '0') return 0;
  const part = /(\d+(?:\.\d+)?) ?([a-z]+),? ?(?:and )?/y;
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
 * time), a date alone (its start), a time alone (today), `yesterday 14:30`, `10m ago`, `-10m`, `now`, `@SECONDS`, or
 * the output of date(1). Returns milliseconds since 1970, or undefined if malformed.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  const plain = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  const ago = (/^(.+) ago$/.exec(plain) ?? /^(?:now ?)?- ?(.+)$/.exec(plain))?.[1];
  let timeMs: number;
  if (plain === 'now') timeMs = nowMs;
  else if (ago !== undefined) timeMs = nowMs - (parseDuration(ago.replace(/^an? /, '1 ')) ?? Number.NaN);
  else if (/^@\d+(?:\.\d+)?$/.test(plain)) timeMs = Math.round(Number(plain.slice(1)) * 1000);
  else timeMs = absoluteMs(withNumericDate(plain, nowMs));
  return Number.isNaN(new Date(timeMs).getTime()) ? undefined : timeMs;
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAY = /^(?:mon|tue|wed|thu|fri|sat|sun),? /;
/** RFC 5322, which kubectl describe prints, and the two orders of date(1). */
const NAMED_MONTH = [
  /^(?<day>\d\d?) (?<month>[a-z]{3}) (?<year>\d{4})(?<rest>(?: .*)?)$/,
  /^(?<month>[a-z]{3}) (?<day>\d\d?)(?<rest> .*) (?<year>\d{4})$/,
  /^(?<day>\d\d?) (?<month>[a-z]{3})(?<rest> .*) (?<year>\d{4})$/,
];

/** Rewrites a date that has a named month, is relative or is absent to YEAR-MONTH-DAY. */
function withNumericDate(text: string, nowMs: number): string {
  const named = NAMED_MONTH.map((pattern) => pattern.exec(text.replace(WEEKDAY, ''))?.groups).find(Boolean);
  if (named !== undefined)
    return `${named['year']}-${MONTHS.indexOf(named['month'] ?? '') + 1}-${named['day']}${named['rest']}`;
  const [, word, rest = ''] = /^(today|yesterday)(?: at)?(.*)$/.exec(text) ?? [];
  if (word === undefined && !/^\d\d?:/.test(text)) return text;
  const day = new Date(nowMs);
  if (word === 'yesterday') day.setDate(day.getDate() - 1);
  return `${day.getFullYear()}-${day.getMonth() + 1}-${day.getDate()}${word === undefined ? ` ${text}` : rest}`;
}

function absoluteMs(text: string): number {
  const groups = ABSOLUTE.exec(text)?.groups;
  if (groups === undefined) return Number.NaN;
  const { year, month = '', day = '', hour = '0', minute = '00', second = '00', fraction = '', half } = groups;
  if (half !== undefined && Number(hour) > 12) return Number.NaN;
  const hourOfDay = half === undefined ? hour : String((Number(hour) % 12) + (half === 'pm' ? 12 : 0));
  const [mm, dd, hh] = [month, day, hourOfDay].map((part) => part.padStart(2, '0'));
  const plain = `${year}-${mm}-${dd}T${hh}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  // Date.parse accepts 30 February and moves it to March.
  if (new Date(`${plain}Z`).toJSON() !== `${plain}Z`) return Number.NaN;
  const { utc, sign, hours, minutes = '00' } = groups;
  return Date.parse(`${plain}${sign === undefined ? (utc === undefined ? '' : 'Z') : `${sign}${hours}:${minutes}`}`);
}
