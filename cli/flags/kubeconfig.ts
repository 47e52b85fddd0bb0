import { homedir } from 'node:os';
import { delimiter, dirname, resolve } from 'node:path';
import { parse } from 'yaml';
import { certificatesOf, checkKeyPair, privateKeyOf } from '../../apiserver/pki/pem.ts';
import { pemText } from '../../base/user-text.ts';
import { asUsageErrors, readBytes, readPem, readText } from '../../config/files.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { ApiServers, Identity } from '../../console/cluster/api-client.ts';

/** The server and the credentials of a kubeconfig's current context. */
export interface KubeContext {
  readonly apiServers: ApiServers;
  readonly identity: Identity;
  readonly namespace: string;
}

type Section = Readonly<Record<string, unknown>>;

/** Returns the file that kubectl would read: the flag's value, KUBECONFIG, or ~/.kube/config. */
export function kubeconfigPath(given: string, environment: Readonly<Record<string, string | undefined>>): string {
  if (given !== '') return resolve(given);
  const [first = ''] = (environment['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  return first === '' ? resolve(homedir(), '.kube', 'config') : resolve(first);
}

/** Reads the current context. Errors: UsageError that names the file and the missing or unsupported setting. */
export function readKubeconfig(path: string): KubeContext {
  const refuse = (why: string): never => {
    throw new UsageError(`--kubeconfig: ${path}: ${why}`);
  };
  const config = parsed(readText(path, '--kubeconfig')) ?? refuse('is not YAML');
  const context = named(config, 'contexts', 'context', config['current-context']) ?? refuse('has no current context');
  const cluster =
    named(config, 'clusters', 'cluster', context['cluster']) ?? refuse('lacks the cluster of its context');
  const user = named(config, 'users', 'user', context['user']) ?? {};
  const server = cluster['server'];
  if (typeof server !== 'string' || !/^https?:\/\//.test(server) || !URL.canParse(server))
    return refuse('the cluster has no server URL');
  if (cluster['insecure-skip-tls-verify'] === true) refuse('insecure-skip-tls-verify is not supported');
  for (const method of ['exec', 'auth-provider', 'username'])
    if (user[method] !== undefined)
      refuse(`users that sign in with "${method}" are not supported; certificates and tokens are`);
  const pem = pemReader(path);
  const ca = pem(cluster, 'certificate-authority', certificatesOf);
  const serverName = cluster['tls-server-name'];
  return {
    apiServers: {
      urls: [server],
      ...(ca !== undefined && { ca }),
      ...(typeof serverName === 'string' && { serverName }),
    },
    identity: identityOf(user, pem, path),
    namespace:
      typeof context['namespace'] === 'string' && context['namespace'] !== '' ? context['namespace'] : 'default',
  };
}

type PemReader = (section: Section, name: string, part: typeof certificatesOf) => string | undefined;

/** Returns a reader for `name-data` (base64) or, failing that, `name` (a path relative to the kubeconfig). */
function pemReader(path: string): PemReader {
  return (section, name, part) => {
    const [data, file] = [section[`${name}-data`], section[name]];
    const where = `${path}: ${name}`;
    if (typeof data === 'string' && data !== '')
      return asUsageErrors(() => part(pemText(Buffer.from(data, 'base64')), where, '--kubeconfig'));
    if (typeof file !== 'string' || file === '') return undefined;
    const found = resolve(dirname(path), file);
    return asUsageErrors(() => part(readPem(found, '--kubeconfig'), found, '--kubeconfig'));
  };
}

function identityOf(user: Section, pem: PemReader, path: string): Identity {
  const cert = pem(user, 'client-certificate', certificatesOf);
  const key = pem(user, 'client-key', privateKeyOf);
  if (cert !== undefined && key !== undefined) {
    asUsageErrors(() => checkKeyPair({ certificatePem: cert, keyPem: key }, `--kubeconfig ${path}`));
    return { certificate: { cert, key } };
  }
  const { token, tokenFile } = user;
  if (typeof token === 'string' && token !== '') return { token };
  if (typeof tokenFile === 'string')
    return {
      token: readBytes(resolve(dirname(path), tokenFile), '--kubeconfig')
        .toString('utf8')
        .trim(),
    };
  return {};
}

function parsed(text: string): Section | undefined {
  try {
    const value: unknown = parse(text);
    return typeof value === 'object' && value !== null ? (value as Section) : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the named item of a list such as `clusters`, without its wrapper. */
function named(config: Section, list: string, field: string, name: unknown): Section | undefined {
  const items = config[list];
  if (!Array.isArray(items)) return undefined;
  const found = (items as readonly (Section | null)[]).find((item) => item?.['name'] === name)?.[field];
  return typeof found === 'object' && found !== null ? (found as Section) : undefined;
}
