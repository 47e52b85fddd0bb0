import type { KvClientOptions } from '../../client/grpc-client.ts';
import { type Flag, FlagReader, type Given, urlFault } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { tlsOf, userOf } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';

/** The flags of `keelson cluster replace`. */
export const REPLACE_FLAGS: readonly Flag[] = [
  { name: 'endpoints', value: 'URLS', help: "client URLs of the cluster's members", default: 'http://127.0.0.1:2379' },
  ...SAVE_FLAGS.filter(({ name }) => name !== 'endpoints'),
  { name: 'dead', value: 'ID|NAME', help: 'name or ID of the member to replace' },
  { name: 'name', value: 'NAME', help: 'name of the new member' },
  { name: 'peer-url', value: 'URL', help: 'peer URL of the new member' },
  { name: 'timeout', value: 'DURATION', help: 'how long to wait for the member to start and catch up', default: '10m' },
];

export interface ReplaceSettings {
  readonly connection: KvClientOptions;
  readonly dead: string;
  readonly name: string;
  readonly peerUrl: string;
  readonly timeoutMs: number;
}

/** The flags of `keelson cluster rebuild`. */
export const REBUILD_FLAGS: readonly Flag[] = [
  { name: 'endpoints', value: 'URLS', help: 'client URLs of the other members', default: 'http://127.0.0.1:2379' },
  ...SAVE_FLAGS.filter(({ name }) => name !== 'endpoints'),
  { name: 'name', value: 'NAME', help: 'name of the damaged member' },
  { name: 'peer-url', value: 'URL', help: 'peer URL of the damaged member' },
  { name: 'data-dir', value: 'DIR', help: "the member's data directory on this machine" },
  { name: 'wal-dir', value: 'DIR', help: "the member's log directory, if it was started with --wal-dir" },
  { name: 'timeout', value: 'DURATION', help: 'how long to wait for the member to start and catch up', default: '10m' },
];

export interface RebuildSettings extends Omit<ReplaceSettings, 'dead'> {
  readonly dataDir: string;
  readonly walDir?: string;
}

/** Reads and checks the flags of `keelson cluster rebuild`. Errors: UsageError. */
export function rebuildSettings(given: Given): RebuildSettings {
  const flags = new FlagReader(REBUILD_FLAGS, given);
  return { ...successorOf(flags, ['name', 'peer-url', 'data-dir']), ...dirsOf(flags) };
}

/** Reads and checks the flags of `keelson cluster replace`. Errors: UsageError. */
export function replaceSettings(given: Given): ReplaceSettings {
  const flags = new FlagReader(REPLACE_FLAGS, given);
  return { ...successorOf(flags, ['dead', 'name', 'peer-url']), dead: flags.text('dead') };
}

function dirsOf(flags: FlagReader): Pick<RebuildSettings, 'dataDir' | 'walDir'> {
  const dataDir = flags.directory('data-dir');
  return flags.has('wal-dir') ? { dataDir, walDir: flags.directory('wal-dir') } : { dataDir };
}

/** Reads the new member's settings, which both commands share. */
function successorOf(flags: FlagReader, needed: readonly string[]): Omit<ReplaceSettings, 'dead'> {
  for (const name of needed) {
    if (flags.text(name) === '') throw new UsageError(`--${name} is needed`);
  }
  const peerUrl = flags.text('peer-url').replace(/\/$/, '');
  const why = urlFault(peerUrl);
  if (why !== undefined) throw new UsageError(`invalid value "${peerUrl}" for --peer-url: ${why}`);
  const endpoints = flags.list('endpoints');
  if (endpoints.length === 0) throw new UsageError('--endpoints needs at least one URL');
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const [tls, user] = [tlsOf(flags), userOf(flags)];
  return {
    connection: { endpoints, ...(tls !== undefined && { tls }), ...(user !== undefined && { user }) },
    name: flags.text('name'),
    peerUrl,
    timeoutMs: flags.durationMs('timeout'),
  };
}
