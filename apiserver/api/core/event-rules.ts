import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { dns1123Subdomain, qualifiedName } from '../../scheme/names.ts';
import { goField } from '../meta/go-form.ts';
import { same } from '../meta/rules.ts';
import { textBytes } from './data-size.ts';
import { type Event, event as eventShape } from './event.ts';

const MAX_TEXT = 128;
const MAX_MESSAGE = 1024;

/** Rules for every event; in the core/v1 form. Source: Kubernetes apis/core/validation/events.go. */
export function validateEvent(
  event: Event,
  controllerField: 'reportingComponent' | 'reportingController',
): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { namespace = '' } = event.metadata;
  const { namespace: about = '' } = event.involvedObject;
  const isNew = event.eventTime !== null;
  const fits =
    about === ''
      ? ['', 'default', ...(isNew ? ['kube-system'] : [])].includes(namespace)
      : isNew || namespace === about;
  if (!fits) errors.push(fieldInvalid('involvedObject.namespace', about, 'does not match event.namespace'));
  if (isNew) errors.push(...validateReporter(event, controllerField));
  for (const text of dns1123Subdomain(namespace)) errors.push(fieldInvalid('namespace', namespace, text));
  return errors;
}

/** Events with an eventTime come from newer recorders, which must name the reporting controller. */
function validateReporter(event: Event, controllerField: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { reportingComponent = '', reportingInstance = '', action = '', reason = '', message = '' } = event;
  if (reportingComponent === '') errors.push(fieldRequired(controllerField, ''));
  for (const text of qualifiedName(reportingComponent))
    errors.push(fieldInvalid(controllerField, reportingComponent, text));
  for (const [field, value] of Object.entries({ reportingInstance, action, reason })) {
    if (value === '') errors.push(fieldRequired(field, ''));
    if (textBytes(value) > MAX_TEXT) errors.push(fieldInvalid(field, '', `can have at most ${MAX_TEXT} characters`));
  }
  if (textBytes(message) > MAX_MESSAGE) {
    errors.push(fieldInvalid('message', '', `can have at most ${MAX_MESSAGE} characters`));
  }
  return errors;
}

/** Additional rules of events.k8s.io/v1 for a new event; in the core/v1 form. */
export function validateNewEvent(event: Event): readonly FieldError[] {
  const errors = [...validateSeries(event)];
  const { eventTime, type = '', firstTimestamp, lastTimestamp, count = 0, source } = event;
  if (eventTime === null) errors.push(fieldRequired('eventTime', ''));
  if (type !== 'Normal' && type !== 'Warning') errors.push(fieldInvalid('type', '', `has invalid value: ${type}`));
  const unused = {
    firstTimestamp: firstTimestamp === null,
    lastTimestamp: lastTimestamp === null,
    count: count === 0,
    source: Object.keys(source).length === 0,
  };
  for (const [field, isUnset] of Object.entries(unused))
    if (!isUnset) errors.push(fieldInvalid(field, '', 'needs to be unset'));
  return errors;
}

const IMMUTABLE = [
  'involvedObject',
  'reason',
  'message',
  'source',
  'firstTimestamp',
  'lastTimestamp',
  'count',
  // kube-apiserver checks the reason twice.
  'reason',
  'type',
  'eventTime',
  'action',
  'related',
  'reportingComponent',
  'reportingInstance',
] as const satisfies readonly (keyof Event)[];

/** Validation of events.k8s.io/v1 for an update: only the series of an event may change. */
export function validateEventUpdate(next: Event, old: Event): readonly FieldError[] {
  const errors: FieldError[] = same(next.series, old.series) ? [] : [...validateSeries(next)];
  for (const field of IMMUTABLE) {
    if (same(next[field], old[field])) continue;
    const name = field === 'reportingComponent' ? 'reportingController' : field;
    errors.push(fieldInvalid(name, goField(next, eventShape, field), 'field is immutable'));
  }
  return errors;
}

function validateSeries({ series }: Event): readonly FieldError[] {
  if (series === undefined) return [];
  const errors: FieldError[] = [];
  if ((series.count ?? 0) < 2) errors.push(fieldInvalid('series.count', '', 'should be at least 2'));
  if (series.lastObservedTime === null) errors.push(fieldRequired('series.lastObservedTime', ''));
  return errors;
}
