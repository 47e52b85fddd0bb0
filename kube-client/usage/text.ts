import { printable } from '../../base/printable.ts';
import { sizeText } from '../../base/size-text.ts';
import type { Shortage } from '../../base/usage-report.ts';
import type { ClusterShortage, ClusterUsage, Load, UsageTable } from './merge.ts';

const REJECTED: Readonly<Record<Shortage['rejects'], string>> = {
  heaviest: 'growth by the heaviest users is rejected',
  growth: 'all growth is rejected',
  most: 'all growth, lists and new watches are rejected',
};

/** Describes a shortage in one printable line: where it is, what is rejected, and who causes it. */
export function describeShortage({ resource, servers, usedShare, rejects, authors }: ClusterShortage): string {
  const where = servers.join(', ');
  const used = `${Math.round(usedShare * 100)} % used`;
  const subject =
    resource === 'store'
      ? `the store is short of space (${used}, reported by ${where})`
      : `the API server ${where.includes('://') ? 'at' : 'of'} ${where} is short of memory (${used})`;
  const names = authors.map(({ name, sizeBytes }) => `${name} (${sizeText(sizeBytes)})`);
  const cause = names.length === 0 ? 'no user or namespace stands out' : `caused by ${names.join(', ')}`;
  return printable(`${subject}, so ${REJECTED[rejects]}; ${cause}`);
}

/** Returns the printable sentences above the tables: first the shortages, then the servers that are missing. */
export const describeWarnings = ({ shortages, missing }: ClusterUsage): readonly string[] => [
  ...shortages.map((shortage) => `Shortage: ${describeShortage(shortage)}.`),
  ...missing.map(({ name, problem }) => printable(`Not included: ${name} (${problem}).`)),
];

/** Returns the printable sentence that names the servers which the tables include. */
export const describeServers = ({ servers }: ClusterUsage): string =>
  printable(`API servers: ${servers.map(describeServer).join(', ')}.`);

const describeServer = ({ name, cpu, busiestCpu }: ClusterUsage['servers'][number]): string =>
  `${name} (${percent(cpu)} busy${busiestCpu === undefined ? '' : `, busiest process ${percent(busiestCpu)}`})`;

const percent = (share: number): string => `${(share * 100).toFixed(1)}%`;
const rate = (value: number): string =>
  value === 0 || value >= 100 ? value.toFixed(0) : Math.max(0.1, value).toFixed(1);
/** A user that has deleted more than it has added has a negative size. */
const size = (bytes: number): string => (bytes < 0 ? `-${sizeText(-bytes)}` : sizeText(bytes));

interface Column {
  readonly title: string;
  readonly field: Exclude<keyof Load, 'name'>;
  readonly format: (value: number) => string;
}

/** The columns of every table, by their names for sorting. */
export const COLUMNS = {
  cpu: { title: 'CPU', field: 'cpu', format: percent },
  memory: { title: 'Memory', field: 'memoryBytes', format: size },
  stored: { title: 'Stored', field: 'storedBytes', format: size },
  writes: { title: 'Write/s', field: 'writesPerSecond', format: rate },
  watches: { title: 'Watches', field: 'watches', format: String },
  requests: { title: 'Req/s', field: 'requestsPerSecond', format: rate },
  rejected: { title: '429/s', field: 'rejectedPerSecond', format: rate },
} as const satisfies Record<string, Column>;

export type ColumnName = keyof typeof COLUMNS;

/** The title of each table's names, and what stands for an empty name. */
export const TABLES: Readonly<Record<UsageTable, { readonly title: string; readonly unnamed: string }>> = {
  users: { title: 'User', unnamed: '(none)' },
  namespaces: { title: 'Namespace', unnamed: '(cluster)' },
  resources: { title: 'Resource', unnamed: '(other paths)' },
};

/** Returns the rows with the largest value of a column first. The other columns break ties. */
export function sortLoads(loads: readonly Load[], column: ColumnName): readonly Load[] {
  const fields = [COLUMNS[column], ...Object.values(COLUMNS)].map(({ field }) => field);
  return loads.toSorted((a, b) => {
    const field = fields.find((each) => a[each] !== b[each]);
    return field === undefined ? a.name.localeCompare(b.name, 'en') : b[field] - a[field];
  });
}

/** Returns the printable name of a row, and its values in the order of COLUMNS. */
export const formatLoad = (load: Load, table: UsageTable): { readonly name: string; readonly cells: string[] } => ({
  name: printable(load.name) || TABLES[table].unnamed,
  cells: Object.values(COLUMNS).map(({ field, format }) => format(load[field])),
});
