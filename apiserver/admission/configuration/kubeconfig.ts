import { textAt } from '../../scheme/json.ts';
import {
  type Entry,
  type KubeconfigFile,
  parseKubeconfig,
  pathAt,
  readCluster,
  readUser,
  selectContext,
  withoutEmpty,
} from '../../webhooks/kubeconfig-entries.ts';
import { followCredentials } from '../../webhooks/kubeconfig-file.ts';
import { ConfigurationError } from './error.ts';
import type { Credentials, ReadFile, WebhookAccess, WebhookCredentials } from './settings.ts';

/**
 * Reads a webhook's address and client credentials from a kubeconfig's current context. Credential plugins and helpers
 * are not run. Errors: ConfigurationError. Source: apiserver pkg/util/webhook LoadKubeconfig.
 */
export function webhookAccess(path: string, readFile: ReadFile): WebhookAccess {
  const file = openFile(path, readFile);
  const { cluster, user } = selectContext(parseKubeconfig([file]), file);
  const { server: url, ca, serverName, isInsecure } = readCluster(cluster);
  return {
    url,
    ...withoutEmpty({ ca, serverName }),
    ...credentialsOf(user, cluster),
    ...(isInsecure && { isUnverified: true }),
  };
}

/**
 * Reads all users of a kubeconfig. Their names select the webhooks that they apply to. Errors: ConfigurationError.
 * Source: apiserver pkg/util/webhook NewDefaultAuthenticationInfoResolver.
 */
export function webhookCredentials(path: string, readFile: ReadFile): WebhookCredentials {
  const config = parseKubeconfig([openFile(path, readFile)]);
  const users = Object.fromEntries(config.user.map((user) => [user.name, credentialsOf(user)]));
  const current = textAt(config.context.find(({ name }) => name === config.currentContext)?.value, 'user');
  return { users, ...withoutEmpty({ current }) };
}

function openFile(path: string, readFile: ReadFile): KubeconfigFile {
  const createError = (problem: string): Error => new ConfigurationError(`${path}: ${problem}`);
  const read: KubeconfigFile['readFile'] = (named, field) =>
    Buffer.from(readFile(named, field === 'tokenFile' ? undefined : 'pem'));
  return { path, text: readFile(path), readFile: read, createError };
}

function credentialsOf(user: Entry, cluster?: Entry): Credentials {
  const { cert, key, authorization } = readUser(user);
  const files = [
    pathAt(user, 'tokenFile'),
    pathAt(user, 'client-certificate'),
    cluster && pathAt(cluster, 'certificate-authority'),
  ];
  return {
    ...withoutEmpty({ cert, key, authorization }),
    ...(files.some(Boolean) && { renewed: followCredentials(user, cluster) }),
  };
}
