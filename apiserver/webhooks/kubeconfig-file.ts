import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { FileReader } from '../../io/interfaces.ts';
import { ConfigFileError } from '../scheme/config-file.ts';
import { at } from '../scheme/json.ts';
import {
  type Entry,
  parseKubeconfig,
  readCluster,
  readUser,
  selectContext,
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
  /** Returns the present credentials, which take precedence over those above. */
  readonly renewed: () => Renewable;
}

/**
 * Reads the server of the current context of a kubeconfig; files that it names are taken from its own folder. Errors:
 * ConfigFileError. Source: client-go tools/clientcmd.
 */
export function readKubeconfig(source: string, path: string, read: FileReader['read'] = readFileSync): WebhookTarget {
  const readFile = (name: string, field: string): Uint8Array => readNamed(name, field, read);
  const file = { path, text: source, readFile, createError: invalid };
  const { cluster, user } = selectContext(parseKubeconfig([file]), file);
  for (const way of ['exec', 'auth-provider'])
    if (at(user.value, way) !== undefined) throw invalid(`users with ${way} are not supported`);
  const { server, ca, serverName, proxy, isInsecure } = readCluster(cluster);
  const { cert, key } = readUser(user);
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
    renewed: followCredentials(user, cluster),
  };
}

const invalid = (why: string): ConfigFileError => new ConfigFileError(`invalid configuration: ${why}`);

function readNamed(path: string, field: string, read: FileReader['read']): Uint8Array {
  try {
    return read(path);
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

/** What a kubeconfig's entries may take from other files. Certificates and keys are PEM. */
export interface Renewable {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** The header `Authorization`. */
  readonly authorization?: string;
}

const RENEWAL_MS = 60_000;

/**
 * Returns a function that returns the present credentials. Tokens and certificates are rotated, so it reads their files
 * again once a minute. Errors: those of the first reading.
 */
export function followCredentials(user: Entry, cluster?: Entry): () => Renewable {
  const read = (): Renewable => {
    const { cert, key, authorization } = readUser(user);
    return withoutEmpty({ ca: cluster === undefined ? '' : readCluster(cluster).ca, cert, key, authorization });
  };
  let current = read();
  let readAtMs = Date.now();
  return () => {
    if (Math.abs(Date.now() - readAtMs) <= RENEWAL_MS) return current;
    try {
      const next = read();
      if (canReplace(next, current)) current = next;
    } catch {
      // The old credentials may still be valid.
    }
    readAtMs = Date.now();
    return current;
  };
}

/** Rejects files that are being written: an empty one, or a certificate whose key has not arrived yet. */
function canReplace(next: Renewable, current: Renewable): boolean {
  const { ca = '', cert = '', key = '' } = next;
  check(ca, cert, key);
  const isPair = cert === '' || new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  return isPair && Object.keys(current).every((name) => name in next);
}
