// Runs a kubeadm cluster with a real node until it is interrupted, for trying docs/replacing/kubernetes.md by hand.
// Usage, as root, after `export $(bash test/conformance/clients.sh --env)`:
//   node dist/test/conformance/kubeadm/main.js [--masters N] [--external-etcd] [--no-node]
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { createNetwork } from '../../kit/hosts.ts';
import { joinNode, startKubeadmCluster } from './cluster.ts';

const { values } = parseArgs({
  options: {
    masters: { type: 'string', default: '3' },
    'external-etcd': { type: 'boolean' },
    'no-node': { type: 'boolean' },
  },
});
const interrupted = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
const folder = await mkdtemp(join(tmpdir(), 'keelson-kubeadm-'));
const network = await createNetwork(Number(values.masters));
try {
  const masters = await startKubeadmCluster(network, { folder, isEtcdExternal: values['external-etcd'] === true });
  if (!values['no-node']) await joinNode(network, masters[0]);
  const lines = masters.map(({ enter }) => `  ${enter} kubectl get nodes\n`);
  process.stdout.write(
    `The cluster is ready. Run commands on its masters, and stop what you start there:\n${lines.join('')}`,
  );
  await interrupted;
} finally {
  await network.close();
  await rm(folder, { recursive: true, force: true, maxRetries: 5 });
}
