import type { ClusterUsage, Load, UsageTable } from '../../kube-client/usage/merge.ts';
import {
  COLUMNS,
  type ColumnName,
  describeServers,
  describeWarnings,
  formatLoad,
  sortLoads,
  TABLES,
} from '../../kube-client/usage/text.ts';

/** The part of the usage that is shown. */
export interface TopView {
  /** Default: all tables. */
  readonly table: UsageTable | undefined;
  readonly sort: ColumnName;
  /** Rows of each table; 0 for all. */
  readonly limit: number | undefined;
}

/** The space of a live view, in characters. */
export interface Screen {
  readonly columns: number;
  readonly rows: number;
}

const DEFAULT_ROWS = 10;
/** Fits `100.0%`, `999 MB` and `99999`, so that a live view does not jitter. */
const CELL_COLUMNS = 6;

const tablesOf = ({ table }: TopView): readonly UsageTable[] =>
  table === undefined ? ['users', 'namespaces', 'resources'] : [table];

/** Returns the usage with the selected tables, sorted and limited. */
export function selectRows(usage: ClusterUsage, view: TopView): Partial<ClusterUsage> {
  const { shortages, servers, missing } = usage;
  const tables = tablesOf(view).map((table) => [table, topOf(usage[table], view)]);
  return { shortages, servers, missing, ...Object.fromEntries(tables) };
}

const topOf = (loads: readonly Load[], { sort, limit }: TopView): readonly Load[] =>
  sortLoads(loads, sort).slice(0, limit || undefined);

/** Returns printable lines: the shortages, the servers and the tables. With a screen, they are fitted to it. */
export function formatUsage(usage: ClusterUsage, view: TopView, screen?: Screen): readonly string[] {
  const head = [...describeWarnings(usage), describeServers(usage)].flatMap((text) => fold(text, screen));
  const tables = tablesOf(view);
  // Each table has an empty line and a heading. The shortest comes first, and leaves its spare rows to the others.
  let spare = screen === undefined ? 0 : screen.rows - head.length - 2 * tables.length;
  const limits = new Map<UsageTable, number>();
  for (const table of tables.toSorted((a, b) => usage[a].length - usage[b].length)) {
    const fitting = Math.min(usage[table].length, Math.max(1, Math.floor(spare / (tables.length - limits.size))));
    limits.set(table, view.limit ?? (screen === undefined ? DEFAULT_ROWS : fitting));
    spare -= fitting;
  }
  const body = tables.flatMap((table) => [
    '',
    ...formatTable(usage[table], { ...view, table, limit: limits.get(table) }, screen),
  ]);
  return [...head, ...body];
}

/** Breaks a sentence at spaces, or within a word that is longer than a line. */
export function fold(text: string, screen: Screen | undefined): readonly string[] {
  if (screen === undefined) return [text];
  const { columns } = screen;
  return text.match(new RegExp(`\\S.{0,${columns - 1}}(?=\\s|$)|\\S{1,${columns}}`, 'gu')) ?? [];
}

/** Names come last, so that neither their length nor their characters disturb the columns. */
function formatTable(loads: readonly Load[], view: TopView & { table: UsageTable }, screen?: Screen): string[] {
  const shown = topOf(loads, view);
  const count = shown.length < loads.length ? ` (${shown.length} of ${loads.length})` : '';
  const titles = Object.values(COLUMNS).map(({ title }) => title.toUpperCase());
  const rows = [
    { name: TABLES[view.table].title.toUpperCase() + count, cells: titles },
    ...shown.map((load) => formatLoad(load, view.table)),
  ];
  const widths = titles.map((_, i) => Math.max(CELL_COLUMNS, ...rows.map(({ cells }) => cells[i]?.length ?? 0)));
  return rows.map(({ name, cells }) => {
    const values = `${cells.map((cell, i) => cell.padStart(widths[i] ?? 0)).join(' ')}  `;
    return values + (screen === undefined ? name : shorten(name, screen.columns - values.length, view.table));
  });
}

/** Drops the middle of a long name. Service accounts and nodes differ at the end, and resources at the start. */
function shorten(name: string, columns: number, table: UsageTable): string {
  const characters = [...name];
  if (characters.length <= columns || columns < 4) return name;
  const start = table === 'resources' ? columns - 1 : Math.floor(columns / 5);
  return [...characters.slice(0, start), '…', ...characters.slice(characters.length + start + 1 - columns)].join('');
}
