import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { MasterAddress } from '../../base/usage-report.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { KubeClient } from '../../kube-client/client.ts';
import { kubeconfigPaths } from '../../kube-client/kubeconfig.ts';
import { UsageReader } from '../../kube-client/usage/reader.ts';
import { using } from '../../server/host/wait.ts';
import { type MasterPaths, pathsOf, readRecord, storeAccess } from '../../server/master/state/directory.ts';
import { listMasters } from '../../server/master/state/registration.ts';
import { type ClusterChoice, findDataDirectory, readKubeconfig } from '../flags/kubeconfig.ts';
import type { Endpoints } from '../up/endpoints.ts';

/** Returns a reader for the cluster that the flags select. Errors: UsageError. */
export async function connect(
  choice: ClusterChoice,
  timeoutMs: number,
): Promise<{ readonly reader: UsageReader; readonly close: () => void }> {
  const { apiServers, identity } = readKubeconfig(choice);
  const paths = findDataDirectory(choice) ?? pathsOf(dirname(kubeconfigPaths(choice)[0] ?? ''));
  // The directory is only a hint: a kubeconfig may be anywhere, and its user may be unable to read the rest.
  const servers = await serversOf(paths, { url: apiServers.urls[0], timeoutMs }).catch(() => undefined);
  const api = new KubeClient(apiServers, identity);
  return { reader: new UsageReader(api, { servers, timeoutMs }), close: () => api.close() };
}

/**
 * Returns the API servers that a data directory knows, if `url` leads to its cluster. A master thereby finds the others
 * while its own API server is down.
 */
async function serversOf(
  paths: MasterPaths,
  { url, timeoutMs }: { readonly url: string | undefined; readonly timeoutMs: number },
): Promise<readonly MasterAddress[] | undefined> {
  const record = readRecord(paths);
  if (record === undefined) {
    const { server, apiservers, members } = JSON.parse(
      readFileSync(join(paths.root, 'endpoints.json'), 'utf8'),
    ) as Endpoints;
    return server === url ? apiservers.map(({ url }, i) => ({ name: members[i]?.name ?? url, url })) : undefined;
  }
  if (record.apiUrl !== url) return undefined;
  const access = storeAccess(paths, record);
  const askMember = (endpoint: string): Promise<readonly MasterAddress[]> =>
    using(connectKvClient({ ...access, endpoints: [endpoint] }), (kv) => listMasters(kv, record, { timeoutMs }));
  return Promise.any(access.endpoints.map(askMember));
}
