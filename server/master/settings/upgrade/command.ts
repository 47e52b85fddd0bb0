/** `keelson upgrade` on one machine. */
import type { Release } from '../../../../apiserver/scheme/releases.ts';
import { yaml } from '../../../../apiserver/scheme/yaml-library.ts';
import { kubernetesVersionOf } from '../../../../apiserver/version.ts';
import { connectKvClient } from '../../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { KubeClient } from '../../../../kube-client/client.ts';
import { askUsage } from '../../../../kube-client/usage/ask.ts';
import { CALL } from '../../../membership/steps.ts';
import { adminAccess, apiOf, editConfigMap } from '../../state/admin-api.ts';
import { runAudited } from '../../state/audit/queue.ts';
import { type MasterPaths, pathsOf, requireRecord, storeAccess } from '../../state/directory.ts';
import { listMasters } from '../../status/api-servers.ts';
import { withChangeIo } from '../commands.ts';
import { SETTINGS_LIMITS } from '../limits.ts';
import { changeRelease, type Upgrade } from './change.ts';
import type { UpgradeIo } from './check.ts';

/** Changes the cluster's Kubernetes release through the master in `root`. Errors: UsageError, ExitError. */
export function upgrade(
  root: string,
  { to, isDryRun, say }: { readonly to: Release; readonly isDryRun: boolean; readonly say: UpgradeIo['say'] },
): Promise<Upgrade> {
  const paths = pathsOf(root);
  const run = (): Promise<Upgrade> =>
    withChangeIo(root, say, async (base) => {
      const others: KvClient[] = [];
      const connect = (endpoints: readonly string[]): KvClient => {
        const kv = connectKvClient({ ...storeAccess(paths, requireRecord(paths)), endpoints });
        others.push(kv);
        return kv;
      };
      const io = { ...base, root, connect, askServers: () => askServers(paths, base.kv) };
      const publish = (release: Release): Promise<void> => publishToKubeadm(paths, release);
      return changeRelease(io, to, { isDryRun, publish }).finally(() => Promise.all(others.map((kv) => kv.close())));
    });
  if (isDryRun) return run();
  const detailsOf = ({ from, outcome }: Upgrade) => ({ from, outcome });
  return runAudited(root, { verb: 'post', path: 'upgrade', details: { to }, detailsOf }, run);
}

async function askServers(paths: MasterPaths, kv: KvClient): ReturnType<UpgradeIo['askServers']> {
  const access = adminAccess(paths);
  const answers = (await listMasters(kv, requireRecord(paths), CALL)).map(async ({ name, url }) => {
    if (url === undefined) return [];
    const api = new KubeClient({ ...access, urls: [url] }, access);
    const answer = await askUsage(api, { url, timeoutMs: SETTINGS_LIMITS.respondMs }).finally(() => api.close());
    return [[name, answer] as const];
  });
  return new Map((await Promise.all(answers)).flat());
}

/** `kubeadm join` and `kubeadm upgrade node` read the control plane's version here. */
function publishToKubeadm(paths: MasterPaths, release: Release): Promise<void> {
  return editConfigMap(apiOf(paths), 'kube-system/kubeadm-config', (data) => {
    const document = yaml().parseDocument(data['ClusterConfiguration'] ?? '');
    if (document.errors.length > 0 || !document.has('kubernetesVersion')) return data;
    document.set('kubernetesVersion', kubernetesVersionOf(release));
    return { ...data, ClusterConfiguration: document.toString() };
  });
}
