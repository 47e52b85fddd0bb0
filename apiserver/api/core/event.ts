import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, kind, message, microTime, shape, text, time } from '../../scheme/shapes.ts';
import { eventSource, objectReference } from './references.ts';

export const eventSeries = shape('io.k8s.api.core.v1.EventSeries', 'Summary of an event that occurs repeatedly.', {
  count: int32(1, 'Number of occurrences in the series so far.'),
  lastObservedTime: microTime(2, 'Time of the most recent occurrence.'),
});

export const event = kind(
  'io.k8s.api.core.v1.Event',
  { group: '', version: 'v1', kind: 'Event' },
  'Event reports something that happened to an object. Events are informational and expire after a limited time.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.', {
      required: true,
    }),
    involvedObject: message(2, objectReference, 'Object that the event is about.', { required: true }),
    reason: text(3, 'Short machine-readable reason for the event, in CamelCase.'),
    message: text(4, 'Human-readable description of the event.'),
    source: message(5, eventSource, 'Component that reported the event, and its host.'),
    firstTimestamp: time(6, 'Time at which the event first occurred.'),
    lastTimestamp: time(7, 'Time at which the event last occurred.'),
    count: int32(8, 'Number of times the event has occurred.'),
    type: text(9, 'Type of the event: Normal or Warning.'),
    eventTime: microTime(10, 'Time at which the event was first observed, with microsecond precision.'),
    series: message(11, eventSeries, 'Summary of the repetitions of the event. Unset for a single occurrence.', {
      optional: true,
    }),
    action: text(12, 'Action that was taken, or that failed, on the object.'),
    related: message(13, objectReference, 'Secondary object involved in the event, if any.', { optional: true }),
    reportingComponent: text(14, 'Name of the controller that reported the event, such as `kubernetes.io/kubelet`.', {
      written: true,
      default: '',
    }),
    reportingInstance: text(15, 'Identifier of the controller instance that reported the event.', {
      written: true,
      default: '',
    }),
  },
);
export type Event = Infer<typeof event>;

/** Events are deleted after this many seconds. Source: kube-apiserver --event-ttl. */
export const EVENT_TTL_SECONDS = 3600;
