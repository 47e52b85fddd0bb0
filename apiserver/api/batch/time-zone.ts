import { type FieldError, fieldInvalid } from '../../errors.ts';
import { TIME_ZONES } from './time-zone-names.ts';

/** Returns the error of Go's time.LoadLocation for a time zone, or undefined if it is valid. */
export function timeZoneProblem(name: string): string | undefined {
  if (name === '' || name === 'UTC' || name === 'Local' || TIME_ZONES.has(name)) return undefined;
  if (name.includes('..') || /^[/\\]/.test(name) || name.includes('\\')) return 'time: invalid location name';
  return isNewZone(name) ? undefined : `unknown time zone ${name}`;
}

/** Node.js may support time zones that the list lacks. */
const isNewZone = (name: string): boolean => Intl.supportedValuesOf('timeZone').includes(name);

const PART = /^[A-Za-z._0-9+][-A-Za-z._0-9+]{0,13}$/;

/** Validates the time zone of a CronJob. Source: Kubernetes apis/batch/validation validateTimeZone. */
export function validateTimeZone(zone: string | undefined, field: string): readonly FieldError[] {
  if (zone === undefined) return [];
  if (zone === '') return [fieldInvalid(field, zone, 'timeZone must be nil or non-empty string')];
  if (zone.split('/').some((part) => part === '.' || part === '..' || !PART.test(part)))
    return [fieldInvalid(field, zone, `unknown time zone ${zone}`)];
  const errors: FieldError[] = [];
  if (zone.toLowerCase() === 'local') {
    const why = 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones';
    errors.push(fieldInvalid(field, zone, why));
  }
  const problem = timeZoneProblem(zone);
  return problem === undefined ? errors : [...errors, fieldInvalid(field, zone, problem)];
}
