import { accessSync, constants, existsSync } from 'node:fs';

/** The file that `keelson server` reads unless another is named. */
export const DEFAULT_CONFIG_FILE = '/etc/keelson/config.yaml';

/** Returns the named file, or else the default one if it exists. `none` and '' stand for no file. */
export function findConfigFile(named: string | undefined): string | undefined {
  if (named === undefined) return existsSync(DEFAULT_CONFIG_FILE) ? DEFAULT_CONFIG_FILE : undefined;
  return named === '' || named === 'none' ? undefined : named;
}

/** Returns the file that a command takes its defaults from, unless that is the default one and only for other users. */
export function findReadableConfigFile(environment: Readonly<Record<string, string | undefined>>): string | undefined {
  const path = findConfigFile(environment['KEELSON_CONFIG_FILE'] || undefined);
  return path === DEFAULT_CONFIG_FILE && isDefaultFileHidden() ? undefined : path;
}

/** Reports whether the default file is only for other users. This one may then manage clusters of its own. */
export function isDefaultFileHidden(): boolean {
  try {
    accessSync(DEFAULT_CONFIG_FILE, constants.R_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}
