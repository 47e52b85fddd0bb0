import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { ConfigFileError } from '../scheme/config-file.ts';
import { at, isArray, type Json, textAt } from '../scheme/json.ts';
import { TextError } from '../scheme/json-text.ts';
import { parseYaml } from '../scheme/yaml-text.ts';
import { webhookUrl, withoutCredentials } from './webhook-url.ts';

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
  const config = parsed(source);
  const current = textAt(config, 'current-context');
  if (current === '') throw invalid('no current-context is set');
  const context = named(config, 'contexts', current, 'context');
  const cluster = named(config, 'clusters', textAt(context, 'cluster'), 'cluster');
  const user = textAt(context, 'user') === '' ? {} : named(config, 'users', textAt(context, 'user'), 'user');
  for (const way of ['exec', 'auth-provider'])
    if (at(user, way) !== undefined) throw invalid(`users with ${way} are not supported`);
  const read = new Files(dirname(resolve(path)));
  const [ca, cert, key] = [
    read.text(cluster, 'certificate-authority'),
    read.text(user, 'client-certificate'),
    read.text(user, 'client-key'),
  ];
  if ((cert === '') !== (key === '')) throw invalid('client-certificate and client-key go together');
  check(ca, cert, key);
  const serverName = textAt(cluster, 'tls-server-name');
  const proxy = textAt(cluster, 'proxy-url');
  if (proxy !== '' && !(/^https?:\/\//.test(proxy) && URL.canParse(proxy)))
    throw invalid('proxy-url must be an http or https URL');
  return {
    url: serverOf(cluster),
    ...(proxy === '' ? {} : { proxy: new URL(proxy) }),
    ...(ca === '' ? {} : { ca }),
    ...(cert === '' ? {} : { certificate: { cert, key } }),
    ...(serverName === '' ? {} : { serverName }),
    isInsecure: at(cluster, 'insecure-skip-tls-verify') === true,
    authorization: authorizationOf(user, read),
  };
}

const invalid = (why: string): ConfigFileError => new ConfigFileError(`invalid configuration: ${why}`);

function parsed(source: string): Json {
  try {
    return parseYaml(source).value;
  } catch (error) {
    if (error instanceof TextError) throw invalid(error.message);
    throw error;
  }
}

function named(config: Json, list: string, name: string, field: string): Json {
  const all = at(config, list);
  const found = (isArray(all) ? all : []).find((one) => textAt(one, 'name') === name);
  const value = found === undefined ? undefined : at(found, field);
  if (value === undefined || value === null) throw invalid(`${field} ${JSON.stringify(name)} does not exist`);
  return value;
}

function serverOf(cluster: Json): URL {
  const server = textAt(cluster, 'server');
  if (!/^https?:\/\/./.test(server) || !URL.canParse(server))
    throw invalid(`${JSON.stringify(withoutCredentials(server))} is not a server URL`);
  return webhookUrl(server);
}

/** Reads contents that a kubeconfig either embeds as NAME-data or names as a file. */
class Files {
  readonly #folder: string;
  constructor(folder: string) {
    this.#folder = folder;
  }

  text(from: Json, name: string): string {
    const inline = textAt(from, `${name}-data`);
    if (inline !== '') return Buffer.from(inline, 'base64').toString();
    const path = textAt(from, name);
    return path === '' ? '' : this.read(path, name);
  }

  read(path: string, name: string): string {
    try {
      return readFileSync(resolve(this.#folder, path), 'utf8');
    } catch (error) {
      throw invalid(`unable to read ${name} ${path}: ${(error as NodeJS.ErrnoException).code ?? 'unknown error'}`);
    }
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

function authorizationOf(user: Json, files: Files): () => string {
  const [token, tokenFile, username] = [textAt(user, 'token'), textAt(user, 'tokenFile'), textAt(user, 'username')];
  if (tokenFile !== '') {
    let read = { token: files.read(tokenFile, 'tokenFile').trim(), atMs: Date.now() };
    return () => {
      if (Date.now() - read.atMs > TOKEN_LIFE_MS) {
        try {
          read = { token: files.read(tokenFile, 'tokenFile').trim(), atMs: Date.now() };
        } catch {
          // The old token may still be valid.
        }
      }
      return `Bearer ${read.token}`;
    };
  }
  if (token !== '') return () => `Bearer ${token}`;
  const basic = Buffer.from(`${username}:${textAt(user, 'password')}`).toString('base64');
  return () => (username === '' ? '' : `Basic ${basic}`);
}
