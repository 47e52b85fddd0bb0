import { ageOf } from '../../printers/duration.ts';
import { type ColumnOf, column, nameColumn } from '../columns.ts';
import type { Event } from './event.ts';

/** The columns of events, in the core/v1 form. Source: Kubernetes printers printEvent. */
export const eventColumns: readonly ColumnOf<Event>[] = [
  column('Last Seen', 'How long ago it was last seen.', lastSeen),
  column('Type', 'Normal or Warning.', ({ type = '' }) => type),
  column('Reason', 'Why, in one word.', ({ reason = '' }) => reason),
  column('Object', 'What the event is about.', ({ involvedObject: { kind = '', name = '' } }) =>
    name === '' ? kind.toLowerCase() : `${kind.toLowerCase()}/${name}`,
  ),
  column('Subobject', 'The part of the object that is meant.', ({ involvedObject }) => involvedObject.fieldPath ?? '', {
    priority: 1,
  }),
  column('Source', 'The component that reports, and its host.', source, { priority: 1 }),
  column('Message', 'What happened.', ({ message = '' }) => message.trim()),
  column('First Seen', 'How long ago it was first seen.', firstSeen, { priority: 1 }),
  column(
    'Count',
    'How often it was seen.',
    ({ series, count }) => (series === undefined ? count || 1 : (series.count ?? 0)),
    {
      priority: 1,
    },
  ),
  { ...nameColumn, priority: 1 },
];

function firstSeen({ firstTimestamp, eventTime }: Event, nowMs: number): string {
  return ageOf(firstTimestamp ?? eventTime, nowMs);
}

function lastSeen(event: Event, nowMs: number): string {
  const last = event.series?.lastObservedTime ?? event.lastTimestamp;
  return last ? ageOf(last, nowMs) : firstSeen(event, nowMs);
}

// Former versions stored events without a source.
function source({ source, reportingComponent = '', reportingInstance = '' }: Event): string {
  const component = source?.component || reportingComponent;
  const instance = source?.host || reportingInstance;
  return instance === '' ? component : `${component}, ${instance}`;
}
