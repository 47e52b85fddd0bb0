import { TimeError } from './time-error.ts';
import { localZone, offsetText, parseZone, type Zone } from './time-zones.ts';

const DAY_MS = 86_400_000;

const UNITS: readonly (readonly [pattern: RegExp, ms: number])[] = [
  [/^(?:[uµμ]s|usec)$/, 0.001],
  [/^(?:ms|msec|milliseconds?)$/, 1],
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:m|mins?|minutes?)$/, 60_000],
  [/^(?:h|hrs?|hours?)$/, 3_600_000],
  [/^(?:d|days?)$/, DAY_MS],
  [/^(?:w|weeks?)$/, 7 * DAY_MS],
  // date(1) counts these on the calendar, and systemd by their average length.
  [/^(?:mo|months?|y|years?)$/, Number.NaN],
];

/**
 * Parses a duration such as `90s`, `1h30m`, `7d` or `10 minutes`. Returns milliseconds, or undefined if malformed.
 * Errors: TimeError for `1M`, months and years.
 */
export function parseDuration(text: string): number | undefined {
  return durationMs(text.trim().toLowerCase(), text);
}

/**
 * Parses a time as people type it, and as date(1), the journal and systemd.time(7) write it. Without a zone it is local
 * time, a date alone is its start, a time alone is today's, and a date without a year is the last such day. Returns
 * milliseconds since 1970, or undefined if malformed. Errors: TimeError if the time is ambiguous or never occurred.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  const plain = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  const ago = (/^(.+) ago$/.exec(plain) ?? /^(?:now ?)?- ?(.+)$/.exec(plain))?.[1];
  const ahead = (/^(.+) left$/.exec(plain) ?? /^(?:now ?)?\+ ?(.+)$/.exec(plain))?.[1];
  // Without the @, only the journal's fraction distinguishes seconds from a revision.
  const [, seconds, fraction = ''] = /^@(\d+)(?:\.(\d+))?$/.exec(plain) ?? /^(\d{9,})\.(\d+)$/.exec(plain) ?? [];
  let timeMs: number;
  if (plain === 'now') timeMs = nowMs;
  else if (ago !== undefined) timeMs = nowMs - (durationMs(ago.replace(/^an? /, '1 '), text) ?? Number.NaN);
  else if (ahead !== undefined) timeMs = nowMs + (durationMs(ahead, text) ?? Number.NaN);
  else if (seconds !== undefined) timeMs = Number(seconds) * 1000 + fractionMs(fraction);
  else timeMs = absoluteMs(plain, { text, nowMs });
  return Number.isNaN(new Date(timeMs).getTime()) ? undefined : timeMs;
}

/** `plain` is the duration in `text`, in lower case. */
function durationMs(plain: string, text: string): number | undefined {
  if (plain === '0') return 0;
  const part = /(\d+(?:\.\d+)?) ?([a-zµμ]+),? ?(?:and )?/y;
  let totalMs = 0;
  do {
    const [, count, unit = ''] = part.exec(plain) ?? [];
    const unitMs = UNITS.find(([pattern]) => pattern.test(unit))?.[1];
    if (unitMs === undefined) return undefined;
    totalMs += Number(count) * unitMs;
  } while (part.lastIndex < plain.length);
  // systemd reads M as months. It has no H, so 1H30M has one meaning.
  if (/\d\s*M(?![a-zA-Z])/.test(text) && !/\dH\d/.test(text))
    throw new TimeError(text, 'M is ambiguous: write m for minutes, or days (30d) for months');
  if (Number.isNaN(totalMs))
    throw new TimeError(text, 'months and years are ambiguous, because their lengths vary: write days (30d)');
  return Math.round(totalMs);
}

const MONTHS = 'january february march april may june july august september october november december'.split(' ');
const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const DAYS_AHEAD: Readonly<Record<string, number>> = { yesterday: -1, today: 0, tomorrow: 1 };

