import { ownText } from '../../base/own-text.ts';
import { OTHER_ROW, type UsageRow } from '../../base/usage-report.ts';
import { ACCOUNT_LIMITS } from './limits.ts';
import type { TableBytes } from './stored-bytes.ts';

/** The events of one period. */
class Counts {
  cpuMs = 0;
  requests = 0;
  rejected = 0;
  writes = 0;
}

/** The use by one user, namespace or resource. */
export class Row {
  current = new Counts();
  previous = new Counts();
  watches = 0;
  memoryBytes = 0;
  /** The requests that still add to this row. */
  open = 0;
}

/** Cuts off a name that could be any client's text. */
export const shortName = (name: string): string => name.slice(0, ACCOUNT_LIMITS.maxNameChars);

/**
 * A bounded table of rows. It is no `BoundedMap`, because open requests hold their rows: a full table counts new names
 * together instead of evicting old ones.
 */
export class UsageTable {
  readonly #rows = new Map<string, Row>();

  row(name: string): Row {
    const key = shortName(name);
    let row = this.#rows.get(key);
    if (row !== undefined) return row;
    if (this.#rows.size >= ACCOUNT_LIMITS.maxRows && key !== OTHER_ROW) return this.row(OTHER_ROW);
    this.#rows.set(ownText(key), (row = new Row()));
    return row;
  }

  /** Begins a period, and drops the rows that were idle in the last one. */
  rotate(): void {
    for (const [name, row] of this.#rows) {
      if (row.open === 0 && row.current.requests === 0 && row.current.cpuMs === 0) this.#rows.delete(name);
      row.previous = row.current;
      row.current = new Counts();
    }
  }

  /** Returns the largest rows and the sum of the rest. Each name with stored bytes has a row. */
  report({ stored, added }: TableBytes): readonly UsageRow[] {
    const idle = new Row();
    const rows = [...new Set([...this.#rows.keys(), ...stored.keys(), ...added.keys()])].map((name): UsageRow => {
      const { current, previous, watches, memoryBytes } = this.#rows.get(name) ?? idle;
      return {
        name,
        cpuSeconds: Math.round(1_000 * (current.cpuMs + previous.cpuMs)) / 1e6,
        requests: current.requests + previous.requests,
        rejected: current.rejected + previous.rejected,
        writes: current.writes + previous.writes,
        watches,
        memoryBytes,
        storedBytes: stored.get(name) ?? 0,
        addedBytes: Math.round(added.get(name) ?? 0),
      };
    });
    return rows.length <= ACCOUNT_LIMITS.reportedRows ? rows : largestOf(rows);
  }
}

const ZERO = {
  cpuSeconds: 0,
  requests: 0,
  rejected: 0,
  writes: 0,
  watches: 0,
  memoryBytes: 0,
  storedBytes: 0,
  addedBytes: 0,
};
const COLUMNS = Object.keys(ZERO) as readonly (keyof typeof ZERO)[];

function largestOf(rows: readonly UsageRow[]): readonly UsageRow[] {
  const named = rows.filter(({ name }) => name !== OTHER_ROW);
  const largest = new Set(
    COLUMNS.flatMap((column) =>
      named
        .filter((row) => row[column] > 0)
        .sort((a, b) => b[column] - a[column])
        .slice(0, ACCOUNT_LIMITS.reportedRows),
    ),
  );
  const rest = { name: OTHER_ROW, ...ZERO };
  for (const row of rows) if (!largest.has(row)) for (const column of COLUMNS) rest[column] += row[column];
  return [...largest, rest];
}
