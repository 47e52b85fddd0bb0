import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { THREAD_LIMITS } from '../../apiserver/controllers/thread/limits.ts';
import { Cluster, client, Kubectl, temporaryFolder } from '../kit/cluster.ts';

it('a Deployment that makes a cluster large is completed on the thread of the workloads', async (t) => {
  const folder = await temporaryFolder();
  let cluster: Cluster | undefined;
  t.after(async () => {
    await cluster?.stop();
    await folder.remove();
  });
  cluster = await Cluster.start(join(folder.path, 'data'), ['--members', '1', '--nodes', '20']);
  const kubectl = new Kubectl(client('KUBECTL'), cluster.endpoints.kubeconfig, join(folder.path, 'cache'));
  const logs = join(cluster.dataDir, 'logs');
  const threadsStarted = async (): Promise<number> => {
    const texts = await Promise.all((await readdir(logs)).map((name) => readFile(join(logs, name), 'utf8')));
    return texts.join('').split('starting a thread for the workload controllers').length - 1;
  };
  assert.equal(await threadsStarted(), 0);
  const replicas = THREAD_LIMITS.largeObjects + 500;
  await kubectl.ok(['create', 'deployment', 'web', '--image=nginx', `--replicas=${replicas}`]);
  await kubectl.ok(['rollout', 'status', 'deployment/web', '--timeout=180s']);
  assert.equal(await threadsStarted(), 1);
  // A Pod that both threads had created would have been deleted again.
  assert.equal(await kubectl.ok(['get', 'events', '--field-selector=reason=SuccessfulDelete', '-o', 'name']), '');
  const addresses = await kubectl.ok(['get', 'pods', '-o', 'jsonpath={.items[*].status.podIP}']);
  assert.equal(new Set(addresses.split(' ')).size, replicas);
});
