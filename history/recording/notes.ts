/** Describes to a reader what a recording lacks. */

import { counted } from '../../base/counted.ts';
import { iso } from '../coverage.ts';
import { ALL, type Period, type Recording } from './format.ts';
import { RECORDING_LIMITS } from './limits.ts';
import { describeOmissions, wholeGroup } from './omissions.ts';

/** The part of a recording that a reader has asked for. */
export interface Scope {
  /** Default: the beginning. */
  readonly sinceMs?: number | undefined;
  /** Such as `deployments.apps`. Default: all. */
  readonly resource?: string | undefined;
}

/** Returns one clause for the omissions, and one for each of the newest unseen periods in the scope. */
export function describeLacks({ omissions, unseen }: Recording, { sinceMs = 0, resource }: Scope): readonly string[] {
  const periods = unseen.filter(
    (period) => (period.toMs ?? sinceMs) >= sinceMs && (resource === undefined || includes(period, resource)),
  );
  const older = periods.slice(0, -RECORDING_LIMITS.notedPeriods);
  const omitted = describeOmissions(omissions);
  return [
    ...(omitted === '' ? [] : [`the recording leaves out ${omitted}`]),
    ...periods.slice(older.length).map((period) => describePeriod(period, resource)),
    ...(older.length === 0
      ? []
      : [`changes were also missed or recorded late in ${counted(older.length, 'other period')}`]),
  ];
}

/** Reports whether a period concerns a resource. */
export function includes({ resources }: Period, resource: string): boolean {
  const group = resource.split('.').slice(1).join('.');
  return [ALL, resource, wholeGroup(group)].some((name) => resources.includes(name));
}

function describePeriod({ resources, fromMs, toMs, reason }: Period, resource: string | undefined): string {
  const what = resource ?? namesOf(resources);
  return toMs === undefined
    ? `changes of ${what} are missing since ${iso(fromMs)}: ${reason}`
    : `changes of ${what} from ${iso(fromMs)} to ${iso(toMs)} are missing or appear at a later time: ${reason}`;
}

function namesOf(resources: readonly string[]): string {
  if (resources.includes(ALL)) return 'any resource';
  const named = resources.slice(0, RECORDING_LIMITS.notedResources);
  const others = resources.length - named.length;
  return new Intl.ListFormat('en').format(others === 0 ? named : [...named, counted(others, 'other resource')]);
}
