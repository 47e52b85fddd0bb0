import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readText } from '../../config/files.ts';
import type { Given } from '../../config/flag.ts';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { CREDENTIAL_FLAGS } from '../../config/snapshot-flags.ts';
import { tlsOf, userOf, withEtcdctlVariables } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { Access } from '../../kube-client/access.ts';
import { pathsOf, readRecord, storeAccess } from '../../server/master/state/directory.ts';
import { readIntactCopy } from '../../server/master/state/settings/copy.ts';
import type { StatusTarget } from '../../server/master/status/gather.ts';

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
    help: 'the data directory of `keelson up` or of a master (default: ./keelson-data, then that of the master on this machine)',
  },
  ...CREDENTIAL_FLAGS,
  timeout: { type: 'duration', help: "timeout for each server's response", default: '3s' },
  json: { type: 'switch', help: 'the same as -o json' },
  check: { type: 'switch', help: 'exit with 1 if there is a problem' },
} as const;

export interface StatusSettings extends Omit<StatusTarget, 'host'> {
  readonly check: boolean;
  readonly json: boolean;
  /** Set if nothing names a cluster: the directory in which this machine's master would have its data. */
  readonly emptyDirectory?: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Reads the connection settings of the cluster. Settings without a flag come from the variables of etcdctl; a given
 * --data-dir takes precedence over ETCDCTL_ENDPOINTS. Errors: UsageError.
 */
export function statusSettings(given: Given, environment: Environment): StatusSettings {
  const all = withEtcdctlVariables(given, environment);
  if (given.has('data-dir') && !given.has('endpoints')) all.delete('endpoints');
  const flags = parseFlags(STATUS_FLAGS, all);
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const named = flags.given('endpoints');
  if (named?.length === 0) throw new UsageError('--endpoints needs at least one URL');
  named?.forEach(checkEndpoint);
  const isExact = given.has('endpoints');
  const local = flags.has('data-dir')
    ? readCluster(flags.get('data-dir'))
    : isExact
      ? undefined
      : findCluster(environment, named);
  const tls = tlsOf(flags) ?? local?.connection.tls;
  const user = userOf(flags);
  // The variable often names only this machine's member, which may be down.
  const known = new Set([...(named ?? []), ...(isExact ? [] : (local?.connection.endpoints ?? []))]);
  const endpoints = known.size > 0 ? [...known] : [DEFAULT_ENDPOINT];
  return {
    ...local,
    connection: { endpoints, ...(tls !== undefined && { tls }), ...(user !== undefined && { user }) },
    ...(known.size === 0 &&
      !existsSync(join(defaultMasterDirectory(environment), 'FORMAT')) && {
        emptyDirectory: defaultMasterDirectory(environment),
      }),
    check: flags.get('check'),
    timeoutMs: flags.get('timeout'),
    json: flags.get('json'),
  };
}

/** Explains a directory in which no cluster is visible. A master writes nothing there until it has met the others. */
export function describeEmpty(root: string): string {
  if (!existsSync(root))
    return `there is no master on this machine (${root} does not exist); to create one, run sudo keelson setup master`;
  return `no master has joined a cluster in ${root} yet; a new one waits until the others run and accept its token, and its log names them (journalctl -u keelson-server)`;
}

function checkEndpoint(endpoint: string): void {
  const url = endpoint.includes('://') ? endpoint : `http://${endpoint}`;
  if (!/^https?:\/\/[^/]+\/?$/.test(url) || !URL.canParse(url))
    throw new UsageError(
      `invalid value "${endpoint}" for --endpoints: must be HOST:PORT or a URL such as ${DEFAULT_ENDPOINT}`,
    );
}

type LocalCluster = Omit<StatusTarget, 'timeoutMs' | 'host'>;

/** Returns the cluster of a default directory. If a variable names endpoints, the cluster must have all of them. */
function findCluster(environment: Environment, named: readonly string[] | undefined): LocalCluster | undefined {
  const ca = environment['ETCDCTL_CACERT'];
  const roots = [() => resolve('keelson-data'), () => defaultMasterDirectory(environment)];
  if (ca && named !== undefined) roots.push(() => resolve(ca, '..', '..'));
  for (const root of roots) {
    try {
      if (!existsSync(pathsOf(root()).record) && !existsSync(join(root(), 'endpoints.json'))) continue;
      const cluster = readCluster(root());
      if (
        (named ?? []).every((endpoint) =>
          hasEndpoint(cluster, endpoint.includes('://') ? endpoint : `${ca ? 'https' : 'http'}://${endpoint}`),
        )
      )
        return cluster;
    } catch (error) {
      if (named === undefined) throw error;
    }
  }
  return undefined;
}

function hasEndpoint({ connection, master }: LocalCluster, endpoint: string): boolean {
  const wanted = endpoint.replace(/\/$/, '').replace(/\blocalhost:|\[::1\]:/, '127.0.0.1:');
  const loopback = master === undefined ? [] : [`https://127.0.0.1:${new URL(master.clientUrl).port}`];
  return [...connection.endpoints, ...loopback].includes(wanted);
}

/** Reads the record of a master, or endpoints.json of `keelson up`. Errors: UsageError. */
function readCluster(root: string): LocalCluster {
  const paths = pathsOf(root);
  const master = readRecord(paths);
  if (master !== undefined)
    return {
      master,
      connection: storeAccess(paths, master),
      apiAccess: tlsBeside(join(paths.pki, 'ca.crt')),
      settings: readIntactCopy(paths)?.settings?.values,
    };
  const path = join(root, 'endpoints.json');
  if (!existsSync(path) && existsSync(`${root}/.`) && readdirSync(root).length === 0)
    throw new UsageError(`--data-dir: ${describeEmpty(root)}`);
  const text = readText(path, '--data-dir');
  try {
    const { members, apiservers, ca } = JSON.parse(text) as {
      readonly members: readonly { readonly client: string }[];
      readonly apiservers: readonly { readonly url: string }[];
      readonly ca: string | null;
    };
    return {
      connection: { endpoints: members.map(({ client }) => client) },
      apiServers: apiservers.map(({ url }) => url),
      apiAccess: ca === null ? {} : tlsBeside(ca),
    };
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`--data-dir: ${path} does not name the members of a cluster`);
  }
}

/** Reads the API's CA and, if this user may read it, the administrator's certificate. */
function tlsBeside(ca: string): Access {
  const text = readText(ca, '--data-dir');
  try {
    const [cert, key] = ['admin.crt', 'admin.key'].map((name) => readFileSync(join(dirname(ca), name), 'utf8'));
    return { ca: text, cert, key };
  } catch {
    return { ca: text };
  }
}
