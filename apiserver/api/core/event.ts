import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, kind, message, microTime, shape, text, time } from '../../scheme/shapes.ts';
import { eventSource, objectReference } from './references.ts';

export const eventSeries = shape('io.k8s.api.core.v1.EventSeries', 'A series of like events.', {
  count: int32(1, 'How many so far.'),
  lastObservedTime: microTime(2, 'When the last one was.'),
});

export const event = kind(
  'io.k8s.api.core.v1.Event',
  { group: '', version: 'v1', kind: 'Event' },
  'Reports an observation about an object. Informative, kept for a limited time.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.', { required: true }),
    involvedObject: message(2, objectReference, 'What the event is about.', { required: true }),
    reason: text(3, 'Why, in one CamelCase word.'),
    message: text(4, 'What happened, for people.'),
    source: message(5, eventSource, 'The component that reports.'),
    firstTimestamp: time(6, 'When it was first seen.'),
    lastTimestamp: time(7, 'When it was last seen.'),
    count: int32(8, 'How often it was seen.'),
    type: text(9, 'Normal or Warning; more may come.'),
    eventTime: microTime(10, 'When it was first seen, in microseconds.'),
    series: message(11, eventSeries, 'The series this event stands for.', { optional: true }),
    action: text(12, 'What was done or failed.'),
    related: message(13, objectReference, 'A second object the event has to do with.', { optional: true }),
    reportingComponent: text(14, 'Name of the controller that reports.', { written: true, default: '' }),
    reportingInstance: text(15, 'ID of the controller instance.', { written: true, default: '' }),
  },
);
export type Event = Infer<typeof event>;

/** Events are deleted after this many seconds. Source: kube-apiserver --event-ttl. */
export const EVENT_TTL_SECONDS = 3600;
