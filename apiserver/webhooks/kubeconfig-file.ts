import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { pemText } from '../../base/user-text.ts';
import { ConfigFileError } from '../scheme/config-file.ts';
import { at } from '../scheme/json.ts';
import {
  type Entry,
  parseKubeconfig,
  readCluster,
  readUser,
  selectContext,
  type UserFields,
  withoutEmpty,
} from './kubeconfig-entries.ts';
import { webhookUrl } from './webhook-url.ts';

/** A webhook's address and connection settings. */
export interface WebhookTarget {
  readonly url: URL;
  /** The CA certificates in PEM. Defaults to the system's certificate authorities. */
  readonly ca?: string;
  readonly certificate?: { readonly cert: string; readonly key: string };
  /** The name that the certificate must have, when it is not the URL's. */
  readonly serverName?: string;
  readonly isInsecure: boolean;
  /** The value of `proxy-url`. Defaults to the proxy set in the environment. */
  readonly proxy?: URL;
  /** The value of the header Authorization; '' for none. */
  readonly authorization: () => string;
}

/**
 * Reads the server of the current context of a kubeconfig; files that it names are taken from its own folder. Errors:
 * ConfigFileError. Source: client-go tools/clientcmd.
 */
export function readKubeconfig(source: string, path: string): WebhookTarget {
  const file = { path, text: source, readFile, createError: invalid };
  const { cluster, user } = selectContext(parseKubeconfig([file]), file);
  for (const way of ['exec', 'auth-provider'])
    if (at(user.value, way) !== undefined) throw invalid(`users with ${way} are not supported`);
  const { server, ca, serverName, proxy, isInsecure } = readCluster(cluster);
  const credentials = readUser(user);
  const { cert, key } = credentials;
  if ((cert === '') !== (key === '')) throw invalid('client-certificate and client-key go together');
  check(ca, cert, key);
  if (proxy !== '' && !(/^https?:\/\//.test(proxy) && URL.canParse(proxy)))
    throw invalid('proxy-url must be an http or https URL');
  return {
    url: webhookUrl(server),
    ...(proxy === '' ? {} : { proxy: new URL(proxy) }),
    ...(cert === '' ? {} : { certificate: { cert, key } }),
    ...withoutEmpty({ ca, serverName }),
    isInsecure,
    authorization: authorizationOf(user, credentials),
  };
}

const invalid = (why: string): ConfigFileError => new ConfigFileError(`invalid configuration: ${why}`);

function readFile(path: string, field: string): string {
  try {
    return pemText(readFileSync(path));
  } catch (error) {
    throw invalid(`unable to read ${field} ${path}: ${(error as NodeJS.ErrnoException).code ?? 'unknown error'}`);
  }
}

/** Validates the TLS material. The reason for a failure is omitted, because it might quote a key. */
function check(ca: string, cert: string, key: string): void {
  const all = [
    ['certificate-authority', () => ca === '' || new X509Certificate(ca)],
    ['client-certificate', () => cert === '' || new X509Certificate(cert)],
    ['client-key', () => key === '' || createPrivateKey(key)],
  ] as const;
  for (const [name, read] of all) {
    try {
      read();
    } catch {
      throw invalid(`${name} cannot be read`);
    }
  }
}

/** The interval at which a token file is reread, because tokens are rotated. */
const TOKEN_LIFE_MS = 60_000;

function authorizationOf(user: Entry, first: UserFields): () => string {
  let read = { ...first, atMs: Date.now() };
  return () => {
    try {
      if (read.tokenFile !== '' && Date.now() - read.atMs > TOKEN_LIFE_MS)
        read = { ...readUser(user), atMs: Date.now() };
    } catch {
      // The old token may still be valid.
    }
    return read.authorization;
  };
}
