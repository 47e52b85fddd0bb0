import { counted } from '../../base/counted.ts';
import { shell } from '../../base/shell-word.ts';
import type { ImportSettings, RestoreSettings } from '../../config/snapshot-options.ts';
import { ETCD_SERVER_VERSION } from '../../etcd-client/etcd-version.ts';
import { restoreIo } from '../../history/archive/member-io.ts';
import type { MemberConfig } from '../../member/config.ts';
import { importEtcdDirectory } from '../../member/start/import-etcd-directory.ts';
import { type RestoreOptions, restoreEtcdFile } from '../../member/start/restore-etcd-file.ts';
import { EtcdFileError } from '../../storage/etcd-file/etcd-file-error.ts';
import type { Imported } from '../../storage/etcd-file/import.ts';
import { assertEtcdStopped } from './etcd-data.ts';

/**
 * Creates a member's data directory from a snapshot file. Errors: EtcdFileError, naming the file; StoreError;
 * DiskError.
 */
export function restoreSnapshot(
  path: string,
  settings: RestoreSettings & Pick<RestoreOptions, 'inspect'>,
  io = restoreIo(),
): Promise<Imported> {
  return inFile(path, restoreEtcdFile(restoreConfig(settings), io, { path, ...settings }));
}

/** Creates a member's data directory from that of a stopped etcd. Errors: as for restoreSnapshot. */
export async function importSnapshot(settings: ImportSettings): Promise<Imported> {
  const { from, fromWalDir, bumpRevision, dropAuth } = settings;
  await assertEtcdStopped(from);
  const walDir = fromWalDir === undefined ? {} : { walDir: fromWalDir };
  return importEtcdDirectory(restoreConfig(settings), restoreIo(), {
    dataDir: from,
    ...walDir,
    bumpRevision,
    dropAuth,
  });
}

/** Returns the configuration of the member that a restore founds. */
export function restoreConfig(settings: RestoreSettings): MemberConfig {
  const { name, dataDir, advertisePeerUrls, initialCluster, initialClusterToken } = settings;
  return {
    name,
    dataDir,
    listenPeerAddresses: [],
    advertisePeerUrls,
    advertiseClientUrls: [],
    initialCluster,
    initialClusterState: 'new',
    initialClusterToken,
    serverVersion: ETCD_SERVER_VERSION,
  };
}

async function inFile<T>(path: string, work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    throw error instanceof EtcdFileError ? error.in(path) : error;
  });
}

/** Returns the summary of a restore, and the next command. */
export function restoredText(settings: RestoreSettings, restored: Imported): string {
  const { name, dataDir, initialCluster } = settings;
  const { revision, compactRevision, revisions, leases } = restored;
  const compacted = compactRevision === 0 ? 'nothing compacted' : `compacted at ${compactRevision}`;
  const next =
    initialCluster.length > 1
      ? 'Restore the other members of its cluster from the same file, then start each'
      : 'Start it';
  return `Restored into ${dataDir}: revision ${revision}, ${compacted}, ${revisions} revisions of keys, ${counted(leases, 'lease')}.
${next}:
  ${shell`keelson member --name ${name} --data-dir ${dataDir}`} ...
`;
}
