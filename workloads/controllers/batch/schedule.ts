import { parseSchedule, WEEKDAY_NAMES } from '../../../apiserver/api/batch/cron-schedule.ts';

/** The times at which a CronJob runs. Source: robfig/cron. */
export interface Schedule {
  /** Returns the first time after `afterMs`, or undefined if there is none in the next years (the 30th of February). */
  next(afterMs: number): number | undefined;
  /** Set for an interval, whose times depend on the first one. */
  readonly everyMs?: number;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const YEARS_MS = 5 * 366 * 24 * HOUR_MS;

/** `text` has passed validation. `zone` is the CronJob's time zone; a prefix in `text` overrides it. */
export function scheduleOf(text: string, zone = 'UTC'): Schedule {
  const schedule = parseSchedule(text);
  if ('everyMs' in schedule)
    return { ...schedule, next: (afterMs) => Math.floor(afterMs / 1000) * 1000 + schedule.everyMs };
  const { minutes, hours, days, months, weekdays } = schedule;
  const local = localTime(schedule.zone ?? zone);
  const fitsDay = ({ day, weekday }: LocalTime): boolean => {
    const byDay = days.values.has(day);
    const byWeekday = weekdays.values.has(weekday);
    // When both fields are restricted, either one is enough.
    return days.isWildcard || weekdays.isWildcard ? byDay && byWeekday : byDay || byWeekday;
  };
  return {
    next: (afterMs) => {
      let atMs = Math.floor(afterMs / MINUTE_MS) * MINUTE_MS + MINUTE_MS;
      for (const lastMs = atMs + YEARS_MS; atMs < lastMs; ) {
        const now = local(atMs);
        // Offsets of time zones are not always whole hours: steps end at the local hour. Longer ones end well before
        // the next month or day, because the offset may change on the way.
        const restOfHourMs = (60 - now.minute) * MINUTE_MS;
        const fitsMonth = months.values.has(now.month);
        if (!fitsMonth && now.day < 26) atMs += (26 - now.day) * 24 * HOUR_MS;
        else if (!fitsMonth || !fitsDay(now)) atMs += Math.max(0, 21 - now.hour) * HOUR_MS + restOfHourMs;
        else if (!hours.values.has(now.hour)) atMs += restOfHourMs;
        else if (!minutes.values.has(now.minute)) atMs += MINUTE_MS;
        else return atMs;
      }
      return undefined;
    },
  };
}

/** Returns the last time of a schedule until `untilMs`, given an earlier one. It bisects, so any number may lie between. */
export function latestTime(times: Schedule, knownMs: number, untilMs: number): number {
  if (times.everyMs !== undefined) return untilMs - ((untilMs - knownMs) % times.everyMs);
  let latestMs = knownMs;
  let endMs = untilMs;
  while (latestMs < endMs) {
    const middleMs = Math.floor((latestMs + endMs) / 2);
    const nextMs = times.next(middleMs);
    if (nextMs !== undefined && nextMs <= untilMs) latestMs = nextMs;
    else endMs = middleMs;
  }
  return latestMs;
}

/** Formats a time in RFC 3339 with the offset that a time zone has at that time. */
export function timestampIn(zone: string | undefined, atMs: number): string {
  const timeZone = !zone || zone === 'Local' ? 'UTC' : zone;
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  const [offset = '', sign, hours = 0, minutes = 0] = /([+-])(\d\d):(\d\d)$/.exec(format.format(atMs)) ?? [];
  const shiftMs = (sign === '-' ? -1 : 1) * (Number(hours) * HOUR_MS + Number(minutes) * MINUTE_MS);
  return `${new Date(atMs + shiftMs).toISOString().slice(0, 19)}${shiftMs === 0 ? 'Z' : offset}`;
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
    const weekday = WEEKDAY_NAMES.indexOf((parts.get('weekday') ?? '').toLowerCase());
    return { month: number('month'), day: number('day'), weekday, hour: number('hour'), minute: number('minute') };
  };
}
