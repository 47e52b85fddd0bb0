import { existsSync } from 'node:fs';
import type { Given } from '../../config/flag.ts';
import { masterDirectory } from '../../config/master-flags.ts';
import { saveSettings, withEtcdctlVariables } from '../../config/snapshot-options.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { sendOnce } from '../../kube-client/connections.ts';
import { type MasterPaths, pathsOf, requireRecord, storeAccess } from '../../server/master/state/directory.ts';
import { MASTER_REQUEST } from '../../server/master/state/limits.ts';
import { readAsOwner } from '../sudo/owner.ts';

/** The member that `snapshot save` reads, and the directory of its master if that is known. */
export interface SnapshotOrigin {
  readonly connection: KvClientOptions;
  readonly master?: MasterPaths;
}

/**
 * Returns the member that `snapshot save` reads. Without --data-dir, one that the flags or etcdctl's variables name, or
 * one at the default endpoint, takes precedence over this machine's master. Errors: UsageError.
 */
export async function findSnapshotSource(given: Given): Promise<SnapshotOrigin> {
  const flagged = saveSettings(new Map([...given].filter(([name]) => name !== 'data-dir')));
  if (!given.has('data-dir')) {
    const all = withEtcdctlVariables(given);
    // The variable often lists all members.
    if (!given.has('endpoints') && all.has('endpoints'))
      all.set('endpoints', all.get('endpoints')?.replace(/,.*/, '') ?? '');
    const isMember = given.size > 0 || all.has('endpoints') || !existsSync(pathsOf(masterDirectory(given)).record);
    if (isMember || (await isServing(flagged))) return { connection: saveSettings(all) };
  }
  const paths = pathsOf(masterDirectory(given));
  const record = readAsOwner(paths.root, () => requireRecord(paths));
  const connection = {
    ...readAsOwner(paths.root, () => storeAccess(paths, record)),
    ...flagged,
    ...(!given.has('endpoints') && { endpoints: [record.clientUrl] }),
  };
  return { connection, master: paths };
}

const isServing = ({ endpoints }: KvClientOptions): Promise<boolean> =>
  sendOnce({}, { ...MASTER_REQUEST, url: `${endpoints[0]}/version` }).then(
    ({ status }) => status === 200,
    () => false,
  );
