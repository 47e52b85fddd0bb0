import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, client, Kubectl, temporaryFolder } from '../../kit/cluster.ts';
import type { Running } from '../../kit/process.ts';
import { leaderOf, SKIP, startControllerManager } from './kit.ts';

const WORKLOADS = ['Deployment', 'DaemonSet', 'StatefulSet'].map((kind) => {
  const labels = { app: kind };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'a', args: ['a && b'] }] } };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name: 'a' },
    spec: { selector: { matchLabels: labels }, template },
  };
});

test('no workload rolls out when kube-controller-manager and Keelson replace each other', { skip: SKIP }, async (t) => {
  const folder = await temporaryFolder();
  const cluster = await Cluster.start(join(folder.path, 'data'), ['--members', '1', '--nodes', '1']);
  let manager: Running | undefined;
  t.after(async () => {
    await manager?.stop();
    await cluster.stop();
    await folder.remove();
  });
  const kubectl = new Kubectl(client('KUBECTL_NEW'), cluster.endpoints.kubeconfig, join(folder.path, 'cache'));
  const run = (namespace: string, line: string, input?: string): Promise<string> =>
    kubectl.ok(['-n', namespace, ...line.split(' ')], input);
  /** Applies the workloads, and returns their dependents after the controllers have seen this generation. */
  const deploy = async (namespace: string, revisionHistoryLimit: number): Promise<string> => {
    const items = [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
      ...WORKLOADS.map((one) => ({ ...one, spec: { ...one.spec, revisionHistoryLimit } })),
    ];
    await run(namespace, 'apply --validate=false -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await run(namespace, 'rollout status deployments,daemonsets,statefulsets --timeout=90s');
    return run(namespace, 'get pods,replicasets,controllerrevisions -o custom-columns=:metadata.name,:metadata.uid');
  };
  const setIn = (namespace: string): Promise<string> => run(namespace, 'get replicasets -o name');

  const ours = await deploy('ours', 5);
  manager = await startControllerManager(cluster, join(folder.path, 'manager'), { contentType: 'application/json' });
  await leaderOf(kubectl, 'kube-controller-manager');
  const theirs = await deploy('theirs', 5);
  assert.notEqual(await setIn('theirs'), await setIn('ours'), 'the two hash a template differently');
  assert.equal(await deploy('ours', 6), ours);

  await manager.stop('SIGKILL');
  await run('kube-system', 'delete lease kube-controller-manager');
  assert.equal(await deploy('theirs', 6), theirs);
});
