import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { writePrivate } from '../apiserver/pki/store.ts';
import { readText } from '../config/files.ts';
import type { Settings } from '../config/settings.ts';
import { UsageError } from '../config/usage-error.ts';
import type { MasterPaths, MasterRecord } from './directory.ts';

/** The settings that the cluster's data depends on. They are stored with the keys, so that an archive has them. */
interface ClusterSettings {
  readonly shared: MasterRecord['shared'];
  readonly encrypts: boolean;
}

type Command = { readonly settings: Settings; readonly paths: MasterPaths };

const ENCRYPTION_FLAG = 'encryption-provider-config';

const fileOf = ({ pki }: MasterPaths): string => join(pki, 'cluster.json');

export function writeClusterSettings({ paths, settings: given }: Command, { shared }: MasterRecord): Promise<void> {
  const settings: ClusterSettings = { shared, encrypts: given.has(ENCRYPTION_FLAG) };
  return writePrivate(fileOf(paths), `${JSON.stringify(settings, undefined, 2)}\n`);
}

/** Returns the shared flags of the cluster that the directory was restored from, if any. Errors: UsageError. */
export function restoredShared({ paths, settings: given }: Command): MasterRecord['shared'] {
  const file = fileOf(paths);
  if (!existsSync(file)) return {};
  const text = readText(file, '--data-dir');
  let settings: ClusterSettings;
  try {
    settings = { ...(JSON.parse(text) as ClusterSettings) };
  } catch {
    throw new UsageError(`--data-dir: ${file} is damaged`);
  }
  if (settings.encrypts && !given.has(ENCRYPTION_FLAG))
    throw new UsageError(
      `the restored cluster encrypts its objects: add its --${ENCRYPTION_FLAG}, which is not archived`,
    );
  return settings.shared;
}
