import { dirname, resolve } from 'node:path';
import { at, isArray, isObject, type Json, textAt } from '../../scheme/json.ts';
import { parseYaml } from '../../scheme/yaml-text.ts';
import { withoutCredentials } from '../../webhooks/webhook-url.ts';
import { ConfigurationError } from './error.ts';
import type { Credentials, WebhookAccess, WebhookCredentials } from './settings.ts';

/**
 * Reads a webhook's address and client credentials from a kubeconfig's current context. Credential plugins and helpers
 * are not run. Errors: ConfigurationError. Source: apiserver pkg/util/webhook LoadKubeconfig.
 */
export function webhookAccess(path: string, readFile: (path: string) => string): WebhookAccess {
  const fault = (why: string): ConfigurationError => new ConfigurationError(`${path}: ${why}`);
  const config = parse(path, readFile);
  const named = (list: string, name: string, part: string): Json => {
    const all = at(config, list);
    const found = isArray(all) ? all.find((one) => isObject(one) && one['name'] === name) : undefined;
    if (found === undefined) throw fault(`${part} "${name}" does not exist`);
    return at(found, part) ?? {};
  };
  const context = named('contexts', textAt(config, 'current-context'), 'context');
  const cluster = named('clusters', textAt(context, 'cluster'), 'cluster');
  const user = textAt(context, 'user') === '' ? {} : named('users', textAt(context, 'user'), 'user');
  const url = textAt(cluster, 'server');
  if (!/^https?:$/.test(URL.canParse(url) ? new URL(url).protocol : ''))
    throw fault(`cluster.server: "${withoutCredentials(url)}" is not a URL`);
  const files = { path, readFile };
  const server = {
    ca: pemAt(cluster, 'certificate-authority', files),
    serverName: textAt(cluster, 'tls-server-name'),
  };
  const isUnverified = at(cluster, 'insecure-skip-tls-verify') === true;
  return { url, ...given(server), ...credentialsOf(user, files), ...(isUnverified ? { isUnverified } : {}) };
}

/**
 * Reads all users of a kubeconfig. Their names select the webhooks that they apply to. Errors: ConfigurationError.
 * Source: apiserver pkg/util/webhook NewDefaultAuthenticationInfoResolver.
 */
export function webhookCredentials(path: string, readFile: (path: string) => string): WebhookCredentials {
  const config = parse(path, readFile);
  const listed = (list: string): readonly Json[] => {
    const all = at(config, list);
    return isArray(all) ? all : [];
  };
  const users = listed('users').map((one) => [
    textAt(one, 'name'),
    credentialsOf(at(one, 'user') ?? {}, { path, readFile }),
  ]);
  const context = listed('contexts').find((one) => textAt(one, 'name') === textAt(config, 'current-context'));
  const current = textAt(at(context ?? {}, 'context') ?? {}, 'user');
  return { users: Object.fromEntries(users), ...(current === '' ? {} : { current }) };
}

interface Files {
  readonly path: string;
  readonly readFile: (path: string) => string;
}

function parse(path: string, readFile: Files['readFile']): Json {
  try {
    return parseYaml(readFile(path)).value;
  } catch (error) {
    if (error instanceof ConfigurationError || !(error instanceof Error) || error.name !== 'TextError') throw error;
    throw new ConfigurationError(`${path}: ${error.message.replace(/\s*\n\s*/g, ' ')}`);
  }
}

function credentialsOf(user: Json, files: Files): Credentials {
  const tokenFile = textAt(user, 'tokenFile');
  const token =
    tokenFile === '' ? textAt(user, 'token') : files.readFile(resolve(dirname(files.path), tokenFile)).trim();
  const [name, password] = [textAt(user, 'username'), textAt(user, 'password')];
  const basic = name === '' ? '' : `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
  return given({
    cert: pemAt(user, 'client-certificate', files),
    key: pemAt(user, 'client-key', files),
    authorization: token === '' ? basic : `Bearer ${token}`,
  });
}

/** Reads PEM data that is either embedded or in a file. */
function pemAt(of: Json, name: string, { path, readFile }: Files): string {
  const data = textAt(of, `${name}-data`);
  if (data !== '') return Buffer.from(data, 'base64').toString();
  const file = textAt(of, name);
  return file === '' ? '' : readFile(resolve(dirname(path), file));
}

/** Drops the empty strings. */
const given = <T extends Readonly<Record<string, string>>>(texts: T): Partial<T> =>
  Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== '')) as Partial<T>;
