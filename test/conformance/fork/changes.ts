import type { Cluster } from '../../../embed/keelson.d.ts';
import type { DiffReport } from '../../../history/reports.ts';
import { ask } from '../../embed/ask.ts';

/** Matches the objects that every fork rewrites for its own CA, address and release: see docs/testing/fork.md. */
const OWN =
  /^(?:ConfigMap\/kube-system\/extension-apiserver-authentication|Endpoint(?:s|Slice)\/default\/kubernetes|ClusterTrustBundle\/.*:kube-apiserver-serving:.*)$/;

/** Returns the other objects that have changed since the copy, by `KIND/NAMESPACE/NAME`. */
export async function changesIn({ kubeconfig, fork }: Cluster): Promise<Record<string, DiffReport['objects'][number]>> {
  const { status, body } = await ask(kubeconfig, 'GET', `/keelson/v1/diff?since=${fork?.copyRevision}`);
  if (status !== 200) throw new Error(String(body['message']));
  const all = (body as unknown as DiffReport).objects.map(
    (one) => [`${one.kind}/${one.namespace}/${one.name}`, one] as const,
  );
  return Object.fromEntries(all.filter(([name]) => !OWN.test(name)));
}
