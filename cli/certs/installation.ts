import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readText } from '../../config/files.ts';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { pathsOf, requireRecord } from '../../server/master/state/directory.ts';
import { masterLeaves } from '../../server/master/state/keys/credentials.ts';
import type { Leaf } from '../../server/master/state/keys/leaves.ts';
import type { Endpoints } from '../up/endpoints.ts';
import { localLeaves } from '../up/store-pki.ts';

/** The credentials in the data directory of a master or of `keelson up`. */
export interface Installation {
  readonly root: string;
  /** The directory with `ca.crt`, `ca.key`, `admin.crt` and `admin.key`. */
  readonly pki: string;
  readonly kubeconfig: string;
  readonly apiUrl: string;
  /** The certificates that Keelson issues. */
  readonly leaves: readonly Leaf[];
  /** The paths of all CAs, without the file extensions. */
  readonly cas: readonly string[];
}

const LOCAL_DIRECTORY = './keelson-data';

/** Opens the given directory, or else the default one that exists. Errors: UsageError. */
export function openInstallation(given: string | undefined): Installation {
  const paths = pathsOf(given ?? defaultDirectory());
  const { root, pki, kubeconfig } = paths;
  const isLocal = existsSync(join(root, 'cluster.json'));
  const apiUrl = isLocal ? localUrl(kubeconfig, root) : requireRecord(paths).apiUrl;
  const leaves = isLocal ? localLeaves(root, 'localhost') : masterLeaves(paths, { apiHosts: [], storeHosts: [] });
  const frontProxy = isLocal ? join(root, 'front-proxy', 'ca') : join(pki, 'front-proxy-ca');
  const cas = [...new Set([...leaves.map(({ caPath }) => caPath), frontProxy])].filter((ca) => existsSync(`${ca}.crt`));
  return { root, pki, kubeconfig, apiUrl, leaves, cas };
}

function defaultDirectory(): string {
  const master = defaultMasterDirectory();
  return existsSync(master) || !existsSync(LOCAL_DIRECTORY) ? master : resolve(LOCAL_DIRECTORY);
}

/** Returns the address that `keelson up` wrote into its kubeconfig. */
function localUrl(kubeconfig: string, root: string): string {
  const [, url] = /- name: keelson\n\s+cluster:\n\s+server: (\S+)/.exec(readText(kubeconfig, '--data-dir')) ?? [];
  if (url !== undefined) return url;
  const { apiservers } = JSON.parse(readText(join(root, 'endpoints.json'), '--data-dir')) as Endpoints;
  return apiservers[0]?.url ?? '';
}
