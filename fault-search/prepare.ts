import { messageOf } from '../base/error-message.ts';
import { readManifests } from '../embed/manifest-files.ts';
import { itemsOf } from '../embed/manifests.ts';
import { startCluster } from '../embed/start-cluster.ts';
import { connectKvClient } from '../etcd-client/grpc-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../proto/gen/etcd.ts';
import { CannotTest } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { PreparedState, Settings } from './settings.ts';

/** The keys of objects that depend on neither the time nor a cluster's addresses and certificates. */
const REUSABLE =
  /^\/registry\/(?:apiextensions\.k8s\.io|apiregistration\.k8s\.io|clusterroles|clusterrolebindings|flowschemas|prioritylevelconfigurations|priorityclasses)\//;

/** Reports whether an object of the manifests is part of the prepared state. */
export const isPrepared = ({ kind }: { readonly kind?: unknown }): boolean => kind === 'CustomResourceDefinition';

/** Rethrows an error of the start of a cluster as CannotTest. */
export const cannotStart = (error: unknown): never => {
  throw new CannotTest(`the cluster did not start: ${messageOf(error)}`);
};

/** Installs a test's CRDs on one cluster, and returns the state with which its runs start. Errors: CannotTest. */
export async function prepareState({ manifests: paths, deploy, apiServerFlags }: Settings): Promise<PreparedState> {
  const manifests = (await readManifests(paths).catch(cannotStart)).flatMap((one) => itemsOf(one));
  const deployed = (await deploy?.release())?.objects ?? [];
  const cluster = await startCluster({ nodes: 0, flags: apiServerFlags }).catch(cannotStart);
  const kv = connectKvClient({ endpoints: cluster.etcdEndpoints });
  try {
    await cluster.apply(manifests.filter(isPrepared)).catch(cannotStart);
    await cluster.apply(deployed.filter(isPrepared)).catch((error: unknown) => {
      throw new CannotTest(`--deploy: ${messageOf(error)}`);
    });
    const request = { ...EMPTY_RANGE_REQUEST, key: '/registry/', rangeEnd: '/registry0' };
    const { kvs } = await kv.range(request, { timeoutMs: RUNNER_LIMITS.catchUpMs });
    const rows = kvs.map((row) => decodeKeyValue(row)).filter(({ key }) => REUSABLE.test(key));
    return {
      rows: rows.map(({ key, value }) => ({ key, value })),
      manifests: manifests.filter((one) => !isPrepared(one)),
    };
  } finally {
    await kv.close();
    await cluster.stop();
  }
}
