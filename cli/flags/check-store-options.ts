import { resolve } from 'node:path';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import type { CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import { readTransformers } from '../../config/apiserver/encryption-options.ts';
import { storePrefix } from '../../config/apiserver/options.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { CHECK_STORE_FLAGS } from './check-store-flags.ts';
import { statusSettings } from './status-options.ts';

export interface CheckStoreSettings extends CheckOptions {
  readonly source: { readonly snapshot: string } | { readonly connection: KvClientOptions };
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
  if (!flags.has('snapshot') && !flags.has('endpoints') && !environment['ETCDCTL_ENDPOINTS'])
    throw new UsageError('name the store to check with --endpoints or --snapshot');
  return {
    source: flags.has('snapshot')
      ? { snapshot: resolve(flags.get('snapshot')) }
      : { connection: statusSettings(connectionFlags, environment).connection },
    prefix: storePrefix(flags.get('etcd-prefix')),
    transformerOf: readTransformers(flags.get('encryption-provider-config')),
    features: featuresOf(flags.get('emulated-version')),
    timeoutMs: flags.get('timeout'),
  };
}
