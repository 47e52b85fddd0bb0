import { ageOf } from '../printers/duration.ts';
import type { Cell, Column } from '../registry/column.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';

/** A column of `kubectl get`, on the kind's own type. */
export type ColumnOf<T> = Omit<Column, 'of'> & { readonly of: (object: T) => Cell };

/** A column of text, or of the type `options.type`. `priority` 1: only with `-o wide`. */
export function column<T>(
  name: string,
  description: string,
  of: (object: T) => Cell,
  options: { readonly type?: Column['type']; readonly format?: string; readonly priority?: number } = {},
): ColumnOf<T> {
  const { type = 'string', format, priority = 0 } = options;
  return { name, type, ...(format === undefined ? {} : { format }), description, priority, of };
}

/** An object of any kind, custom resources included. */
interface AnyObject {
  readonly metadata?: ObjectMeta;
}

export const nameColumn: ColumnOf<AnyObject> = column(
  'Name',
  'Name of the object, unique within its namespace, or within the cluster if it has none.',
  ({ metadata }) => metadata?.name ?? '',
  { format: 'name' },
);

/** The timestamp itself, for kinds without columns of their own. */
export const createdAtColumn: ColumnOf<AnyObject> = {
  ...column(
    'Created At',
    'Time at which the object was created.',
    ({ metadata }: AnyObject) => metadata?.creationTimestamp ?? null,
    { type: 'date' },
  ),
  isMoment: true,
};

export const ageColumn: ColumnOf<AnyObject> = column(
  'Age',
  'Time elapsed since the object was created.',
  ({ metadata }) => ageOf(metadata?.creationTimestamp),
);
