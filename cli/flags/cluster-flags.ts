import { type Given, urlFault } from '../../config/flag.ts';
import { masterDirectory } from '../../config/master-flags.ts';
import { CREDENTIAL_FLAGS } from '../../config/snapshot-flags.ts';
import { tlsOf, userOf, withEtcdctlVariables } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { type MasterPaths, pathsOf, readRecord } from '../../server/master/state/directory.ts';

/** The flags of `keelson cluster replace`. */
export const REPLACE_FLAGS = {
  endpoints: {
    type: 'list',
    value: 'URLS',
    help: "client URLs of the cluster's members",
    default: 'http://127.0.0.1:2379',
  },
  ...CREDENTIAL_FLAGS,
  dead: { type: 'text', value: 'ID|NAME', help: 'name or ID of the member to replace' },
  name: { type: 'text', value: 'NAME', help: 'name of the new member' },
  'peer-url': { type: 'text', value: 'URL', help: 'peer URL of the new member' },
  timeout: { type: 'duration', help: 'how long to wait for the member to start and catch up', default: '10m' },
} as const;

export interface ReplaceSettings {
  readonly connection: KvClientOptions;
  readonly dead: string;
  readonly name: string;
  readonly peerUrl: string;
  readonly timeoutMs: number;
}

/** The flags of `keelson cluster rebuild`. */
export const REBUILD_FLAGS = {
  endpoints: {
    type: 'list',
    value: 'URLS',
    help: 'client URLs of the other members',
    default: 'http://127.0.0.1:2379',
  },
  ...CREDENTIAL_FLAGS,
  name: { type: 'text', value: 'NAME', help: 'name of the damaged member' },
  'peer-url': { type: 'text', value: 'URL', help: 'peer URL of the damaged member' },
  'data-dir': { type: 'directory', help: "the directory of the member or master (default: this machine's master)" },
  'wal-dir': { type: 'directory', help: "the member's log directory, if it was started with --wal-dir" },
  timeout: { type: 'duration', help: 'how long to wait for the member to start and catch up', default: '10m' },
} as const;

export interface RebuildSettings extends Omit<ReplaceSettings, 'dead'> {
  readonly dataDir: string;
  readonly walDir?: string;
}

/** Returns the master that `keelson cluster rebuild` is run for, or undefined for a member. Errors: UsageError. */
export function masterToRebuild(
  given: Given,
): { readonly paths: MasterPaths; readonly endpoints: readonly string[] | undefined } | undefined {
  const flags = parseFlags(REBUILD_FLAGS, given);
  const other = flags.names().find((name) => name !== 'data-dir' && name !== 'endpoints');
  if (other !== undefined && !flags.has('data-dir')) return undefined;
  const paths = pathsOf(masterDirectory(given));
  if (readRecord(paths) === undefined) return undefined;
  if (other !== undefined) throw new UsageError(`--${other} cannot be used with the directory of a master`);
  return { paths, endpoints: flags.given('endpoints') };
}

/** Reads and checks the flags of `keelson cluster rebuild`. Errors: UsageError. */
export function rebuildSettings(given: Given): RebuildSettings {
  const flags = parseFlags(REBUILD_FLAGS, withEtcdctlVariables(given));
  requireFlags(given, ['name', 'peer-url', 'data-dir']);
  return { ...successorOf(flags), ...dirsOf(flags) };
}

/** Reads and checks the flags of `keelson cluster replace`. Errors: UsageError. */
export function replaceSettings(given: Given): ReplaceSettings {
  const flags = parseFlags(REPLACE_FLAGS, withEtcdctlVariables(given));
  requireFlags(given, ['dead', 'name', 'peer-url']);
  return { ...successorOf(flags), dead: flags.get('dead') };
}

function requireFlags(given: Given, names: readonly string[]): void {
  const missing = names.find((name) => !given.get(name));
  if (missing !== undefined) throw new UsageError(`--${missing} is needed`);
}

function dirsOf(flags: Flags<typeof REBUILD_FLAGS>): Pick<RebuildSettings, 'dataDir' | 'walDir'> {
  const dataDir = flags.get('data-dir');
  return flags.has('wal-dir') ? { dataDir, walDir: flags.get('wal-dir') } : { dataDir };
}

/** Reads the new member's settings, which both commands share. */
function successorOf(flags: Flags<Omit<typeof REPLACE_FLAGS, 'dead'>>): Omit<ReplaceSettings, 'dead'> {
  const peerUrl = flags.get('peer-url').replace(/\/$/, '');
  const why = urlFault(peerUrl);
  if (why !== undefined) throw new UsageError(`invalid value "${peerUrl}" for --peer-url: ${why}`);
  return {
    connection: connectionOf(flags),
    name: flags.get('name'),
    peerUrl,
    timeoutMs: flags.get('timeout'),
  };
}

/** Reads how to reach a cluster's members. Errors: UsageError. */
export function connectionOf(
  flags: Flags<typeof CREDENTIAL_FLAGS & { readonly endpoints: { readonly type: 'list' } }>,
): KvClientOptions {
  const endpoints = flags.get('endpoints');
  if (endpoints.length === 0) throw new UsageError('--endpoints needs at least one URL');
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const tls = tlsOf(flags);
  const user = userOf(flags);
  return { endpoints, ...(tls !== undefined && { tls }), ...(user !== undefined && { user }) };
}
