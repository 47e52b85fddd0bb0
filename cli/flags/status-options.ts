import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { KvClientOptions } from '../../client/grpc-client.ts';
import { readText } from '../../config/files.ts';
import type { Given } from '../../config/flag.ts';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { CREDENTIAL_FLAGS, SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { tlsOf, userOf } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import type { Access } from '../../kube/access.ts';
import { pathsOf, readRecord, storeAccess } from '../../master/directory.ts';

const DEFAULT_ENDPOINT = 'http://127.0.0.1:2379';

/** The flags of `keelson status`, with etcdctl's names. */
export const STATUS_FLAGS = {
  endpoints: {
    type: 'list',
    value: 'URLS',
    help: `client URLs of the members; one is enough (default: ETCDCTL_ENDPOINTS, then those of --data-dir, then ${DEFAULT_ENDPOINT})`,
  },
  'data-dir': {
    type: 'directory',
    help: 'the data directory of `keelson up` or of a master (default: ./keelson-data, then ./keelson-server, if it exists)',
  },
  ...CREDENTIAL_FLAGS,
  timeout: { type: 'duration', help: "timeout for each server's response", default: '3s' },
  json: { type: 'switch', help: 'print JSON' },
} as const;

export interface StatusSettings {
  readonly connection: KvClientOptions;
  readonly apiServers: readonly string[];
  /** The CA of the API servers' certificates, and the administrator's own. */
  readonly apiServerTls?: Access;
  readonly timeoutMs: number;
  readonly json: boolean;
}

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Reads the connection settings of the cluster. Settings without a flag come from the variables of etcdctl; a given
 * --data-dir takes precedence over ETCDCTL_ENDPOINTS. Errors: UsageError.
 */
export function statusSettings(given: Given, environment: Environment): StatusSettings {
  const all = new Map(given);
  for (const name of Object.keys(SAVE_FLAGS)) {
    const value = environment[`ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`] ?? '';
    if (value !== '' && !all.has(name) && !(name === 'endpoints' && given.has('data-dir'))) all.set(name, value);
  }
  const flags = parseFlags(STATUS_FLAGS, all);
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const local = localCluster(flags);
  const [tls, user] = [tlsOf(flags) ?? local?.storeTls, userOf(flags)];
  const endpoints = flags.has('endpoints') ? flags.get('endpoints') : (local?.members ?? [DEFAULT_ENDPOINT]);
  if (endpoints.length === 0) throw new UsageError('--endpoints needs at least one URL');
  for (const endpoint of endpoints) checkEndpoint(endpoint);
  return {
    connection: { endpoints, ...(tls !== undefined && { tls }), ...(user !== undefined && { user }) },
    apiServers: local?.apiServers ?? [],
    ...(local?.tls !== undefined && { apiServerTls: local.tls }),
    timeoutMs: flags.get('timeout'),
    json: flags.get('json'),
  };
}

function checkEndpoint(endpoint: string): void {
  const url = endpoint.includes('://') ? endpoint : `http://${endpoint}`;
  if (!/^https?:\/\/[^/]+\/?$/.test(url) || !URL.canParse(url))
    throw new UsageError(
      `invalid value "${endpoint}" for --endpoints: must be HOST:PORT or a URL such as ${DEFAULT_ENDPOINT}`,
    );
}

interface LocalEndpoints {
  readonly members: readonly string[];
  readonly apiServers: readonly string[];
  readonly tls: Access | undefined;
  readonly storeTls?: KvClientOptions['tls'];
}

/**
 * Reads endpoints.json of a local cluster, or the record of a master. The default directories are used only when no
 * flag or variable names a cluster.
 */
function localCluster(flags: Flags<typeof STATUS_FLAGS>): LocalEndpoints | undefined {
  if (!flags.has('data-dir') && flags.has('endpoints')) return undefined;
  const usual = (): string =>
    existsSync(join('keelson-data', 'endpoints.json')) ? 'keelson-data' : defaultMasterDirectory();
  const paths = pathsOf(resolve(flags.has('data-dir') ? flags.get('data-dir') : usual()));
  const record = readRecord(paths);
  if (record !== undefined) {
    const { endpoints: members, tls: storeTls } = storeAccess(paths, record);
    return { members, apiServers: [record.apiUrl], tls: tlsBeside(join(paths.pki, 'ca.crt')), storeTls };
  }
  const path = join(paths.root, 'endpoints.json');
  let text: string;
  try {
    text = readText(path, '--data-dir');
  } catch (error) {
    if (!flags.has('data-dir')) return undefined;
    throw error;
  }
  try {
    const { members, apiservers, ca } = JSON.parse(text) as {
      readonly members: readonly { readonly client: string }[];
      readonly apiservers: readonly { readonly url: string }[];
      readonly ca: string | null;
    };
    return {
      members: members.map(({ client }) => client),
      apiServers: apiservers.map(({ url }) => url),
      tls: ca === null ? undefined : tlsBeside(ca),
    };
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`--data-dir: ${path} does not name the members of a cluster`);
  }
}

/** Reads the TLS files of `keelson up`: its CA and, if this user may read it, the administrator's certificate. */
function tlsBeside(ca: string): Access {
  const text = readText(ca, '--data-dir');
  try {
    const [cert, key] = ['admin.crt', 'admin.key'].map((name) => readFileSync(join(dirname(ca), name), 'utf8'));
    return { ca: text, cert, key };
  } catch {
    return { ca: text };
  }
}
