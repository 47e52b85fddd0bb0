// Forks the snapshot and the API of a real kubeadm cluster with a real node, and compares a drain on all three. The forks'
// clocks are advanced by five minutes. With KEELSON_TEST_FORK_WAIT=1, those minutes pass in real time.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Cluster } from '../../../embed/keelson.d.ts';
import { startCluster } from '../../../embed/start-cluster.ts';
import { client, Kubectl, temporaryFolder } from '../../kit/cluster.ts';
import { createNetwork } from '../../kit/hosts.ts';
import { output } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { joinNode, type KubeadmMaster, startKubeadmCluster } from '../kubeadm/cluster.ts';
import { changesIn } from './changes.ts';

const FIVE_MINUTES_MS = 300_000;
const PATIENT = { timeoutMs: 240_000, everyMs: 2_000 };

const folder = await temporaryFolder();
const network = await createNetwork(1);
const forks: Cluster[] = [];
let master: KubeadmMaster;
after(async () => {
  await Promise.all(forks.map((fork) => fork.stop()));
  await network.close();
  await folder.remove();
});

type Run = (args: string, input?: string) => Promise<string>;
const real: Run = (args, input) => output(master.shell(`kubectl ${args}`, input));
const runOn = ({ kubeconfig }: Cluster): Run => {
  const kubectl = new Kubectl(client('KUBECTL_NEW'), kubeconfig, join(folder.path, 'cache'));
  return (args) => kubectl.ok(args.split(' '));
};

const pod = (spec = '', cpu = '0'): string =>
  `{terminationGracePeriodSeconds: 1, ${spec} containers: [{name: main, image: "localhost/busybox:1", resources: {requests: {cpu: ${cpu}}}}]}`;
const workload = (kind: string, name: string, spec: string, podSpec: string): string =>
  `{apiVersion: apps/v1, kind: ${kind}, metadata: {name: ${name}}, spec: {${spec} selector: {matchLabels: {app: ${name}}},
    template: {metadata: {labels: {app: ${name}}}, spec: ${podSpec}}}}`;
const PINNED = 'nodeSelector: {kubernetes.io/hostname: node1},';
const object = (apiVersion: string, kind: string, name: string, rest: string): string =>
  `{apiVersion: ${apiVersion}, kind: ${kind}, metadata: {name: ${name}}, ${rest}}`;

const OBJECTS = [
  workload('Deployment', 'web', 'replicas: 3,', pod('', '200m')),
  workload('Deployment', 'pinned', '', pod(PINNED)),
  workload('StatefulSet', 'db', '', pod('nodeSelector: {disk: ssd}, tolerations: [{key: db, operator: Exists}],')),
  workload('StatefulSet', 'cache', '', pod('nodeSelector: {disk: ssd},')),
  workload('DaemonSet', 'agent', '', pod(PINNED)),
  object('v1', 'Service', 'web', 'spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80}]}'),
  object('v1', 'Secret', 'password', 'stringData: {password: hunter2}'),
  object('v1', 'Pod', 'foreign', `spec: ${pod('schedulerName: other,')}`),
  object(
    'v1',
    'PersistentVolumeClaim',
    'data',
    'spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}',
  ),
  object('policy/v1', 'PodDisruptionBudget', 'web', 'spec: {maxUnavailable: 3, selector: {matchLabels: {app: web}}}'),
  object(
    'autoscaling/v1',
    'HorizontalPodAutoscaler',
    'web',
    'spec: {maxReplicas: 9, targetCPUUtilizationPercentage: 10, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}',
  ),
  '{apiVersion: v1, kind: ConfigMap, metadata: {name: owned, ownerReferences: [{apiVersion: acme.io/v1, kind: Gone, name: a, uid: a}]}}',
];

/** A Node without a kubelet. The real scheduler uses it until the grace period ends, which the test has lengthened. */
const node = (name: string, { ready = 'True', cpu = '500m', labels = '', spec = '' }): string =>
  `{apiVersion: v1, kind: Node, metadata: {name: ${name}, labels: {${labels}}}, spec: {${spec}},
    status: {capacity: {cpu: ${cpu}, memory: 1Gi, pods: 10}, conditions: [{type: Ready, status: "${ready}"}]}}`;
