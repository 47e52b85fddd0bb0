import { copyJson } from '../../scheme/defaults.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, kind, message, microTime, shape, text, time } from '../../scheme/shapes.ts';
import { EVENT_TTL_SECONDS, type Event } from '../core/event.ts';
import { eventColumns } from '../core/event-columns.ts';
import { validateEvent, validateEventUpdate, validateNewEvent } from '../core/event-rules.ts';
import { eventSource, objectReference, referenceSelectors } from '../core/references.ts';
import { defineKind } from '../define-kind.ts';

export const eventSeries = shape('io.k8s.api.events.v1.EventSeries', 'Summary of an event that occurs repeatedly.', {
  count: int32(1, 'Number of occurrences in the series so far.', { required: true }),
  lastObservedTime: microTime(2, 'Time of the most recent occurrence.', { required: true }),
});

export const eventV1 = kind(
  'io.k8s.api.events.v1.Event',
  { group: 'events.k8s.io', version: 'v1', kind: 'Event' },
  'Event reports something that happened to an object. Events are informational and expire after a limited time.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    eventTime: microTime(2, 'Time at which the event was first observed, with microsecond precision.', {
      required: true,
    }),
    series: message(3, eventSeries, 'Summary of the repetitions of the event. Unset for a single occurrence.', {
      optional: true,
    }),
    reportingController: text(4, 'Name of the controller that reported the event, such as `kubernetes.io/kubelet`.'),
    reportingInstance: text(5, 'Identifier of the controller instance that reported the event.'),
    action: text(6, 'Action that was taken, or that failed, on the object.'),
    reason: text(7, 'Short machine-readable reason for the event. Required for new events; at most 128 characters.'),
    regarding: message(8, objectReference, 'Object that the event is about.'),
    related: message(9, objectReference, 'Secondary object involved in the event, if any.', { optional: true }),
    note: text(10, 'Human-readable description of the event. At most 1 KiB.'),
    type: text(11, 'Type of the event: Normal or Warning.'),
    deprecatedSource: message(12, eventSource, 'Deprecated: holds `source` for compatibility with core/v1 Events.'),
    deprecatedFirstTimestamp: time(13, 'Deprecated: holds `firstTimestamp` for compatibility with core/v1 Events.'),
    deprecatedLastTimestamp: time(14, 'Deprecated: holds `lastTimestamp` for compatibility with core/v1 Events.'),
    deprecatedCount: int32(15, 'Deprecated: holds `count` for compatibility with core/v1 Events.'),
  },
);
export type EventV1 = Infer<typeof eventV1>;

/** Fields that events.k8s.io/v1 and core/v1 name differently. Source: Kubernetes apis/events/v1/conversion.go. */
const RENAMED = [
  ['regarding', 'involvedObject'],
  ['note', 'message'],
  ['deprecatedSource', 'source'],
  ['deprecatedFirstTimestamp', 'firstTimestamp'],
  ['deprecatedLastTimestamp', 'lastTimestamp'],
  ['deprecatedCount', 'count'],
  ['reportingController', 'reportingComponent'],
] as const satisfies readonly (readonly [keyof EventV1, keyof Event])[];

/** The events.k8s.io/v1 Event, which is stored as core/v1. */
export const eventsV1 = defineKind(eventV1, {
  plural: 'events',
  shortNames: ['ev'],
  scope: 'Namespaced',
  fieldSelectors: {
    ...referenceSelectors('regarding', ({ regarding }: EventV1) => regarding),
    reason: ({ reason = '' }) => reason,
    reportingController: ({ reportingController = '' }) => reportingController,

    type: ({ type = '' }) => type,
  },
  validate: (object) => [
    ...validateEvent(coreForm(object), 'reportingController'),
    ...validateNewEvent(coreForm(object)),
  ],
  validateUpdate: (next, old) => [
    ...validateEvent(coreForm(next), 'reportingController'),
    ...validateEventUpdate(coreForm(next), coreForm(old)),
  ],
  strategy: {
    dependents: 'None',
    allowCreateOnUpdate: true,

    ttlSeconds: () => EVENT_TTL_SECONDS,
  },
  definition: { storageGroup: '', convert },
  columns: eventColumns.map((column) => ({
    ...column,
    of: (object: EventV1) => column.of(coreForm(object)),
  })),
});

/** Converts a core/v1 event to events.k8s.io/v1 and back, depending on its apiVersion. */
function convert(object: KubeObject): KubeObject {
  const toCore = object.apiVersion !== 'v1';
  for (const [name, coreName] of RENAMED) {
    const [from, to] = toCore ? [name, coreName] : [coreName, name];
    const value = object[from];
    delete object[from];
    if (value !== undefined) object[to] = value;
  }
  // core/v1 writes these fields even when they are empty, and events.k8s.io/v1 does not.
  for (const name of [toCore ? 'reportingComponent' : 'reportingController', 'reportingInstance']) {
    if (toCore) object[name] ??= '';
    else if (object[name] === '') delete object[name];
  }
  object.apiVersion = toCore ? 'v1' : 'events.k8s.io/v1';
  return object;
}

const coreForm = (object: EventV1): Event => (object.apiVersion === 'v1' ? object : convert(copyJson(object))) as Event;
