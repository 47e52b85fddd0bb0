import { copyJson } from '../../scheme/defaults.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, kind, message, microTime, shape, text, time } from '../../scheme/shapes.ts';
import { EVENT_TTL_SECONDS, type Event } from '../core/event.ts';
import { eventColumns } from '../core/event-columns.ts';
import { validateEvent, validateEventUpdate, validateNewEvent } from '../core/event-rules.ts';
import { eventSource, objectReference, referenceSelectors } from '../core/references.ts';
import { defineKind } from '../define-kind.ts';

export const eventSeries = shape('io.k8s.api.events.v1.EventSeries', 'A series of like events.', {
  count: int32(1, 'How many so far.', { required: true }),
  lastObservedTime: microTime(2, 'When the last one was.', { required: true }),
});

export const eventV1 = kind(
  'io.k8s.api.events.v1.Event',
  { group: 'events.k8s.io', version: 'v1', kind: 'Event' },
  'Reports an observation about an object. Informative, kept for a limited time.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    eventTime: microTime(2, 'When it was first seen.', { required: true }),
    series: message(3, eventSeries, 'The series this event stands for.', { optional: true }),
    reportingController: text(4, 'Name of the controller that reports.'),
    reportingInstance: text(5, 'ID of the controller instance.'),
    action: text(6, 'What was done or failed.'),
    reason: text(7, 'Why; at most 128 characters.'),
    regarding: message(8, objectReference, 'What the event is about.'),
    related: message(9, objectReference, 'A second object the event has to do with.', { optional: true }),
    note: text(10, 'What happened, for people; at most 1 KiB.'),
    type: text(11, 'Normal or Warning; more may come.'),
    deprecatedSource: message(12, eventSource, 'source of a core/v1 event.'),
    deprecatedFirstTimestamp: time(13, 'firstTimestamp of a core/v1 event.'),
    deprecatedLastTimestamp: time(14, 'lastTimestamp of a core/v1 event.'),
    deprecatedCount: int32(15, 'count of a core/v1 event.'),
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

/** Event as events.k8s.io/v1 knows it; stored as core/v1. */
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
    of: (object: EventV1, nowMs: number) => column.of(coreForm(object), nowMs),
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
