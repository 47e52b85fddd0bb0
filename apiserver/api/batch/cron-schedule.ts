import { parseGoDuration } from '../../../base/go-duration.ts';
import { timeZoneProblem } from './time-zone.ts';

/** The values that one field of a schedule selects. */
export interface CronField {
  readonly values: ReadonlySet<number>;
  /** The field has `*` or `?` without a step above 1. This decides how day of month and day of week combine. */
  readonly isWildcard: boolean;
}

export type CronSchedule =
  | { readonly everyMs: number }
  | (Readonly<Record<'minutes' | 'hours' | 'days' | 'months' | 'weekdays', CronField>> & {
      /** The time zone from a `TZ=` or `CRON_TZ=` prefix. */
      readonly zone: string | undefined;
    });

interface Field {
  readonly least: number;
  readonly most: number;
  /** Names of the values, starting at `least`. */
  readonly names: readonly string[];
}

export const WEEKDAY_NAMES: readonly string[] = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const MONTH_NAMES = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const DESCRIPTORS: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);
const EVERY = '@every ';

/** An invalid schedule. The message is the one that kube-apiserver returns. */
class ScheduleError extends Error {
  override readonly name = 'ScheduleError';
}

/** Returns the error of an invalid schedule; undefined for a valid one. */
export function scheduleProblem(text: string): string | undefined {
  try {
    parseSchedule(text);
    return undefined;
  } catch (error) {
    if (error instanceof ScheduleError) return error.message;
    throw error;
  }
}

/**
 * Parses the schedule of a CronJob, for validation and for the controller alike. Errors: ScheduleError. Source:
 * robfig/cron ParseStandard.
 */
export function parseSchedule(text: string): CronSchedule {
  const { zone, rest } = splitZone(text);
  if (rest.startsWith(EVERY)) {
    const period = parseGoDuration(rest.slice(EVERY.length));
    if ('problem' in period) throw new ScheduleError(`failed to parse duration ${rest}: ${period.problem}`);
    return { everyMs: Math.max(1, Number(period.nanos / 1_000_000_000n)) * 1000 };
  }
  const fields = rest.startsWith('@') ? DESCRIPTORS.get(rest) : rest;
  if (fields === undefined) throw new ScheduleError(`unrecognized descriptor: ${rest}`);
  const parts = fields.split(/\s+/).filter((part) => part !== '');
  if (parts.length !== 5)
    throw new ScheduleError(`expected exactly 5 fields, found ${parts.length}: [${parts.join(' ')}]`);
  const [minutes = '', hours = '', days = '', months = '', weekdays = ''] = parts;
  return {
    zone,
    minutes: parseField(minutes, { least: 0, most: 59, names: [] }),
    hours: parseField(hours, { least: 0, most: 23, names: [] }),
    days: parseField(days, { least: 1, most: 31, names: [] }),
    months: parseField(months, { least: 1, most: 12, names: MONTH_NAMES }),
    weekdays: parseField(weekdays, { least: 0, most: 6, names: WEEKDAY_NAMES }),
  };
}

function splitZone(text: string): { readonly zone: string | undefined; readonly rest: string } {
  if (!/^(CRON_)?TZ=/.test(text)) return { zone: undefined, rest: text };
  const end = text.indexOf(' ');
  // The parser of kube-apiserver panics here, and its response shows the runtime's error.
  if (end < 0) throw new ScheduleError('invalid schedule format: runtime error: slice bounds out of range [:-1]');
  const zone = text.slice(text.indexOf('=') + 1, end);
  const problem = timeZoneProblem(zone);
  if (problem !== undefined) throw new ScheduleError(`provided bad location ${zone}: ${problem}`);
  return { zone: zone === '' ? 'UTC' : zone, rest: text.slice(end).trim() };
}

function parseField(text: string, field: Field): CronField {
  const values = new Set<number>();
  let isWildcard = false;
  for (const range of new Set(text.split(',').filter((part) => part !== ''))) {
    const { first, last, step, isAll } = parseRange(range, field);
    for (let value = first; value <= last; value += step) values.add(value);
    isWildcard ||= isAll && step === 1;
  }
  return { values, isWildcard };
}

/** Parses `*`, `5` or `1-5`, each with an optional step such as `/2`. */
function parseRange(range: string, field: Field): { first: number; last: number; step: number; isAll: boolean } {
  const invalid = (reason: string): Error => new ScheduleError(`${reason}: ${range}`);
  const [limits = '', stepText, ...moreSlashes] = range.split('/');
  const [low = '', high, ...moreHyphens] = limits.split('-');
  const isAll = low === '*' || low === '?';
  let first = field.least;
  let last = field.most;
  if (!isAll) {
    first = namedOrNumber(low, field);
    if (moreHyphens.length > 0) throw invalid('too many hyphens');
    // `5/10` runs from 5 to the end.
    if (high !== undefined) last = namedOrNumber(high, field);
    else if (stepText === undefined) last = first;
  }
  if (moreSlashes.length > 0) throw invalid('too many slashes');
  const step = stepText === undefined ? 1 : wholeNumber(stepText);
  if (first < field.least) throw invalid(`beginning of range (${first}) below minimum (${field.least})`);
  if (last > field.most) throw invalid(`end of range (${last}) above maximum (${field.most})`);
  if (first > last) throw invalid(`beginning of range (${first}) beyond end of range (${last})`);
  if (step === 0) throw invalid('step of range should be a positive number');
  return { first, last, step, isAll };
}

function namedOrNumber(text: string, { least, names }: Field): number {
  const index = names.indexOf(text.toLowerCase());
  return index < 0 ? wholeNumber(text) : least + index;
}

function wholeNumber(text: string): number {
  const failed = (why: string): Error =>
    new ScheduleError(`failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: ${why}`);
  if (!/^[-+]?\d+$/.test(text)) throw failed('invalid syntax');
  const number = Number(text);
  // A bigint of a million digits is slow to read.
  if (Math.abs(number) > 2 ** 63 || BigInt.asIntN(64, BigInt(text)) !== BigInt(text))
    throw failed('value out of range');
  if (number < 0) throw new ScheduleError(`negative number (${number}) not allowed: ${text}`);
  return number;
}
