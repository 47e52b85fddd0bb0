import { resolve } from 'node:path';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import { UNRECORDED_RELEASE } from '../../apiserver/scheme/releases.ts';
import type { CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { MASTER_DIRECTORY_FLAG } from '../../config/master-flags.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { otherStoresOf } from '../../server/master/settings/encryption/survey.ts';
import { releaseIn } from '../../server/master/state/settings/release.ts';
import { CHECK_STORE_FLAGS } from './check-store-flags.ts';
import { statusSettings } from './status-options.ts';
import { findMasterData, forOtherData, type MasterData, storedDataOf } from './stored-data.ts';

export interface CheckStoreSettings extends CheckOptions {
  readonly source: { readonly snapshot: string } | { readonly connections: readonly KvClientOptions[] };
  /** The directory of the master whose running cluster is checked. */
  readonly root: string | undefined;
  /** Whether the release that the store records replaces that of `features`. */
  readonly usesStoredRelease: boolean;
  /** The deadline of each read. */
  readonly timeoutMs: number;
}

/** Reads and checks the flags of `keelson check-store`. Errors: UsageError. */
export function checkStoreSettings(
  given: Given,
  environment: Readonly<Record<string, string | undefined>>,
): CheckStoreSettings {
  const flags = parseFlags(CHECK_STORE_FLAGS, given);
  const connectionFlags = givenOf(SAVE_FLAGS, given);
  const [conflicting] = connectionFlags.keys();
  if (flags.has('snapshot') && conflicting !== undefined)
    throw new UsageError(`--snapshot and --${conflicting} cannot be used together`);
  const dataDir = flags.given('data-dir');
  const master = findMasterData(dataDir);
  const named = flags.given('endpoints')?.join() ?? (dataDir === undefined ? environment['ETCDCTL_ENDPOINTS'] : '');
  const isOwn =
    !flags.has('snapshot') && (!named || named.split(',').every((url) => master?.access.endpoints.includes(url)));
  const own = isOwn ? master : undefined;
  const release = own?.settings && releaseIn(own.settings.values);
  const selection = new Map([...connectionFlags, ...givenOf(MASTER_DIRECTORY_FLAG, given)]);
  return {
    source: flags.has('snapshot')
      ? { snapshot: resolve(flags.get('snapshot')) }
      : { connections: own === undefined ? [findStore(selection, environment)] : storesOf(own, connectionFlags) },
    ...storedDataOf(flags, own ?? forOtherData(master)),
    root: own?.root,
    features: featuresOf(flags.given('emulated-version') ?? release ?? UNRECORDED_RELEASE),
    usesStoredRelease: flags.given('emulated-version') === undefined,
    timeoutMs: flags.get('timeout'),
  };
}

function findStore(given: Given, environment: Parameters<typeof statusSettings>[1]): KvClientOptions {
  const { connection, emptyDirectory } = statusSettings(given, environment);
  if (emptyDirectory === undefined) return connection;
  throw new UsageError(
    'this machine has no master; name the store to check with --endpoints, --snapshot or --data-dir',
    { reason: 'no-master' },
  );
}

/** Returns the stores of a master's cluster. Flags replace its endpoints or its credentials. */
function storesOf({ access, settings }: MasterData, given: Given): readonly KvClientOptions[] {
  const main = {
    ...access,
    ...statusSettings(new Map([['endpoints', access.endpoints.join()], ...given]), {}).connection,
  };
  const others = settings === undefined || given.has('endpoints') ? [] : otherStoresOf(settings);
  return [main, ...others.map((endpoints) => ({ ...main, endpoints }))];
}
