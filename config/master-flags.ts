import { resolve } from 'node:path';
import { DEFAULT_CONFIG_FILE, findReadableConfigFile } from './default-file.ts';
import { type Given, givenOf } from './flag.ts';
import type { Environment } from './member/sources.ts';
import { readSettingsFile } from './settings-file.ts';
import { MASTER_DIRECTORY } from './table/modes.ts';
import { parseFlags } from './values.ts';

/** The flag by which the commands that manage a master find it. */
export const MASTER_DIRECTORY_FLAG = {
  'data-dir': {
    type: 'directory',
    help: 'the data directory of a master on this machine',
    derived: `that of ${DEFAULT_CONFIG_FILE}, then ${MASTER_DIRECTORY}`,
  },
} as const;

/** The data directory flag for commands that also work on a local cluster. */
export const INSTALLATION_FLAG = {
  'data-dir': {
    type: 'directory',
    help: `the data directory of a master or of keelson up (default: that of ${DEFAULT_CONFIG_FILE}, ${MASTER_DIRECTORY}, then ./keelson-data)`,
  },
} as const;

/** Returns the absolute --data-dir of a master. Errors: UsageError. */
export const masterDirectory = (given: Given): string => givenDirectory(given) ?? defaultMasterDirectory();

/** Returns the absolute --data-dir, if it is given. Errors: UsageError. */
export const givenDirectory = (given: Given): string | undefined =>
  parseFlags(INSTALLATION_FLAG, givenOf(INSTALLATION_FLAG, given)).given('data-dir');

/** Returns the absolute directory of this machine's master if no flag names one. Errors: UsageError for a bad file. */
export function defaultMasterDirectory(environment: Environment = process.env, workingDirectory = '.'): string {
  return resolve(
    workingDirectory,
    environment['KEELSON_DATA_DIR'] || configuredDirectory(environment) || MASTER_DIRECTORY,
  );
}

function configuredDirectory(environment: Environment): string | undefined {
  const path = findReadableConfigFile(environment);
  return path === undefined ? undefined : readSettingsFile(MASTER_DIRECTORY_FLAG, path).inputs[0]?.text;
}
