import { StatusError } from '../../kube-client/status-error.ts';
import type { UsageTable } from '../../kube-client/usage/merge.ts';
import type { UsageReader } from '../../kube-client/usage/reader.ts';
import {
  COLUMNS,
  type ColumnName,
  describeServers,
  describeWarnings,
  formatLoad,
  sortLoads,
  TABLES,
} from '../../kube-client/usage/text.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { UsageState } from '../page/contract.ts';

/** Returns what `keelson top` shows, sorted by the named column. Errors: StatusError. */
export async function readUsage(reader: UsageReader, sort = 'cpu'): Promise<UsageState> {
  if (!Object.hasOwn(COLUMNS, sort)) throw new StatusError(400, 'there is no such column');
  const usage = await reader.read();
  return {
    warnings: describeWarnings(usage),
    servers: describeServers(usage),
    columns: Object.entries(COLUMNS).map(([name, { title }]) => ({ name, title })),
    tables: (Object.keys(TABLES) as UsageTable[]).map((table) => ({
      title: TABLES[table].title,
      rows: sortLoads(usage[table], sort as ColumnName)
        .slice(0, CONSOLE_LIMITS.maxUsageRows)
        .map((load) => formatLoad(load, table)),
      total: usage[table].length,
    })),
  };
}
