import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { StatusSummary } from '../page/contract.ts';

/** Returns the scalar fields and the conditions of an object's status, which may have any shape. */
export function statusSummary(object: StoredObject): StatusSummary {
  const status = recordOf(object['status']);
  const conditions: readonly unknown[] = Array.isArray(status['conditions']) ? status['conditions'] : [];
  return {
    fields: Object.entries(status)
      .filter(([name, value]) => typeof value !== 'object' && name !== 'observedGeneration')
      .slice(0, CONSOLE_LIMITS.maxStatusItems)
      .map(([name, value]) => ({ name, value: textOf(value).slice(0, CONSOLE_LIMITS.maxValueLength) })),
    conditions: conditions
      .slice(0, CONSOLE_LIMITS.maxStatusItems)
      .map(recordOf)
      .map(({ type, status: value, reason, message }) => ({
        type: textOf(type),
        status: textOf(value),
        detail: [textOf(reason), textOf(message)].filter((text) => text !== '').join(': '),
      })),
  };
}

const recordOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : {};

const textOf = (value: unknown): string => (value === undefined || typeof value === 'object' ? '' : String(value));
