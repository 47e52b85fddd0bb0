/** Keeps a program under test away from the clusters that its developer can reach. */

import { existsSync } from 'node:fs';
import { mkdir, readdir, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** With these, client libraries, etcdctl, Helm, Terraform and Ansible would find another cluster. */
const OTHER_CLUSTERS =
  /^(?:(?:PYKUBE_)?KUBERNETES_(?:SERVICE_|MASTER)|ETCDCTL_|HELM_KUBE|K8S_AUTH_|KUBE_(?:CONFIG_PATH|CTX|HOST))/;

/** Compilers would rebuild all dependencies if these folders of the home directory had another path. */
const BUILD_FOLDERS = { GOPATH: 'go', CARGO_HOME: '.cargo' };

/**
 * Creates a home directory whose `.kube/config` is `kubeconfig`, for programs that ignore KUBECONFIG. Its other entries
 * are links to those of the real one, so that compilers and version managers work.
 */
export async function createHome(path: string, kubeconfig: string): Promise<void> {
  const real = homedir();
  await mkdir(join(path, '.kube'), { recursive: true, mode: 0o700 });
  await symlink(kubeconfig, join(path, '.kube', 'config'));
  const names = (await readdir(real).catch(() => [])).filter((name) => name !== '.kube');
  await Promise.all(names.map((name) => symlink(join(real, name), join(path, name))));
}

/** Returns the variables with which every default leads to the kubeconfig of a home from `createHome`. */
export function isolatedEnvironment(
  environment: NodeJS.ProcessEnv,
  { home, kubeconfig }: { readonly home: string; readonly kubeconfig: string },
): NodeJS.ProcessEnv {
  const folders = Object.entries(BUILD_FOLDERS).map(([name, folder]) => [name, join(homedir(), folder)] as const);
  return {
    ...Object.fromEntries(folders.filter(([, folder]) => existsSync(folder))),
    ...Object.fromEntries(Object.entries(environment).filter(([name]) => !OTHER_CLUSTERS.test(name))),
    HOME: home,
    KUBECONFIG: kubeconfig,
    USE_EXISTING_CLUSTER: 'false',
  };
}
