import { resolve } from 'node:path';
import { readTransformers } from '../../config/apiserver/encryption-options.ts';
import { storePrefix } from '../../config/apiserver/store-options.ts';
import { withConfiguredArchive } from '../../config/archive-sources.ts';
import { requiredArchive, restorePoint } from '../../config/backup-command-options.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { Given } from '../../config/flag.ts';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { scratchParent } from '../../io/node/scratch.ts';
import type { DrillOptions } from '../../server/backup/drill.ts';
import { archiveIn } from '../../server/master/settings/archive.ts';
import { pathsOf, requireRecord } from '../../server/master/state/directory.ts';
import { readCopy } from '../../server/master/state/settings/copy.ts';
import { type ClusterSettings, textIn } from '../../server/master/state/settings/values.ts';
import { DRILL_FLAGS } from './drill-flags.ts';

export interface DrillSettings extends DrillOptions {
  readonly archive: ArchiveSettings;
  readonly keeps: boolean;
}

/** Reads and checks the flags of `keelson backup drill`. Errors: UsageError. */
export function drillSettings(given: Given, nowMs: number): DrillSettings {
  const flags = parseFlags(DRILL_FLAGS, given);
  return {
    ...readerSettings(given),
    target: restorePoint(flags.get('at'), nowMs, '--at'),
    directory: resolve(flags.given('temp-dir') ?? scratchParent()),
    keeps: flags.get('keep'),
  };
}

/** Returns the archive whose objects a command reads, and what is known about their keys. Errors: UsageError. */
export function readerSettings(given: Given): Pick<DrillSettings, 'archive' | 'timeline' | 'cluster' | 'given'> {
  const flags = parseFlags(DRILL_FLAGS, withDefaultArchive(given));
  const cluster = flags.has('data-dir') ? readClusterSettings(flags.get('data-dir')) : undefined;
  const keyFile = flags.given('encryption-provider-config');
  return {
    archive: flags.has('data-dir') ? archiveOf(given, cluster) : requiredArchive(flags),
    timeline: flags.get('timeline'),
    cluster,
    given: {
      ...(flags.has('etcd-prefix') && { prefix: storePrefix(flags.get('etcd-prefix')) }),
      ...(keyFile !== undefined && { transformerOf: readTransformers(keyFile) }),
    },
  };
}

/** Returns the archive that the flags name, directly or by a master's --data-dir. Errors: UsageError. */
export function findArchive(given: Given): ArchiveSettings {
  const flags = parseFlags(DRILL_FLAGS, withMaster(given));
  return flags.has('data-dir') ? archiveOf(given, readClusterSettings(flags.get('data-dir'))) : requiredArchive(flags);
}

/** Returns the settings of the master that names the archive, unless a flag does. Errors: UsageError. */
export function findArchiveSource(given: Given): ClusterSettings | undefined {
  const flags = parseFlags(DRILL_FLAGS, withMaster(given));
  if (!flags.has('data-dir')) return undefined;
  const cluster = readClusterSettings(flags.get('data-dir'));
  const isOwn = textIn(cluster?.values ?? {}, 'backup-url') === archiveOf(given, cluster).url;
  return isOwn || !flags.has('backup-url') ? cluster : undefined;
}

/** Adds this machine's master, or else the configured archive, unless a flag selects one. Errors: UsageError. */
export function withDefaultArchive(given: Given): Given {
  const selected = withMaster(given);
  return selected.has('data-dir') ? selected : withConfiguredArchive(given, DRILL_FLAGS);
}

/** Adds this machine's master, if there is one and no flag selects an archive. */
function withMaster(given: Given): Given {
  if (given.has('data-dir') || given.has('backup-url')) return given;
  const { root, record, files } = pathsOf(defaultMasterDirectory());
  return files.exists(record) ? new Map([...given, ['data-dir', root]]) : given;
}

function readClusterSettings(dataDir: string): ClusterSettings | undefined {
  const paths = pathsOf(resolve(dataDir));
  requireRecord(paths);
  return readCopy(paths)?.settings;
}

/** Returns the cluster's archive. A flag replaces its URL or its key. */
function archiveOf(given: Given, cluster: ClusterSettings | undefined): ArchiveSettings {
  const values = cluster?.values ?? {};
  const url = textIn(values, 'backup-url');
  if (url === '' && !given.has('backup-url'))
    throw new UsageError("--data-dir: the cluster's settings name no archive; give --backup-url");
  if (given.has('backup-key-file'))
    return requiredArchive(parseFlags(DRILL_FLAGS, new Map([['backup-url', url], ...given])));
  return archiveIn({ ...values, 'backup-url': given.get('backup-url') ?? url });
}
