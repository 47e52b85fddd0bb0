import { basename } from 'node:path';
import { at, isArray, isObject, type Json, textAt } from '../apiserver/scheme/json.ts';
import {
  type ClusterFields,
  type Entry,
  pathAt,
  readUser,
  withoutEmpty,
} from '../apiserver/webhooks/kubeconfig-entries.ts';
import { certificatesOf, checkKeyPair, privateKeyOf } from '../pki/pem.ts';
import type { Identity } from './access.ts';
import type { ExecPlugin } from './exec-plugin.ts';

const EXEC_GROUP = 'client.authentication.k8s.io';

/** Reads the credentials of a kubeconfig's user. Errors: PemError, and that of the user's file. */
export function readIdentity(user: Entry, cluster: Entry & ClusterFields): Identity {
  const { cert, key, token, tokenFile, authorization } = readUser(user);
  const exec = isObject(at(user.value, 'exec')) ? readExec(user, cluster) : undefined;
  // As in client-go, only a TLS server gets credentials, and a plugin runs only if there are no others.
  if (!/^https:/i.test(cluster.server)) return { headers: readImpersonation(user) };
  const needsExec = exec !== undefined && cert + authorization === '';
  return {
    ...(cert !== '' && checkCertificate({ cert, key }, user.file.path)),
    ...withoutEmpty({ token: token || readProviderToken(user), tokenFile }),
    ...(needsExec && { exec }),
    headers: { ...(token === '' && withoutEmpty({ authorization })), ...readImpersonation(user) },
  };
}

function checkCertificate({ cert, key }: { readonly cert: string; readonly key: string }, path: string): Identity {
  const certificatePem = certificatesOf(cert, 'client-certificate', path);
  const keyPem = privateKeyOf(key, 'client-key', path);
  checkKeyPair({ certificatePem, keyPem }, path);
  return { cert: certificatePem, key: keyPem };
}

/** Returns the token that kubectl has stored for `oidc`, the only provider that it still has. */
function readProviderToken({ value, file }: Entry): string {
  const provider = at(value, 'auth-provider');
  if (!isObject(provider)) return '';
  const token = textAt(provider, 'config', 'id-token');
  if (textAt(provider, 'name') === 'oidc' && token !== '') return token;
  throw file.createError('the only supported auth-provider is oidc with an id-token; use an exec plugin');
}

function readImpersonation(user: Entry): Record<string, string[]> {
  const extra = at(user.value, 'as-user-extra');
  const all: readonly (readonly [string, readonly Json[]])[] = [
    ['user', [textAt(user.value, 'as')]],
    ['uid', [textAt(user.value, 'as-uid')]],
    ['group', listAt(user, 'as-groups')],
    ...Object.keys(isObject(extra) ? extra : {}).map(
      (name) => [`extra-${encodeURIComponent(name)}`, listAt(user, 'as-user-extra', name)] as const,
    ),
  ];
  const given = all.filter(([, values]) => values.some((value) => value !== ''));
  if (given.length > 0 && textAt(user.value, 'as') === '')
    throw user.file.createError('impersonation needs a user name in "as"');
  // Node writes headers as latin1, and servers read them as UTF-8.
  const encode = (value: Json): string => Buffer.from(String(value)).toString('latin1');
  return Object.fromEntries(given.map(([name, values]) => [`impersonate-${name}`, values.map(encode)]));
}

function readExec(user: Entry, cluster: Entry & ClusterFields): ExecPlugin {
  const field = (name: string): string => textAt(user.value, 'exec', name);
  const createError = (problem: string): Error => user.file.createError(`user "${user.name}": exec.${problem}`);
  const command = field('command');
  const apiVersion = field('apiVersion');
  if (command === '') throw createError('command is required');
  const isBeta = apiVersion === `${EXEC_GROUP}/v1beta1`;
  if (!isBeta && apiVersion !== `${EXEC_GROUP}/v1`) throw createError(`apiVersion must be ${EXEC_GROUP}/v1 or v1beta1`);
  const interactiveMode = field('interactiveMode') || (isBeta ? 'IfAvailable' : '');
  if (interactiveMode !== 'Never' && interactiveMode !== 'IfAvailable' && interactiveMode !== 'Always')
    throw createError('interactiveMode must be Never, IfAvailable or Always');
  return {
    apiVersion,
    command: basename(command) === command ? command : pathAt(user, 'exec', 'command'),
    args: listAt(user, 'exec', 'args').map(String),
    env: Object.fromEntries(listAt(user, 'exec', 'env').map((one) => [textAt(one, 'name'), textAt(one, 'value')])),
    interactiveMode,
    installHint: field('installHint'),
    ...(at(user.value, 'exec', 'provideClusterInfo') === true && { cluster: describeCluster(cluster) }),
  };
}

function describeCluster(cluster: Entry & ClusterFields): object {
  const { server, serverName, ca, proxy, isInsecure } = cluster;
  const extension = listAt(cluster, 'extensions').find((one) => textAt(one, 'name') === `${EXEC_GROUP}/exec`);
  const caData = Buffer.from(ca).toString('base64');
  return {
    ...withoutEmpty({
      server,
      'tls-server-name': serverName,
      'certificate-authority-data': caData,
      'proxy-url': proxy,
    }),
    ...(isInsecure && { 'insecure-skip-tls-verify': true }),
    config: at(extension, 'extension') ?? null,
  };
}

function listAt({ value }: Entry, ...field: readonly string[]): readonly Json[] {
  const list = at(value, ...field);
  return isArray(list) ? list : [];
}
