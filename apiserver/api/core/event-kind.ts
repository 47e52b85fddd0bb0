import { pathSegment } from '../../scheme/names.ts';
import { defineKind } from '../define-kind.ts';
import { EVENT_TTL_SECONDS, type Event, event } from './event.ts';
import { eventColumns } from './event-columns.ts';
import { validateEvent } from './event-rules.ts';
import { referenceSelectors } from './references.ts';

/** The core/v1 Event, which is also the storage form of events. */
export const events = defineKind(event, {
  plural: 'events',
  shortNames: ['ev'],
  scope: 'Namespaced',
  metadataChecks: { onCreate: false, onUpdate: [], onStatus: [], finalizersNeedDomain: false },
  fieldSelectors: {
    ...referenceSelectors('involvedObject', ({ involvedObject }: Event) => involvedObject),
    reason: ({ reason = '' }) => reason,
    reportingComponent: ({ reportingComponent = '' }) => reportingComponent,
    // Earlier versions stored events without a source.
    source: ({ source, reportingComponent = '' }) => source?.component || reportingComponent,
    type: ({ type = '' }) => type,
  },
  definition: {
    textFields: ['reason', 'type', ...['kind', 'namespace', 'name', 'uid'].map((part) => `involvedObject.${part}`)],
  },
  validate: (object) => validateEvent(object, 'reportingComponent'),
  strategy: {
    dependents: 'None',
    allowCreateOnUpdate: true,
    validateName: pathSegment,
    ttlSeconds: () => EVENT_TTL_SECONDS,
  },
  columns: eventColumns,
});