const WEEKDAY = `(?:(?<weekday>${WEEKDAYS.flatMap((name) => [name, name.slice(0, 3)]).join('|')}),? )?`.toLowerCase();
const MONTH = `(?<monthName>${MONTHS.flatMap((name) => [name, name.slice(0, 3)]).join('|')})`;
const DAY = /(?<day>\d\d?)/.source;
const YEAR = /(?<year>\d{4})/.source;
/** An hour alone is accepted only after the T of `date -Ihours`. */
const TIME =
  /(?<hour>\d\d?(?=:)|(?<=t)\d\d)(?::(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?)?(?: ?(?<half>[ap]m))?/
    .source;
const ZONE = /(?: ?(?<zone>[a-z][a-z_]*(?:\/[\w+-]+)*|[+-][\d:]+(?: [a-z]{3,5})?))?/.source;

const FORMS = [
  // RFC 3339, systemd, and the journal's short-iso and short-full.
  `${WEEKDAY}(?<year>\\d{4}|\\d\\d)[-/](?<month>\\d\\d?)[-/]${DAY}(?:[t _]${TIME})?${ZONE}`,
  // RFC 5322, which kubectl describe prints too, and the orders of date(1). The journal's short has no year.
  `${WEEKDAY}${DAY} ${MONTH} ${YEAR}(?: ${TIME})?${ZONE}`,
  `${WEEKDAY}${MONTH} ${DAY} ${TIME}${ZONE}(?: ${YEAR})?`,
  `${WEEKDAY}${DAY} ${MONTH} ${TIME}${ZONE} ${YEAR}`,
  `(?<word>${Object.keys(DAYS_AHEAD).join('|')})(?:(?: at)? ${TIME})?${ZONE}`,
  `${WEEKDAY}${TIME}${ZONE}`,
].map((form) => new RegExp(`^${form}$`));

type Fields = Readonly<Record<string, string | undefined>>;

/** Returns NaN if the text is malformed. A wall time is the instant at which a clock in UTC has the same reading. */
function absoluteMs(plain: string, { text, nowMs }: { readonly text: string; readonly nowMs: number }): number {
  const fields: Fields | undefined = FORMS.map((form) => form.exec(plain)?.groups).find(Boolean);
  const meaning = fields && parseZone(fields['zone'] ?? '', nowMs);
  if (fields === undefined || meaning === undefined) return Number.NaN;
  if ('fault' in meaning) throw new TimeError(text, meaning.fault);
  const { year, weekday, hour, zone: zoneName = '' } = fields;
  if (year?.length === 2) throw new TimeError(text, 'the order of day and year is ambiguous: write YYYY-MM-DD');
  const { zone, isLocal } = meaning;
  const wallMs = dayMs(fields, new Date(nowMs + zone(nowMs))) + timeOfDayMs(fields);
  if (Number.isNaN(wallMs)) return wallMs;
  const actual = WEEKDAYS[new Date(wallMs).getUTCDay()] ?? '';
  if (!actual.toLowerCase().startsWith(weekday ?? ''))
    throw new TimeError(
      text,
      `the weekday contradicts the date: ${new Date(wallMs).toJSON().slice(0, 10)} is a ${actual}`,
    );
  const [timeMs, laterMs] = instantsOf(wallMs, zone);
  if (hour === undefined) return timeMs ?? wallMs - zone(wallMs - DAY_MS);
  if (timeMs === undefined) throw new TimeError(text, 'that time does not exist, because the clocks were set forward');
  if (laterMs !== undefined) {
    const advice = `write the offset, ${offsetText(wallMs - timeMs)} for the first or ${offsetText(wallMs - laterMs)} for the second`;
    throw new TimeError(
      text,
      `that time is ambiguous, because the clocks were set back and it occurs twice: ${advice}`,
    );
  }
  // People write CET all year and mean their clock.
  if (isLocal === true && localZone(timeMs) !== zone(timeMs)) {
    const offsets = `${offsetText(zone(timeMs))}, but local time is then ${offsetText(localZone(timeMs))}`;
    throw new TimeError(text, `the zone is ambiguous: ${zoneName.toUpperCase()} is ${offsets}; write the offset`);
  }
  return timeMs;
}

/** Returns the wall time at which the day starts, or NaN. `now` is a wall time. */
function dayMs({ year, month, monthName, day, word = 'today' }: Fields, now: Date): number {
  if (day === undefined) return (Math.floor(now.getTime() / DAY_MS) + (DAYS_AHEAD[word] ?? 0)) * DAY_MS;
  const index = monthName === undefined ? Number(month) - 1 : MONTHS.findIndex((name) => name.startsWith(monthName));
  const startIn = (inYear: number): number => {
    const date = new Date(Date.UTC(inYear, index, Number(day)));
    // Date accepts 30 February and moves it to March.
    return date.getUTCMonth() === index && date.getUTCFullYear() === inYear ? date.getTime() : Number.NaN;
  };
  if (year !== undefined) return startIn(Number(year));
  // Tomorrow's date may come from a log in another zone, and must not select a point a year ago.
  const thisYear = now.getUTCFullYear();
  return [thisYear + 1, thisYear, thisYear - 1].map(startIn).find((ms) => ms <= now.getTime() + DAY_MS) ?? Number.NaN;
}

function timeOfDayMs({ hour = '0', minute = '0', second = '0', fraction = '', half }: Fields): number {
  if (Number(hour) > (half === undefined ? 23 : 12) || Number(minute) > 59 || Number(second) > 59) return Number.NaN;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half === 'pm' ? 12 : 0);
  return ((hours * 60 + Number(minute)) * 60 + Number(second)) * 1000 + fractionMs(fraction);
}

function fractionMs(digits: string): number {
  return Number(digits.padEnd(3, '0').slice(0, 3));
}

/** Returns the instants at which a zone's clocks show a wall time, earliest first: none, one or two. */
function instantsOf(wallMs: number, zone: Zone): readonly number[] {
  const offsets = new Set([zone(wallMs - DAY_MS), zone(wallMs + DAY_MS)]);
  return [...offsets].filter((offsetMs) => zone(wallMs - offsetMs) === offsetMs).map((offsetMs) => wallMs - offsetMs);
}
