import { ApiError, firstThatFit, type StatusCause } from '../errors.ts';
import { countPaths, difference, type FieldSet, isEmpty, pathsOf, pathText } from './field-set.ts';
import type { Manager } from './managers.ts';
import type { Conflict } from './ownership.ts';

/** Conflicts without the fields that may be taken. */
export const withoutAllowed = (conflicts: readonly Conflict[], allowed: FieldSet): readonly Conflict[] =>
  conflicts
    .map(({ manager, fields }) => ({ manager, fields: difference(fields, allowed) }))
    .filter(({ fields }) => !isEmpty(fields));

/** Returns a 409 with one cause per field. Source: managedfields NewConflictError. */
export function conflictError(conflicts: readonly Conflict[]): ApiError {
  const found = firstThatFit(conflictingFields(conflicts), ({ name, field }) => name.length + field.length);
  const causes: StatusCause[] = found.map(({ name, field }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${name}`,
    field,
  }));
  const count = conflicts.reduce((sum, { fields }) => sum + countPaths(fields), 0);
  const lines = found.flatMap(({ name, field, isFirst }) => [
    ...(isFirst ? [`conflicts with ${name}:`] : []),
    `- ${field}`,
  ]);
  if (found.length < count) lines.push(`and ${count - found.length} more`);
  const text =
    count === 1 ? `1 conflict: ${causes[0]?.message}: ${causes[0]?.field}` : `${count} conflicts: ${lines.join('\n')}`;
  return new ApiError(409, 'Conflict', `Apply failed with ${text}`, { causes });
}

function* conflictingFields(
  conflicts: readonly Conflict[],
): Generator<{ readonly name: string; readonly field: string; readonly isFirst: boolean }> {
  const named = conflicts.map(({ manager, fields }) => ({ name: managerText(manager), fields }));
  for (const { name, fields } of named.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    let isFirst = true;
    for (const path of pathsOf(fields)) {
      yield { name, field: pathText(path), isFirst };
      isFirst = false;
    }
  }
}

function managerText({ manager, subresource, operation, apiVersion }: Manager): string {
  const through = subresource === '' ? '' : ` with subresource ${JSON.stringify(subresource)}`;
  return `${JSON.stringify(manager)}${through}${operation === 'Update' ? ` using ${apiVersion}` : ''}`;
}
