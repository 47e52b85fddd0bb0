import { findReadableConfigFile } from './default-file.ts';
import type { Given } from './flag.ts';
import { type Environment, readVariables } from './member/sources.ts';
import type { Table } from './setting.ts';
import { readSettingsFile } from './settings-file.ts';

/** The settings that name an archive, and say how its objects are stored. */
const NAMES = ['backup-url', 'backup-key-file', 'etcd-prefix', 'encryption-provider-config'];

/**
 * Adds the archive that the variables or the configuration file name to a command's flags, as far as `table` has those
 * settings. It adds nothing beside the --backup-url of another archive, whose keys may differ.
 * Errors: UsageError for a bad file.
 */
export function withConfiguredArchive(given: Given, table: Table, environment: Environment = process.env): Given {
  const rows = Object.fromEntries(Object.entries(table).filter(([name]) => NAMES.includes(name)));
  const path = findReadableConfigFile(environment);
  const inFile = path === undefined ? [] : readSettingsFile(rows, path).inputs;
  const inputs = [...inFile, ...readVariables(Object.keys(rows), environment, 'KEELSON')];
  const configured = new Map(inputs.map(({ name, text }) => [name, text]));
  const url = configured.get('backup-url');
  return url !== undefined && url === (given.get('backup-url') ?? url) ? new Map([...configured, ...given]) : given;
}
