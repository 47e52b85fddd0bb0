import { Age } from '../../../apiserver/printers/duration.ts';
import type { Cell } from '../../../apiserver/registry/column.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';

/** Returns a cell as a client sees it at a time. */
export const cellAt = (cell: Cell, nowMs: number): Json => (cell instanceof Age ? cell.at(nowMs) : cell);
