import type { Age } from '../printers/duration.ts';
import type { Json, KubeObject } from '../scheme/json.ts';

/** The value of a column for one object. An age is computed when the row is sent. */
export type Cell = Json | Age;

/** A column of `kubectl get`. Source: meta/v1 TableColumnDefinition. */
export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly format?: string;
  readonly description: string;
  /** Columns with priority 0 are always shown, others only with -o wide. */
  readonly priority: number;
  /** Its cells are sent without the column, as kube-apiserver does for one kind; kubectl does not show them. */
  readonly isUnnamed?: boolean;
  /** Whether a date is shown as a timestamp rather than as an age. */
  readonly isMoment?: boolean;
  /** The cell. Cells of type date given as RFC 3339 are shown as an age by the printer. */
  readonly of: (object: KubeObject) => Cell;
}
