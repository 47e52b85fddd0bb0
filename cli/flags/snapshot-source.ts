import { existsSync } from 'node:fs';
import type { Given } from '../../config/flag.ts';
import { masterDirectory } from '../../config/master-flags.ts';
import { saveSettings } from '../../config/snapshot-options.ts';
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
 * Returns the member that `snapshot save` reads. Without any flag, a member at the default endpoint takes precedence
 * over this machine's master. Errors: UsageError.
 */
export async function findSnapshotSource(given: Given): Promise<SnapshotOrigin> {
  const flagged = saveSettings(new Map([...given].filter(([name]) => name !== 'data-dir')));
  const isNamed = given.has('data-dir');
  if (!isNamed && given.size > 0) return { connection: flagged };
  const paths = pathsOf(masterDirectory(given));
  if (!isNamed && (!existsSync(paths.record) || (await isServing(flagged)))) return { connection: flagged };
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
