import { dirname, resolve } from 'node:path';
import { pemText, userText } from '../../io/user-text.ts';
import { at, isArray, type Json, textAt } from '../scheme/json.ts';
import { TextError } from '../scheme/json-text.ts';
import { parseYamlDocuments } from '../scheme/yaml-text.ts';
import { withoutCredentials } from './webhook-url.ts';

/** A kubeconfig file. Nothing in this module runs a program; only `kube-client/` runs exec plugins. */
export interface KubeconfigFile {
  readonly path: string;
  readonly text: string;
  /** Reads the file that `field` names, by its absolute path. */
  readFile(path: string, field: string): Uint8Array;
  /** Returns the caller's error for a problem in this file. */
  createError(problem: string): Error;
}

/** A named cluster, user or context. Its relative paths start at the directory of its own file. */
export interface Entry {
  readonly name: string;
  readonly value: Json;
  readonly file: KubeconfigFile;
}

type EntryKind = 'cluster' | 'user' | 'context';

/** The entries of merged files, in the order of precedence. */
export type Kubeconfig = Readonly<Record<EntryKind, readonly Entry[]>> & { readonly currentContext: string };

/** Merges files: the first that sets a name or the current context wins. Source: client-go tools/clientcmd. */
export function parseKubeconfig(files: readonly KubeconfigFile[]): Kubeconfig {
  const documents = files.map((file) => ({ file, root: parseFile(file) }));
  const entriesOf = (kind: EntryKind): readonly Entry[] =>
    documents.flatMap(({ file, root }) => {
      const items = at(root, `${kind}s`);
      return (isArray(items) ? items : []).map((item) => ({
        name: nameAt(item, 'name'),
        value: at(item, kind) ?? {},
        file,
      }));
    });
  const currentContext = documents.map(({ root }) => nameAt(root, 'current-context')).find((name) => name !== '') ?? '';
  return { currentContext, cluster: entriesOf('cluster'), user: entriesOf('user'), context: entriesOf('context') };
}

function parseFile(file: KubeconfigFile): Json {
  try {
    const [root = null] = parseYamlDocuments(file.text);
    return root;
  } catch (error) {
    throw error instanceof TextError ? file.createError(error.message) : error;
  }
}

/** Returns a name, which YAML may have read as a number or a boolean. */
function nameAt(value: Json, field: string): string {
  const name = at(value, field) ?? '';
  return typeof name === 'object' ? '' : String(name);
}

/** Returns the current context with its cluster and user. The entry of an anonymous user is empty. */
export function selectContext(
  config: Kubeconfig,
  { createError, mayLackUser = false }: Pick<KubeconfigFile, 'createError'> & { readonly mayLackUser?: boolean },
): Readonly<Record<EntryKind, Entry>> {
  const find = (kind: EntryKind, name: string, fallback?: Entry): Entry => {
    const found = config[kind].find((entry) => entry.name === name) ?? fallback;
    if (found !== undefined) return found;
    const isUnset = kind === 'context' && name === '';
    throw createError(isUnset ? 'no current-context is set' : `${kind} ${JSON.stringify(name)} does not exist`);
  };
  const context = find('context', config.currentContext);
  const name = nameAt(context.value, 'user');
  const anonymous = name === '' || mayLackUser ? { ...context, name, value: {} } : undefined;
  return { context, cluster: find('cluster', nameAt(context.value, 'cluster')), user: find('user', name, anonymous) };
}

/** The settings of a cluster entry. Absent ones are empty. */
export interface ClusterFields extends Readonly<Record<'server' | 'ca' | 'serverName' | 'proxy', string>> {
  readonly isInsecure: boolean;
}

/** Reads a cluster and its CA. `defaultScheme` completes a server of the form `host:port`. */
export function readCluster(cluster: Entry, defaultScheme = ''): ClusterFields {
  const { value, file } = cluster;
  const written = textAt(value, 'server');
  const server = written.includes('/') ? written : defaultScheme + written;
  if (!/^https?:\/\/./i.test(server) || !URL.canParse(server))
    throw file.createError(`${JSON.stringify(withoutCredentials(written))} is not a server URL`);
  return {
    server,
    ca: readPem(cluster, 'certificate-authority'),
    serverName: textAt(value, 'tls-server-name'),
    proxy: textAt(value, 'proxy-url'),
    isInsecure: at(value, 'insecure-skip-tls-verify') === true,
  };
}

/** The static credentials of a user entry. Absent ones are empty; `authorization` is the value of that header. */
export type UserFields = Readonly<Record<'cert' | 'key' | 'token' | 'tokenFile' | 'authorization', string>>;

/** Reads a user and the files that it names. `tokenFile` takes precedence over `token`, if it can be read. */
export function readUser(user: Entry): UserFields {
  const { value, file } = user;
  const tokenFile = pathAt(user, 'tokenFile');
  const username = textAt(value, 'username');
  let token = textAt(value, 'token');
  try {
    if (tokenFile !== '') token = readToken(file, tokenFile) || token;
  } catch (error) {
    if (token === '') throw error;
  }
  const basic = username && `Basic ${Buffer.from(`${username}:${textAt(value, 'password')}`).toString('base64')}`;
  const cert = readPem(user, 'client-certificate');
  const key = readPem(user, 'client-key');
  return { cert, key, token, tokenFile, authorization: token === '' ? basic : `Bearer ${token}` };
}

/** Returns the absolute form of the path in a field, or '' if there is none. */
export function pathAt({ value, file }: Entry, ...field: readonly string[]): string {
  const path = textAt(value, ...field);
  return path && resolve(dirname(file.path), path);
}

/** Returns the token in a file that a kubeconfig names. */
function readToken(file: KubeconfigFile, path: string): string {
  const read = userText(file.readFile(path, 'tokenFile'));
  if ('fault' in read) throw file.createError(`tokenFile ${path}: ${read.fault}`);
  return read.text.trim();
}

/** Returns the text that a field embeds or names, or '' if there is none. */
export function readPem(entry: Entry, field: string): string {
  const data = textAt(entry.value, `${field}-data`);
  const path = pathAt(entry, field);
  return data === '' ? path && pemText(entry.file.readFile(path, field)) : pemText(Buffer.from(data, 'base64'));
}

/** Drops the empty strings. */
export const withoutEmpty = <T extends Readonly<Record<string, string>>>(texts: T): Partial<T> =>
  Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== '')) as Partial<T>;
