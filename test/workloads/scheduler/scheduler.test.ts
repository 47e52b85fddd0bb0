import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const PODS = '/api/v1/namespaces/default/pods';
const NODES = '/api/v1/nodes';

const pod = (name: string, spec: object = {}, labels: Record<string, string> = { app: name }): object => ({
  metadata: { name, labels },
  spec: { containers: [{ name: 'main', image: 'x' }], ...spec },
});
const asking = (cpu: string): object => ({
  containers: [{ name: 'main', image: 'x', resources: { requests: { cpu } } }],
});

const none = (reason: string, preemption = 'Preemption is not helpful for scheduling'): string =>
  `0/3 nodes are available: ${reason}. no new claims to deallocate, preemption: 0/3 nodes are available: 3 ${preemption}.`;
const noneTried = (reason: string): string => none(reason).replace(' no new claims to deallocate,', '');

describe('the scheduler', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start();
    await cluster.until(NODES, ({ items }) => items.length === 3, 'three nodes');
  });
  after(() => cluster.close());

  const place = async (name: string, spec?: object, labels?: Record<string, string>): Promise<string> => {
    await cluster.create(PODS, pod(name, spec, labels));
    const placed = await cluster.until(
      `${PODS}/${name}`,
      (body) => body.spec.nodeName !== undefined,
      `${name} has a node`,
    );
    return placed.spec.nodeName;
  };
  /** The first reason may be another one, if the scheduler has not yet seen an object that the Pod needs. */
  const untilPending = async (name: string, message: string): Promise<void> => {
    const condition = ({ status }: Body): Body => status.conditions?.find(({ type }: Body) => type === 'PodScheduled');
    const waiting = await cluster.until(`${PODS}/${name}`, (body) => condition(body)?.message === message, message);
    assert.equal(condition(waiting).reason, 'Unschedulable');
    assert.equal(waiting.spec.nodeName, undefined);
  };
  const assertPending = async (created: Body, message: string): Promise<void> => {
    await cluster.create(PODS, created);
    await untilPending(created.metadata.name, message);
    await cluster.remove(`${PODS}/${created.metadata.name}`);
  };
  const apart = (app: string): object => ({
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app } } },
      ],
    },
  });

  it('assigns Pods to the nodes that they select', async () => {
    assert.equal(await place('chosen', { nodeSelector: { 'kubernetes.io/hostname': 'node-2' } }), 'node-2');
    const terms = [
      { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['node-1', 'node-2'] }] },
    ];
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } };
    assert.equal(await place('not-those', { affinity: { nodeAffinity } }), 'node-3');
  });

  it('retries Pods that wait for a neighbour when one gets the label that they need', async () => {
    const labelSelector = { matchLabels: { role: 'friend' } };
    const term = { topologyKey: 'kubernetes.io/hostname', labelSelector };
    const home = await place('friend');
    const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
    await cluster.create(PODS, pod('fan', { affinity }));
    const isTold = ({ status }: Body): boolean => status.conditions?.[0]?.reason === 'Unschedulable';
    await cluster.until(`${PODS}/fan`, isTold, 'it waits');
    await cluster.patch(`${PODS}/friend`, { metadata: { labels: { role: 'friend' } } });
    const { spec } = await cluster.until(`${PODS}/fan`, (body) => body.spec.nodeName !== undefined, 'it has a node');
    assert.equal(spec.nodeName, home);
  });

  it('reports why a Pod is pending', async () => {
    await assertPending(pod('huge', asking('1000')), none('3 Insufficient cpu'));
    await assertPending(
      pod('nowhere', { nodeSelector: { disk: 'none' } }),
      none("3 node(s) didn't match Pod's node affinity/selector"),
    );
  });

  it('leaves the Pods of another scheduler alone', async () => {
    await cluster.create(PODS, pod('other', { schedulerName: 'mine' }));
    await place('later');
    assert.equal((await cluster.get(`${PODS}/other`)).spec.nodeName, undefined);
  });

  it('respects taints, and schedules pending Pods when one is removed', async () => {
    for (const name of ['node-1', 'node-2', 'node-3'])
      await cluster.patch(`${NODES}/${name}`, { spec: { taints: [{ key: 'down', effect: 'NoSchedule' }] } });
    const toleration = { key: 'down', operator: 'Exists' };
    await place('tolerant', { tolerations: [toleration] });
    await cluster.create(PODS, pod('patient'));
    await cluster.until(`${PODS}/patient`, ({ status }) => status.conditions !== undefined, 'it waits');
    for (const name of ['node-1', 'node-2', 'node-3'])
      await cluster.patch(`${NODES}/${name}`, { spec: { taints: null } });
    await cluster.until(`${PODS}/patient`, ({ spec }) => spec.nodeName !== undefined, 'it is let in');
  });

  it('honours Pod affinity and anti-affinity', async () => {
    const homes = [];
    for (const i of [1, 2, 3]) homes.push(await place(`apart-${i}`, { affinity: apart('apart') }, { app: 'apart' }));
    assert.equal(new Set(homes).size, 3);
    await assertPending(
      pod('apart-4', { affinity: apart('apart') }, { app: 'apart' }),
      none("3 node(s) didn't match pod anti-affinity rules", 'No preemption victims found for incoming pod'),
    );
    const terms = [{ topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'chosen' } } }];
    const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: terms };
    assert.equal(await place('near', { affinity: { podAffinity } }), 'node-2');
  });

  it('spreads Pods over the domains of a constraint', async () => {
    const labelSelector = { matchLabels: { app: 'even' } };
    const constraint = {
      maxSkew: 1,
      topologyKey: 'topology.kubernetes.io/zone',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector,
    };
    const homes: string[] = [];
    for (let i = 0; i < 6; i++)
      homes.push(await place(`even-${i}`, { topologySpreadConstraints: [constraint] }, { app: 'even' }));
    for (const node of new Set(homes)) assert.equal(homes.filter((home) => home === node).length, 2);
  });

  it('preempts Pods for more important ones', async () => {
    const only = { nodeSelector: { 'kubernetes.io/hostname': 'node-1' } };
    await place('small', { ...asking('15'), ...only });
    await cluster.create('/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'high' }, value: 1000 });
    await cluster.create(
      PODS,
      pod('important', { ...asking('15'), ...only, priorityClassName: 'high', priority: 1000 }),
    );
    await cluster.until(`${PODS}/important`, ({ spec }) => spec.nodeName === 'node-1', 'it takes the place');
    await cluster.until(`${PODS}/small`, (body) => body === undefined, 'the other one has gone');
  });

  it('keeps the capacity that it freed when a workload replaces the preempted Pods, and respects budgets', async () => {
    const template = (app: string, cpu: string): object => ({
      metadata: { labels: { app } },
      spec: { ...asking(cpu), nodeSelector: { 'kubernetes.io/hostname': 'node-3' } },
    });
    for (const app of ['kept', 'free']) {
      const spec = { replicas: 2, selector: { matchLabels: { app } }, template: template(app, '3') };
      await cluster.create('/apis/apps/v1/namespaces/default/replicasets', { metadata: { name: app }, spec });
      await cluster.until(
        `/apis/apps/v1/namespaces/default/replicasets/${app}`,
        ({ status }) => status.readyReplicas === 2,
        `${app} is ready`,
      );
    }
    const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
    const spec = { minAvailable: 2, selector: { matchLabels: { app: 'kept' } } };
    await cluster.create(budgets, { metadata: { name: 'kept' }, spec });
    await cluster.until(`${budgets}/kept`, ({ status }) => status?.currentHealthy === 2, 'the budget is counted');
    const only = { nodeSelector: { 'kubernetes.io/hostname': 'node-3' } };
    const vip = { ...asking('9'), ...only, priorityClassName: 'high', priority: 1000 };
    await cluster.create(PODS, pod('vip', vip));
    const placed = await cluster.until(`${PODS}/vip`, (body) => body.spec.nodeName === 'node-3', 'it takes the room');
    assert.equal(placed.status.nominatedNodeName, undefined);
    assert.equal(placed.metadata.labels['topology.kubernetes.io/zone'], 'zone-3');
    const events = await cluster.get('/api/v1/namespaces/default/events?fieldSelector=reason=Preempted');
    const victims = events.items.map(({ involvedObject }: Body) => involvedObject.name.split('-')[0]);
    const ofThese = victims.filter((name: string) => name === 'kept' || name === 'free');
    assert.deepEqual(ofThese, ['free', 'free'], 'each is asked to leave once, and none that the budget keeps');
  });

  it('spreads the Pods of a workload over the nodes', async () => {
    const spec = {
      replicas: 6,
      selector: { matchLabels: { app: 'wide' } },
      template: { metadata: { labels: { app: 'wide' } }, spec: asking('10m') },
    };
    await cluster.create('/apis/apps/v1/namespaces/default/replicasets', { metadata: { name: 'wide' }, spec });
    const path = `${PODS}?labelSelector=app%3Dwide`;
    const all = (body: Body): boolean => body.items.filter((one: Body) => one.spec.nodeName).length === 6;
    const { items } = await cluster.until(path, all, 'all have nodes');
    const homes = items.map((one: Body) => one.spec.nodeName).sort();
    assert.deepEqual(homes, ['node-1', 'node-1', 'node-2', 'node-2', 'node-3', 'node-3']);
  });

  it('leaves Pods until their claims are bound', async () => {
    const claims = '/api/v1/namespaces/default/persistentvolumeclaims';
    const claim = (name: string, storageClassName: string): object => ({
      metadata: { name },
      spec: { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: '1Gi' } } },
    });
    const using = (claimName: string): object => ({
      containers: [{ name: 'main', image: 'x' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
    });
    await cluster.create(PODS, pod('awaits-data', using('manual')));
    await untilPending('awaits-data', noneTried('persistentvolumeclaim "manual" not found'));
    await cluster.create(claims, claim('manual', 'manual'));
    await untilPending('awaits-data', noneTried('pod has unbound immediate PersistentVolumeClaims'));

    const volume = (name: string, storageClassName: string, nodeName: string): object => ({
      metadata: { name },
      spec: {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        storageClassName,
        hostPath: { path: '/data' },
        nodeAffinity: {
          required: {
            nodeSelectorTerms: [
              { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] }] },
            ],
          },
        },
      },
    });
    await cluster.create('/api/v1/persistentvolumes', volume('there', 'manual', 'node-3'));
    await cluster.until(`${PODS}/awaits-data`, ({ spec }) => spec.nodeName === 'node-3', 'it goes where its volume is');
  });

  it('chooses a node first where the storage class waits for it', async () => {
    const [claims, classes] = [
      '/api/v1/namespaces/default/persistentvolumeclaims',
      '/apis/storage.k8s.io/v1/storageclasses',
    ];
    const kind = (name: string, provisioner: string): object => ({
      metadata: { name },
      provisioner,
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    await cluster.create(classes, kind('late', 'volumes.simulation.keelson'));
    await cluster.create(classes, kind('local', 'kubernetes.io/no-provisioner'));
    const template = (storageClassName: string): object => ({
      spec: { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: '1Gi' } } },
    });
    await cluster.create(claims, { metadata: { name: 'later' }, ...template('late') });
    await cluster.until(
      '/api/v1/namespaces/default/events',
      ({ items }) => items.some(({ reason }: Body) => reason === 'WaitForFirstConsumer'),
      'the claim waits',
    );
    const node = await place('first', {
      containers: [{ name: 'main', image: 'x' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'later' } }],
    });
    const bound = await cluster.get(`${claims}/later`);
    assert.equal(bound.status.phase, 'Bound');
    assert.equal(bound.metadata.annotations['volume.kubernetes.io/selected-node'], node);
    const told = await cluster.until(
      '/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=first',
      ({ items }) => items.some(({ reason }: Body) => reason === 'Scheduled'),
      'it is told that the Pod has a node',
    );
    const warnings = told.items.filter(({ type }: Body) => type === 'Warning');
    assert.deepEqual(warnings, [], 'that its volume is on the way is no failure');

    const ephemeral = {
      containers: [{ name: 'main', image: 'x' }],
      volumes: [{ name: 'own', ephemeral: { volumeClaimTemplate: template('late') } }],
    };
    await place('with-its-own', ephemeral);
    assert.equal((await cluster.get(`${claims}/with-its-own-own`)).metadata.ownerReferences[0].name, 'with-its-own');
    const volumes = [{ name: 'own', ephemeral: { volumeClaimTemplate: template('local') } }];
    await assertPending(
      pod('homeless', { volumes }),
      none("3 node(s) didn't find available persistent volumes to bind"),
    );
  });
});
