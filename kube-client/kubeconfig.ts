import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, resolve } from 'node:path';
import { textAt } from '../apiserver/scheme/json.ts';
import {
  type ClusterFields,
  type KubeconfigFile,
  parseKubeconfig,
  readCluster,
  selectContext,
  withoutEmpty,
} from '../apiserver/webhooks/kubeconfig-entries.ts';
import { messageOf } from '../base/error-message.ts';
import { nodeFiles } from '../io/node/files.ts';
import { userText } from '../io/user-text.ts';
import { certificatesOf, PemError } from '../pki/pem.ts';
import type { ApiServers, Identity } from './access.ts';
import { findShapeProblem } from './kubeconfig-shape.ts';
import { readIdentity } from './kubeconfig-user.ts';

/** The values of kubectl's flags with these names. An empty one counts as absent. */
export interface KubeconfigChoice {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
}

/** The server, the credentials and the namespace of a context. */
export interface KubeContext {
  readonly apiServers: ApiServers;
  readonly identity: Identity;
  readonly namespace: string;
}

/** Thrown for an unusable kubeconfig. The message is one line that names the file, and quotes no credentials. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError';
}

/** Reads a context as kubectl does: from the given file, KUBECONFIG, or ~/.kube/config. Errors: KubeconfigError. */
export function loadKubeconfig(choice: KubeconfigChoice, environment = process.env): KubeContext {
  const paths = kubeconfigPaths(choice, environment);
  const files = paths.map(openFile);
  const config = parseKubeconfig(files);
  for (const { text, createError } of files) {
    const problem = findShapeProblem(text);
    if (problem !== undefined) throw createError(problem);
  }
  const { context, cluster, user } = selectContext(
    { ...config, currentContext: choice.context || config.currentContext },
    { createError: (problem) => new KubeconfigError(`${paths.join(delimiter)}: ${problem}`), mayLackUser: true },
  );
  const fields = readCluster(cluster, 'http://');
  try {
    return {
      apiServers: serversOf(fields, cluster.file),
      identity: readIdentity(user, { ...cluster, ...fields }),
      namespace: textAt(context.value, 'namespace') || 'default',
    };
  } catch (error) {
    throw error instanceof PemError ? new KubeconfigError(error.message) : error;
  }
}

/** Returns the files to merge. Missing files of KUBECONFIG are left out, unless all are missing. */
export function kubeconfigPaths({ kubeconfig }: KubeconfigChoice, environment = process.env): readonly string[] {
  if (kubeconfig) return [resolve(kubeconfig)];
  const listed = (environment['KUBECONFIG'] ?? '').split(delimiter).flatMap((path) => (path ? resolve(path) : []));
  if (listed.length === 0) return [resolve(homedir(), '.kube', 'config')];
  return listed.some(existsSync) ? listed.filter(existsSync) : listed;
}

function openFile(path: string): KubeconfigFile {
  const createError = (problem: string): Error => new KubeconfigError(`${path}: ${problem}`);
  const read = userText(readBytes(path));
  if ('fault' in read) throw createError(read.fault);
  return { path, text: read.text, createError, readFile: readBytes };
}

/** Reads a file of credentials. Errors: KubeconfigError. */
export function readBytes(path: string): Buffer {
  try {
    return nodeFiles.read(path);
  } catch (error) {
    throw new KubeconfigError(`cannot read ${path}: ${messageOf(error).split(', ')[0]}`, { cause: error });
  }
}

function serversOf({ server, ca, serverName, proxy, isInsecure }: ClusterFields, file: KubeconfigFile): ApiServers {
  if (isInsecure && ca !== '')
    throw file.createError('insecure-skip-tls-verify cannot be combined with a certificate-authority');
  if (proxy !== '' && !(/^(?:https?|socks5):\/\/./.test(proxy) && URL.canParse(proxy)))
    throw file.createError('proxy-url must be an http, https or socks5 URL');
  return {
    urls: [server.replace(/\/*(?:[?#].*)?$/, '')],
    ...withoutEmpty({ ca: ca && certificatesOf(ca, 'certificate-authority', file.path), serverName }),
    ...(isInsecure && { isInsecure }),
    ...(proxy !== '' && { proxy: new URL(proxy) }),
  };
}
