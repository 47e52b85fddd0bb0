import { resolve } from 'node:path';
import type { ClientTls } from '../client/channel.ts';
import type { KvClientOptions } from '../client/grpc-client.ts';
import type { InitialMember } from '../member/config.ts';
import { readClientTls } from './files.ts';
import { FlagReader, type Given } from './flag.ts';
import { checkSelf, clusterOf } from './member/options.ts';
import { IMPORT_FLAGS, RESTORE_FLAGS, SAVE_FLAGS } from './snapshot-flags.ts';
import { UsageError } from './usage-error.ts';

/** Reads the connection settings of `snapshot save`. Errors: UsageError. */
export function saveSettings(given: Given): KvClientOptions {
  const flags = new FlagReader(SAVE_FLAGS, given);
  const endpoints = flags.list('endpoints');
  if (endpoints.length !== 1) throw new UsageError('--endpoints: a snapshot is of one selected member, not of several');
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const user = userOf(flags);
  const tls = tlsOf(flags);
  return { endpoints, ...(tls === undefined ? {} : { tls }), ...(user === undefined ? {} : { user }) };
}

/** Reads a client's TLS settings from etcdctl's flags. Errors: UsageError. */
export function tlsOf(flags: FlagReader): ClientTls | undefined {
  const tls: ClientTls = {
    ...readClientTls(flags, { ca: 'cacert', cert: 'cert', key: 'key' }),
    ...(flags.bool('insecure-skip-tls-verify') ? { insecureSkipVerify: true } : {}),
  };
  return Object.keys(tls).length === 0 ? undefined : tls;
}

/** Parses the NAME:PASSWORD of --user. Errors: UsageError. */
export function userOf(flags: FlagReader): { readonly username: string; readonly password: string } | undefined {
  if (!flags.has('user')) return undefined;
  const text = flags.text('user');
  const colon = text.indexOf(':');
  if (colon < 1) throw new UsageError('--user: must be NAME:PASSWORD');
  return { username: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** The validated settings of a restore. */
export interface RestoreSettings {
  readonly name: string;
  readonly dataDir: string;
  readonly advertisePeerUrls: readonly string[];
  readonly initialCluster: readonly InitialMember[];
  readonly initialClusterToken: string;
  readonly skipHashCheck: boolean;
  readonly bumpRevision: number;
  readonly dropAuth: boolean;
}

/** The settings for importing an etcd data directory. The paths are absolute. */
export interface ImportSettings extends RestoreSettings {
  readonly from: string;
  readonly fromWalDir?: string;
}

/** Reads and checks the flags of an import. Errors: UsageError. */
export function importSettings(given: Given): ImportSettings {
  const flags = new FlagReader(IMPORT_FLAGS, given);
  if (!flags.has('from')) throw new UsageError('--from is needed: the data directory of etcd');
  if (!flags.has('data-dir')) throw new UsageError('--data-dir is needed: the new data directory');
  return {
    ...memberOf(flags),
    from: flags.directory('from'),
    ...(flags.has('from-wal-dir') && { fromWalDir: resolve(flags.text('from-wal-dir')) }),
    skipHashCheck: true,
    bumpRevision: flags.integer('bump-revision', 0),
  };
}

/** Reads and checks the flags of a restore. Errors: UsageError. */
export function restoreSettings(given: Given): RestoreSettings {
  const flags = new FlagReader(RESTORE_FLAGS, given);
  return { ...memberOf(flags), skipHashCheck: flags.bool('skip-hash-check'), bumpRevision: bumpOf(flags) };
}

function memberOf(flags: FlagReader): Omit<RestoreSettings, 'skipHashCheck' | 'bumpRevision'> {
  const name = flags.text('name');
  const advertisePeerUrls = flags.urls('initial-advertise-peer-urls');
  const initialCluster = flags.has('initial-cluster')
    ? clusterOf(flags.text('initial-cluster'))
    : [{ name, peerUrls: advertisePeerUrls }];
  checkSelf(name, advertisePeerUrls, initialCluster);
  return {
    name,
    dataDir: resolve(flags.text('data-dir') || `${name}.etcd`),
    advertisePeerUrls,
    initialCluster,
    initialClusterToken: flags.text('initial-cluster-token'),
    dropAuth: flags.bool('drop-auth'),
  };
}

/** Returns the revision bump. As in etcdutl, the two flags must agree; here both are on unless the bump is 0. */
function bumpOf(flags: FlagReader): number {
  const bump = flags.integer('bump-revision', 0);
  if (!flags.has('mark-compacted')) return bump;
  if (bump === 0 && flags.bool('mark-compacted'))
    throw new UsageError('--mark-compacted required if --bump-revision > 0, disallowed otherwise');
  if (bump > 0 && !flags.bool('mark-compacted'))
    throw new UsageError(
      '--mark-compacted=false needs --bump-revision 0: increasing the revision always compacts the history',
    );
  return bump;
}
