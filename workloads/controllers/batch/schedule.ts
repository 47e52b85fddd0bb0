/**
 * When a CronJob runs. The API has checked the text: `minute hour day month weekday`, a name such as `@daily`, or `@every 1h30m`, perhaps after `TZ=zone`.
 * Source: robfig/cron.
 */
export interface Schedule {
  /** The first time after `afterMs`; undefined: there is none in the next years (the 30th of February). */
  next(afterMs: number): number | undefined;
}

const NAMED: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
};
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const YEARS_MS = 5 * 366 * 24 * HOUR_MS;

/** `zone`: the one of the CronJob, which is UTC without one. */
export function scheduleOf(text: string, zone = 'UTC'): Schedule {
  const [, own, rest = text] = /^(?:CRON_)?TZ=(\S+)\s+(.*)$/.exec(text) ?? [];
  if (rest.startsWith('@every ')) return every(durationMs(rest.slice('@every '.length)));
  const [minutes = '', hours = '', days = '', months = '', weekdays = ''] = (NAMED[rest.trim()] ?? rest)
    .trim()
    .split(/\s+/);
  const wanted = {
    minutes: valuesOf(minutes, 0, 59),
    hours: valuesOf(hours, 0, 23),
    days: valuesOf(days, 1, 31),
    months: valuesOf(months, 1, 12, MONTHS),
    weekdays: valuesOf(weekdays, 0, 6, DAYS),
  };
  const isAny = (field: string): boolean => /^[*?]/.test(field);
  const local = localTime(own ?? zone);
  const fitsDay = ({ day, weekday }: LocalTime): boolean => {
    const [byDay, byWeekday] = [wanted.days.has(day), wanted.weekdays.has(weekday)];
    // With both given, either one is enough.
    return isAny(days) || isAny(weekdays) ? byDay && byWeekday : byDay || byWeekday;
  };
  return {
    next: (afterMs) => {
      let atMs = Math.floor(afterMs / MINUTE_MS) * MINUTE_MS + MINUTE_MS;
      for (const lastMs = atMs + YEARS_MS; atMs < lastMs; ) {
        const now = local(atMs);
        // Offsets of time zones are not always whole hours: steps end at the local hour.
        if (!wanted.months.has(now.month) || !fitsDay(now) || !wanted.hours.has(now.hour))
          atMs += (60 - now.minute) * MINUTE_MS;
        else if (!wanted.minutes.has(now.minute)) atMs += MINUTE_MS;
        else return atMs;
      }
      return undefined;
    },
  };
}

const every = (periodMs: number): Schedule => ({
  next: (afterMs) => Math.floor(afterMs / 1000) * 1000 + Math.max(1000, Math.floor(periodMs / 1000) * 1000),
});

const UNITS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: MINUTE_MS,
  h: HOUR_MS,
};
const durationMs = (text: string): number =>
  [...text.matchAll(/([\d.]+)(ns|us|µs|ms|s|m|h)/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (UNITS[unit] ?? 0),
    0,
  );

function valuesOf(text: string, least: number, most: number, names: readonly string[] = []): ReadonlySet<number> {
  const values = new Set<number>();
  const numberOf = (one: string): number => {
    const index = names.indexOf(one.toLowerCase());
    return index < 0 ? Number(one) : least + index;
  };
  for (const part of text.split(',')) {
    const [limits = '', step] = part.split('/');
    const [low = '', high] = limits.split('-');
    const isAll = low === '*' || low === '?';
    const first = isAll ? least : numberOf(low);
    const last = high !== undefined ? numberOf(high) : isAll || step !== undefined ? most : first;
    for (let value = first; value <= last; value += Math.max(1, Number(step ?? 1))) values.add(value);
  }
  return values;
}

interface LocalTime {
  readonly month: number;
  readonly day: number;
  readonly weekday: number;
  readonly hour: number;
  readonly minute: number;
}

function localTime(timeZone: string): (atMs: number) => LocalTime {
  if (timeZone === 'UTC' || timeZone === 'Local')
    return (atMs) => {
      const time = new Date(atMs);
      return {
        month: time.getUTCMonth() + 1,
        day: time.getUTCDate(),
        weekday: time.getUTCDay(),
        hour: time.getUTCHours(),
        minute: time.getUTCMinutes(),
      };
    };
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone,
    hourCycle: 'h23',
    month: 'numeric',
    day: 'numeric',
    weekday: 'short',
    hour: 'numeric',
    minute: 'numeric',
  });
  return (atMs) => {
    const parts = new Map(format.formatToParts(atMs).map(({ type, value }) => [type, value]));
    const number = (type: 'month' | 'day' | 'hour' | 'minute'): number => Number(parts.get(type));
    const weekday = DAYS.indexOf((parts.get('weekday') ?? '').toLowerCase());
    return { month: number('month'), day: number('day'), weekday, hour: number('hour'), minute: number('minute') };
  };
}