const NODES = [
  node('small', {}),
  node('tainted', { labels: 'disk: ssd', spec: 'taints: [{key: db, effect: NoSchedule}]' }),
  node('cordoned', { cpu: '8', spec: 'unschedulable: true' }),
  node('lost', { cpu: '8', ready: 'Unknown' }),
];

const listPods = async (run: Run): Promise<Pod[]> => JSON.parse(await run('get pods -l app -o json')).items;

before(async () => {
  const flag = '    - --node-monitor-grace-period=1h';
  const edit = `sed -i 's/^    - kube-controller-manager$/&\\n${flag}/' kube-controller-manager.yaml`;
  [master] = await startKubeadmCluster(network, { folder: folder.path, edit });
  await joinNode(network, master);
  await real('label node node1 disk=ssd');
  await real('apply -f -', OBJECTS.join('\n---\n'));
  await eventually(
    'the Pods run',
    async () => (await listPods(real)).filter(({ status }) => status.containerStatuses?.[0]?.ready).length === 7,
    PATIENT,
  );
  await real('create -f -', NODES.join('\n---\n'));
  await eventually(
    'the lost node is tainted',
    async () => (await real('get node lost -o jsonpath={.spec.taints}')).includes('NoExecute'),
    PATIENT,
  );
  const pki = '/etc/kubernetes/pki/etcd';
  await output(
    master.shell(`etcdctl --cacert ${pki}/ca.crt --cert ${pki}/server.crt --key ${pki}/server.key snapshot save etcd.db
      keelson fork --kubeconfig $KUBECONFIG --save api.fork`),
  );
  for (const name of ['etcd.db', 'api.fork']) forks.push(await startCluster({ fork: join(master.home, 'lib', name) }));
});

test('both forks have the same objects, and the release of their source', async () => {
  const LIST =
    'get nodes,pods,replicasets,controllerrevisions,services,secrets -n default --no-headers -o custom-columns=:metadata.uid,:metadata.creationTimestamp,:metadata.managedFields[0].manager,:status.podIP';
  const expected = await real(LIST.replace(/custom-columns=\S+/, "'$&'"));
  for (const fork of forks) {
    assert.equal(await runOn(fork)(LIST), expected);
    assert.match(await runOn(fork)('get --raw /version'), /"minor": ?"34"/);
    assert.deepEqual(fork.fork?.notes.slice(1), [
      'Schedulers that do not run, so that their new Pods stay pending: other.',
    ]);
  }
});

test('left alone for five minutes, they change nothing', async () => {
  if (process.env['KEELSON_TEST_FORK_WAIT']) await pause(FIVE_MINUTES_MS);
  else for (const fork of forks) await fork.advance(FIVE_MINUTES_MS);
  for (const fork of forks) {
    const { 'HorizontalPodAutoscaler/default/web': autoscaler, ...others } = await changesIn(fork);
    assert.deepEqual(autoscaler?.after?.['spec'], autoscaler?.before?.['spec']);
    assert.deepEqual(others, {});
  }
});

/** Drains the real node, and returns the node of each Pod when all have one or were found unschedulable. */
async function drain(run: Run): Promise<readonly string[]> {
  await run('drain node1 --ignore-daemonsets');
  const placeOf = ({ spec, status }: Pod): string | undefined =>
    spec.nodeName ?? status.conditions?.find(({ reason }) => reason === 'Unschedulable')?.reason;
  return eventually(
    'all Pods are decided',
    async () => {
      const pods = await listPods(run);
      const isDecided = pods.length === 7 && pods.every(placeOf);
      return isDecided ? pods.map((one) => `${one.metadata.labels?.['app']} ${placeOf(one)}`).sort() : undefined;
    },
    PATIENT,
  );
}

test('they predict which Pods a drain leaves pending', async () => {
  const [actual, ...predicted] = await Promise.all([real, ...forks.map(runOn)].map(drain));
  assert.deepEqual(actual, [
    'agent node1',
    'cache Unschedulable',
    'db tainted',
    'pinned Unschedulable',
    'web Unschedulable',
    'web small',
    'web small',
  ]);
  assert.deepEqual(predicted, [actual, actual]);
});
