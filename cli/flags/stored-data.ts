import { join } from 'node:path';
import type { TransformerOf } from '../../apiserver/store/encryption/encryption.ts';
import { identity, isEncrypted } from '../../apiserver/store/encryption/transformer.ts';
import type { CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import { readTransformers } from '../../config/apiserver/encryption-options.ts';
import { storePrefix } from '../../config/apiserver/store-options.ts';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import type { Flags } from '../../config/values.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { ENCRYPTION_FILE } from '../../server/master/settings/convert.ts';
import { pathsOf, readRecord, storeAccess } from '../../server/master/state/directory.ts';
import { readCopy } from '../../server/master/state/settings/copy.ts';
import type { ClusterSettings } from '../../server/master/state/settings/values.ts';
import { readAsOwner } from '../sudo/owner.ts';
import type { STORED_DATA_FLAGS } from './check-store-flags.ts';

/** How a master on this machine stores its objects. */
export interface MasterData extends CheckOptions {
  readonly root: string;
  readonly access: KvClientOptions;
  readonly settings: ClusterSettings | undefined;
}

/** Reads the master in `dataDir`. Without one, it reads this machine's master if the user may. Errors: UsageError. */
export function findMasterData(dataDir?: string): MasterData | undefined {
  try {
    const root = dataDir ?? defaultMasterDirectory();
    return readAsOwner(root, () => readMasterData(root));
  } catch (error) {
    if (dataDir !== undefined) throw error;
    return undefined;
  }
}

/** The API server's file also has the keys of a change that is under way, and those of the master's own flag. */
function readMasterData(root: string): MasterData | undefined {
  const paths = pathsOf(root);
  const record = readRecord(paths);
  if (record === undefined) return undefined;
  const copy = readCopy(paths);
  const file = join(root, 'settings', ENCRYPTION_FILE);
  return {
    root,
    access: storeAccess(paths, record),
    settings: copy?.settings,
    prefix: storePrefix(record.shared['etcd-prefix'] || '/registry'),
    transformerOf: readTransformers(copy?.encrypts !== false && paths.files.exists(file) ? file : ''),
  };
}

/** Returns the prefix and the keys that the flags name, or else those of `master`. Errors: UsageError. */
export function storedDataOf(
  flags: Flags<typeof STORED_DATA_FLAGS>,
  master: Partial<CheckOptions> = forOtherData(findMasterData(flags.get('data-dir') || undefined)),
): CheckOptions {
  const file = flags.get('encryption-provider-config');
  return {
    prefix: storePrefix((!flags.has('etcd-prefix') && master.prefix) || flags.get('etcd-prefix')),
    transformerOf: (!flags.has('encryption-provider-config') && master.transformerOf) || readTransformers(file),
  };
}

/** Returns a master's prefix and keys for data that may be older than its encryption, or of another cluster. */
export function forOtherData(master: MasterData | undefined): Partial<CheckOptions> {
  if (master === undefined) return {};
  const transformerOf: TransformerOf = (resource) => ({
    ...identity,
    fromStorage: (stored, key) =>
      (isEncrypted(stored) ? master.transformerOf(resource) : identity).fromStorage(stored, key),
  });
  return { prefix: master.prefix, transformerOf };
}
