import { join } from 'node:path';
import { after, before } from 'node:test';
import { Cluster, client, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { kubectlSuite } from './kubectl-suite.ts';

/** The newest kubectl on `keelson up`. real-etcd.test.ts runs the same suite with the oldest. */

let folder: { readonly path: string; remove(): Promise<void> };
let cluster: Cluster;
let kubectl: Kubectl;

before(async () => {
  folder = await temporaryFolder();
  // Without nodes there are no metrics.
  cluster = await Cluster.start(join(folder.path, 'data'), ['--nodes', '0']);
  kubectl = new Kubectl(client('KUBECTL_NEW'), cluster.endpoints.kubeconfig, join(folder.path, 'cache'));
});
after(async () => {
  await cluster?.stop();
  await folder?.remove();
});

kubectlSuite('k136', () => kubectl);
