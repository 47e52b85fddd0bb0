import { type Age, ageOf } from '../../printers/duration.ts';
import { type ColumnOf, column, nameColumn } from '../columns.ts';
import type { Event } from './event.ts';

/** The columns of events, in the core/v1 form. Source: Kubernetes printers printEvent. */
export const eventColumns: readonly ColumnOf<Event>[] = [
  column('Last Seen', 'Time since the event last occurred.', lastSeen),
  column('Type', 'Type of the event: Normal or Warning.', ({ type = '' }) => type),
  column('Reason', 'Short machine-readable reason for the event, in CamelCase.', ({ reason = '' }) => reason),
  column('Object', 'Object that the event is about.', ({ involvedObject: { kind = '', name = '' } }) =>
    name === '' ? kind.toLowerCase() : `${kind.toLowerCase()}/${name}`,
  ),
  column(
    'Subobject',
    'Part of the object that the event is about, such as a container.',
    ({ involvedObject }) => involvedObject.fieldPath ?? '',
    { priority: 1 },
  ),
  column('Source', 'Component that reported the event, and its host.', source, { priority: 1 }),
  column('Message', 'Human-readable description of the event.', ({ message = '' }) => message.trim()),
  column('First Seen', 'Time since the event first occurred.', firstSeen, { priority: 1 }),
  column(
    'Count',
    'Number of times the event has occurred.',
    ({ series, count }) => (series === undefined ? count || 1 : (series.count ?? 0)),
    { priority: 1 },
  ),
  { ...nameColumn, priority: 1 },
];

function firstSeen({ firstTimestamp, eventTime }: Event): Age | string {
  return ageOf(firstTimestamp ?? eventTime);
}

function lastSeen(event: Event): Age | string {
  const last = event.series?.lastObservedTime ?? event.lastTimestamp;
  return last ? ageOf(last) : firstSeen(event);
}

// Earlier versions stored events without a source.
function source({ source, reportingComponent = '', reportingInstance = '' }: Event): string {
  const component = source?.component || reportingComponent;
  const instance = source?.host || reportingInstance;
  return instance === '' ? component : `${component}, ${instance}`;
}
