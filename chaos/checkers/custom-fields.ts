import { type ObjectChange, pathOf, type StoredObject } from './object-log.ts';
import type { Violations } from './operation.ts';

/** What one version of a CRD prescribes. Fields and defaults are only added, and the minimum only rises. */
export interface CrdRules {
  /** The revision that stored this version of the CRD. */
  readonly revision: number;
  /** The apiVersion in which objects are stored. */
  readonly storedAs: string;
  readonly hasStatusSubresource: boolean;
  /** The fields of the spec that have a default. */
  readonly defaulted: readonly string[];
  /** The minimum of `spec.level`. */
  readonly minLevel: number;
}

/** A request that sets one field, which the CRD had when the request began, to a value that no other request uses. */
export interface FieldWrite {
  readonly name: string;
  readonly part: 'spec' | 'status';
  readonly field: string;
  readonly value: string | number;
  readonly isToSubresource: boolean;
  /** The store's revisions when the request began and ended. */
  readonly began: number;
  readonly ended: number;
  /** The resourceVersion in the response. Undefined if the request was not acknowledged. */
  readonly acknowledged: number | undefined;
}

/** Checks that no write of an object removes a field. The clients only add and change fields. */
export function checkFieldsKept(changes: readonly ObjectChange[]): Violations {
  return changes.flatMap((change) => {
    const { revision, object, old } = change;
    if (object === undefined) return [];
    const kept = fieldsOf(object);
    const erased = fieldsOf(old).filter((field) => !kept.includes(field));
    return erased.length === 0
      ? []
      : [`revision ${revision}: a write erases ${erased.join(', ')} of ${pathOf(change)}`];
  });
}

/** Checks that each write follows a version of the CRD that was current at some time during its request. */
export function checkFieldWrites(
  changes: readonly ObjectChange[],
  { writes, rules }: { readonly writes: readonly FieldWrite[]; readonly rules: readonly CrdRules[] },
): Violations {
  return writes.flatMap((write) => {
    const { name, part, field, value, began, ended, acknowledged } = write;
    const stored = changes.find((change) => change.name === name && change.object?.[part]?.[field] === value);
    const first = rules.findLastIndex(({ revision }) => revision <= began);
    const current = rules.slice(first).filter(({ revision }) => revision <= (stored?.revision ?? ended));
    const what = `${part}.${field}=${value} of ${name}, sent after revision ${began},`;
    if (stored !== undefined)
      return findStaleRules(write, stored, current).map((text) => `revision ${stored.revision}: ${what} ${text}`);
    // With the subresource, a write of the main resource ignores the status.
    const mayBeIgnored = part === 'status' && !write.isToSubresource && current.some((one) => one.hasStatusSubresource);
    return acknowledged === undefined || mayBeIgnored
      ? []
      : [`revision ${acknowledged}: ${what} is acknowledged but not stored`];
  });
}

function findStaleRules(write: FieldWrite, { object, old }: ObjectChange, current: readonly CrdRules[]): Violations {
  const found: string[] = [];
  const none = (allows: (rules: CrdRules) => boolean): boolean => !current.some(allows);
  if (write.field === 'level' && none(({ minLevel }) => Number(write.value) >= minLevel))
    found.push('is stored although it is below the minimum');
  if (write.part === 'status' && none(({ hasStatusSubresource }) => hasStatusSubresource === write.isToSubresource))
    found.push('is stored through an endpoint that does not write the status');
  if (none(({ storedAs }) => storedAs === object?.apiVersion)) found.push('is stored in a former storage version');
  if (
    old === undefined &&
    write.part === 'spec' &&
    none(({ defaulted }) => defaulted.every((field) => object?.spec?.[field] !== undefined))
  )
    found.push('is stored without a default');
  return found;
}

const fieldsOf = (object: StoredObject | undefined): readonly string[] =>
  (['spec', 'status'] as const).flatMap((part) => Object.keys(object?.[part] ?? {}).map((field) => `${part}.${field}`));
