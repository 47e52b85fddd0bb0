import { resolve } from 'node:path';
import type { ClientTls } from '../etcd-client/channel.ts';
import type { KvClientOptions } from '../etcd-client/grpc-client.ts';
import type { InitialMember } from '../member/config.ts';
import { readClientTls } from './files.ts';
import type { Given } from './flag.ts';
import { checkSelf, clusterOf } from './member/initial-cluster.ts';
import { CREDENTIAL_FLAGS, IMPORT_FLAGS, type NEW_MEMBER_FLAGS, RESTORE_FLAGS, SAVE_FLAGS } from './snapshot-flags.ts';
import { UsageError } from './usage-error.ts';
import { type Flags, parseFlags } from './values.ts';

/** Adds the values of etcdctl's variables for the endpoints and credentials that have no flag. */
export function withEtcdctlVariables(
  given: Given,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Map<string, string> {
  const all = new Map(given);
  for (const name of ['endpoints', ...Object.keys(CREDENTIAL_FLAGS)]) {
    const value = environment[`ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`];
    if (value && !all.has(name)) all.set(name, value);
  }
  const user = all.get('user');
  const password = environment['ETCDCTL_PASSWORD'];
  if (user !== undefined && !user.includes(':') && password) all.set('user', `${user}:${password}`);
  return all;
}

/** Reads the connection settings of `snapshot save`. Errors: UsageError. */
export function saveSettings(given: Given): KvClientOptions {
  const flags = parseFlags(SAVE_FLAGS, given);
  const endpoints = flags.get('endpoints');
  if (endpoints.length !== 1) throw new UsageError('--endpoints: a snapshot is of one selected member, not of several');
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const user = userOf(flags);
  const tls = tlsOf(flags);
  return { endpoints, ...(tls === undefined ? {} : { tls }), ...(user === undefined ? {} : { user }) };
}

/** Reads a client's TLS settings from etcdctl's flags. Errors: UsageError. */
export function tlsOf(flags: Flags<typeof CREDENTIAL_FLAGS>): ClientTls | undefined {
  const tls: ClientTls = {
    ...readClientTls(flags, { ca: 'cacert', cert: 'cert', key: 'key' }),
    ...(flags.get('insecure-skip-tls-verify') ? { insecureSkipVerify: true } : {}),
  };
  return Object.keys(tls).length === 0 ? undefined : tls;
}

/** Parses the NAME:PASSWORD of --user. Errors: UsageError. */
export function userOf(
  flags: Flags<typeof CREDENTIAL_FLAGS>,
): { readonly username: string; readonly password: string } | undefined {
  if (!flags.has('user')) return undefined;
  const text = flags.get('user');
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
  const flags = parseFlags(IMPORT_FLAGS, given);
  if (!flags.has('from')) throw new UsageError('--from is needed: the data directory of etcd');
  if (!flags.has('data-dir')) throw new UsageError('--data-dir is needed: the new data directory');
  return {
    ...memberOf(flags),
    from: flags.get('from'),
    ...(flags.has('from-wal-dir') && { fromWalDir: flags.get('from-wal-dir') }),
    skipHashCheck: true,
    bumpRevision: flags.get('bump-revision'),
  };
}

/** Reads and checks the flags of a restore. Errors: UsageError. */
export function restoreSettings(given: Given): RestoreSettings {
  const flags = parseFlags(RESTORE_FLAGS, given);
  return { ...memberOf(flags), skipHashCheck: flags.get('skip-hash-check'), bumpRevision: bumpOf(flags) };
}

function memberOf(
  flags: Flags<typeof NEW_MEMBER_FLAGS & Pick<typeof RESTORE_FLAGS, 'drop-auth'>>,
): Omit<RestoreSettings, 'skipHashCheck' | 'bumpRevision'> {
  const name = flags.get('name');
  const advertisePeerUrls = flags.get('initial-advertise-peer-urls');
  const initialCluster = flags.has('initial-cluster')
    ? clusterOf(flags.get('initial-cluster'))
    : [{ name, peerUrls: advertisePeerUrls }];
  checkSelf(name, advertisePeerUrls, initialCluster);
  return {
    name,
    dataDir: resolve(flags.get('data-dir') || `${name}.etcd`),
    advertisePeerUrls,
    initialCluster,
    initialClusterToken: flags.get('initial-cluster-token'),
    dropAuth: flags.get('drop-auth'),
  };
}

/** Returns the revision bump. As in etcdutl, the two flags must agree; here both are on unless the bump is 0. */
function bumpOf(flags: Flags<typeof RESTORE_FLAGS>): number {
  const bump = flags.get('bump-revision');
  if (!flags.has('mark-compacted')) return bump;
  if (bump === 0 && flags.get('mark-compacted'))
    throw new UsageError('--mark-compacted required if --bump-revision > 0, disallowed otherwise');
  if (bump > 0 && !flags.get('mark-compacted'))
    throw new UsageError(
      '--mark-compacted=false needs --bump-revision 0: increasing the revision always compacts the history',
    );
  return bump;
}
