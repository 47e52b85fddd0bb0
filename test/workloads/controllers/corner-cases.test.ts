import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { timestampIn } from '../../../workloads/controllers/batch/schedule.ts';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const CORE = '/api/v1/namespaces/default';
const BATCH = '/apis/batch/v1/namespaces/default';
const LONG_AGO = '2020-01-01T00:00:00Z';
const containers = [{ name: 'main', image: 'x' }];
const conditionOf = (body: Body, name: string): Body => body.status.conditions?.find(({ type }: Body) => type === name);

/** The template of a Job whose Pods run a script. */
const running = (script: string): object => ({
  metadata: { annotations: { 'simulation.keelson/start-seconds': '0', 'simulation.keelson/stop-seconds': '0' } },
  spec: { restartPolicy: 'Never', containers: [{ ...containers[0], command: ['sh', '-c', script] }] },
});

describe('controllers', { concurrency: true }, () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
  });
  after(() => cluster.close());

  const reported = (name: string, reason: string): Promise<Body> =>
    cluster.until(
      `${CORE}/events?fieldSelector=involvedObject.name=${name},reason=${reason}`,
      ({ items }) => items.length > 0,
      `the event ${reason}`,
    );

  it('count a toleration from when the Pod meets the taint, and use the first that matches', async () => {
    const taints = [
      { key: 'old', effect: 'NoExecute', timeAdded: LONG_AGO },
      { key: 'undated', effect: 'NoExecute' },
    ];
    await cluster.create('/api/v1/nodes', { metadata: { name: 'tainted' }, spec: { taints } });
    const stands = (key: string, tolerationSeconds?: number): object => ({
      key,
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds,
    });
    const create = (name: string, ...tolerations: object[]): Promise<Body> =>
      cluster.create(`${CORE}/pods`, { metadata: { name }, spec: { nodeName: 'tainted', containers, tolerations } });
    await create('stays', stands('old', 3600), stands('undated'), stands('undated', 0));
    await create('goes', stands('old'), stands('undated', 1));
    await cluster.until(`${CORE}/pods/goes`, ({ metadata }) => metadata.deletionTimestamp, 'it is evicted');
    assert.equal((await cluster.get(`${CORE}/pods/stays`)).metadata.deletionTimestamp, undefined);
  });

  it('mark the Pods of an unreachable node as not ready, and keep the taints of users', async () => {
    const ready = (status: string): object => ({ conditions: [{ type: 'Ready', status }] });
    const own = { key: 'node.kubernetes.io/disk-pressure', effect: 'PreferNoSchedule' };
    const spec = { taints: [own] };
    await cluster.create('/api/v1/nodes', { metadata: { name: 'failing' }, spec, status: ready('True') });
    const node = await cluster.until('/api/v1/nodes/failing', (one) => one.spec.taints?.length !== 2, 'it is ready');
    assert.deepEqual(node.spec.taints, [own]);
    await cluster.create(`${CORE}/pods`, { metadata: { name: 'served' }, spec: { nodeName: 'failing', containers } });
    await cluster.patch(`${CORE}/pods/served/status`, { status: ready('True') });
    await cluster.patch('/api/v1/nodes/failing/status', { status: ready('Unknown') });
    await cluster.until(`${CORE}/pods/served`, (pod) => conditionOf(pod, 'Ready').status === 'False', 'not ready');
  });

  it('reset a DisruptionTarget condition that no deletion followed', async () => {
    await cluster.create(`${CORE}/pods`, { metadata: { name: 'spared' }, spec: { schedulerName: 'none', containers } });
    const conditions = [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: LONG_AGO }];
    await cluster.patch(`${CORE}/pods/spared/status`, { status: { conditions } });
    await cluster.until(
      `${CORE}/pods/spared`,
      (pod) => conditionOf(pod, 'DisruptionTarget').status === 'False',
      'reset',
    );
  });

  const indexed = { completionMode: 'Indexed', completions: 3, parallelism: 3 };
  const only = (index: number): object => {
    const { metadata, spec } = running(`[ $JOB_COMPLETION_INDEX = ${index} ] || sleep 999`) as Body;
    return { metadata, spec: { ...spec, nodeName: 'node-1' } };
  };

  it('forget the indexes that a Job loses when it is scaled down', async () => {
    await cluster.create(`${BATCH}/jobs`, { metadata: { name: 'elastic' }, spec: { ...indexed, template: only(2) } });
    await cluster.until(`${BATCH}/jobs/elastic`, ({ status }) => status.completedIndexes === '2', 'one index is done');
    await cluster.patch(`${BATCH}/jobs/elastic`, { spec: { completions: 1, parallelism: 1 } });
    const { status } = await cluster.until(`${BATCH}/jobs/elastic`, (job) => job.status.active === 1, 'one Pod runs');
    assert.deepEqual([status.succeeded, status.completedIndexes, status.failed], [undefined, undefined, undefined]);
  });

  it('do not count the Pods that a success policy stops as failed', async () => {
    const spec = { ...indexed, successPolicy: { rules: [{ succeededIndexes: '0' }] }, template: only(0) };
    await cluster.create(`${BATCH}/jobs`, { metadata: { name: 'leader' }, spec });
    const { status } = await cluster.until(`${BATCH}/jobs/leader`, (job) => conditionOf(job, 'Complete'), 'complete');
    assert.deepEqual([status.succeeded, status.failed], [1, undefined]);
  });

  it('find the Job of a CronJob whose status was lost, and leave a manual Job alone', async () => {
    const [path, jobSpec] = [`${BATCH}/cronjobs/yearly`, { suspend: true, template: running('true') }];
    const spec = { schedule: '@yearly', concurrencyPolicy: 'Replace', jobTemplate: { spec: jobSpec } };
    const { metadata } = await cluster.create(`${BATCH}/cronjobs`, { metadata: { name: 'yearly' }, spec });
    const owner = { apiVersion: 'batch/v1', kind: 'CronJob', name: 'yearly', uid: metadata.uid, controller: true };
    await cluster.create(`${BATCH}/jobs`, { metadata: { name: 'manual', ownerReferences: [owner] }, spec: jobSpec });
    await reported('yearly', 'UnexpectedJob');
    const due = async (): Promise<string> => {
      await cluster.patch(`${path}/status`, { status: { lastScheduleTime: LONG_AGO, active: null } });
      const { status } = await cluster.until(path, (one) => one.status.lastScheduleTime !== LONG_AGO, 'it is due');
      return status.active[0].uid;
    };
    const first = await due();
    assert.equal(await due(), first);
    assert.equal((await cluster.get(`${BATCH}/jobs/manual`)).metadata.deletionTimestamp, undefined);
  });

  it("annotate a CronJob's Jobs with the time in its zone", () => {
    const times = [undefined, 'Asia/Kolkata', 'America/New_York'].map((zone) =>
      timestampIn(zone, Date.parse(LONG_AGO)),
    );
    assert.deepEqual(times, [LONG_AGO, '2020-01-01T05:30:00+05:30', '2019-12-31T19:00:00-05:00']);
  });

  it('give an adopted Pod the identity of its StatefulSet', async () => {
    const metadata = { name: 'db-0', labels: { app: 'db' } };
    await cluster.create(`${CORE}/pods`, { metadata, spec: { nodeName: 'node-1', containers } });
    const spec = {
      selector: { matchLabels: { app: 'db' } },
      updateStrategy: { type: 'OnDelete' },
      template: template('db', 'x'),
    };
    await cluster.create('/apis/apps/v1/namespaces/default/statefulsets', { metadata: { name: 'db' }, spec });
    const hasName = (pod: Body): boolean => pod.metadata.labels['statefulset.kubernetes.io/pod-name'] === 'db-0';
    await cluster.until(`${CORE}/pods/db-0`, hasName, 'it has its label');
  });

  it('keep a ServiceCIDR while a Service has one of its addresses', async () => {
    const ranges = '/apis/networking.k8s.io/v1/servicecidrs';
    await cluster.create(ranges, { metadata: { name: 'more' }, spec: { cidrs: ['172.20.0.0/24'] } });
    await cluster.until(`${ranges}/more`, (range) => conditionOf(range, 'Ready')?.status === 'True', 'it is ready');
    const spec = { clusterIP: '172.20.0.9', ports: [{ port: 80 }] };
    await cluster.create(`${CORE}/services`, { metadata: { name: 'outer' }, spec });
    await cluster.remove(`${ranges}/more`);
    await cluster.until(`${ranges}/more`, (range) => conditionOf(range, 'Ready').reason === 'Terminating', 'it stays');
  });

  const claimOf = (name: string, more: object): object => ({
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '2Gi' } }, ...more },
  });

  it('write the hints of a traffic distribution', async () => {
    const spec = { selector: { app: 'near' }, ports: [{ port: 80 }], trafficDistribution: 'PreferSameNode' };
    await cluster.create(`${CORE}/services`, { metadata: { name: 'near' }, spec });
    const metadata = { name: 'near', labels: { app: 'near' } };
    await cluster.create(`${CORE}/pods`, { metadata, spec: { nodeName: 'node-1', containers } });
    const path =
      '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name=near';
    const hintsIn = ({ items }: Body): Body => items.find((one: Body) => one.endpoints?.length)?.endpoints[0].hints;
    const hints = hintsIn(await cluster.until(path, hintsIn, 'the endpoint has hints'));
    assert.deepEqual(hints, { forZones: [{ name: 'zone-1' }], forNodes: [{ name: 'node-1' }] });
  });

  it('report why a claim cannot have the volume that it names', async () => {
    const spec = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/small' } };
    await cluster.create('/api/v1/persistentvolumes', { metadata: { name: 'small' }, spec });
    await cluster.create(
      `${CORE}/persistentvolumeclaims`,
      claimOf('big', { storageClassName: '', volumeName: 'small' }),
    );
    const { items } = await reported('big', 'VolumeMismatch');
    assert.equal(items[0].message, 'Cannot bind to requested volume "small": requested PV is too small');
  });

  it('provision a volume only in the topologies and within the capacity of its class', async () => {
    const [storage, provisioner] = ['/apis/storage.k8s.io/v1', 'disks.example.com'];
    await cluster.create(`${storage}/csidrivers`, { metadata: { name: provisioner }, spec: { storageCapacity: true } });
    for (const [name, reason] of [
      ['zone-1', 'did not have enough free storage'],
      ['zone-9', "didn't find available persistent volumes to bind"],
    ] as const) {
      const allowedTopologies = [{ matchLabelExpressions: [{ key: 'topology.kubernetes.io/zone', values: [name] }] }];
      const mode = { volumeBindingMode: 'WaitForFirstConsumer' };
      await cluster.create(`${storage}/storageclasses`, {
        metadata: { name },
        provisioner,
        allowedTopologies,
        ...mode,
      });
      await cluster.create(`${CORE}/persistentvolumeclaims`, claimOf(name, { storageClassName: name }));
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
      await cluster.create(`${CORE}/pods`, { metadata: { name }, spec: { containers, volumes } });
      const says = (pod: Body): boolean => conditionOf(pod, 'PodScheduled')?.message.includes(reason);
      await cluster.until(`${CORE}/pods/${name}`, says, reason);
    }
    const capacity = { metadata: { name: 'all' }, storageClassName: 'zone-1', nodeTopology: {}, capacity: '2Gi' };
    await cluster.create(`${storage}/namespaces/default/csistoragecapacities`, capacity);
    const isSelected = ({ metadata }: Body): boolean => metadata.annotations?.['volume.kubernetes.io/selected-node'];
    await cluster.until(`${CORE}/persistentvolumeclaims/zone-1`, isSelected, 'a node is chosen');
  });
});
