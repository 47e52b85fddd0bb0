import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const HOME = '/api/v1/namespaces/default';
const PODS = `${HOME}/pods`;
const DEVICES = '/apis/resource.k8s.io/v1';
const CLAIMS = `${DEVICES}/namespaces/default/resourceclaims`;
const HOST = 'kubernetes.io/hostname';

let cluster: Workloads;
before(async () => {
  cluster = await Workloads.start(2, featuresOf('1.37'));
  const isUp = ({ spec }: Body): boolean => spec.taints === undefined;
  await cluster.until('/api/v1/nodes', ({ items }) => items.filter(isUp).length === 2, 'two nodes');
  await cluster.create('/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'high' }, value: 1000 });
});
after(() => cluster.close());

const create = (name: string, spec: object, labels: object = {}): Promise<Body> =>
  cluster.create(PODS, {
    metadata: { name, labels },
    spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'main', image: 'x' }], ...spec },
  });
const nodeOf = async (name: string): Promise<string> =>
  (await cluster.until(`${PODS}/${name}`, ({ spec }) => spec.nodeName, `${name} has a node`)).spec.nodeName;
const gone = (path: string): Promise<Body> => cluster.until(path, (body) => body === undefined, `${path} is gone`);
const on = (node: string): object => ({ nodeSelector: { [HOST]: node } });

async function place(name: string, spec: object, labels?: object): Promise<string> {
  await create(name, spec, labels);
  return nodeOf(name);
}

async function waits(name: string, spec: object, reason: string): Promise<void> {
  await create(name, spec);
  const says = ({ status }: Body): boolean => status.conditions?.[0].message?.includes(reason);
  const { status } = await cluster.until(`${PODS}/${name}`, says, reason);
  assert.equal(status.conditions[0].observedGeneration, 1);
}

describe('scheduling by volumes and ports', () => {
  async function volume(name: string, { mode = 'ReadWriteOnce', driver = 'any.example.com', labels = {} }) {
    const [common, size] = [{ storageClassName: name, accessModes: [mode] }, { storage: '1Gi' }];
    const spec = { ...common, capacity: size, csi: { driver, volumeHandle: name } };
    await cluster.create('/api/v1/persistentvolumes', { metadata: { name, labels }, spec });
    const claim = { metadata: { name }, spec: { ...common, resources: { requests: size } } };
    await cluster.create(`${HOME}/persistentvolumeclaims`, claim);
    return { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] };
  }

  it('gives a ReadWriteOncePod claim to one Pod, and preempts for it', async () => {
    const spec = await volume('single', { mode: 'ReadWriteOncePod' });
    await place('holder', spec);
    await waits('rival', spec, '2 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod');
    await place('urgent', { ...spec, priorityClassName: 'high' });
    await gone(`${PODS}/holder`);
    const isNamed = ({ message }: Body): boolean =>
      /\. preemption: found .* on node node-., preempting 1 victims$/.test(message);
    await cluster.until(`${HOME}/events`, ({ items }) => items.some(isNamed), 'an event names the placement');
  });

  it('keeps the volume limit of a CSI driver, and counts a shared volume once', async () => {
    const driver = 'limited.example.com';
    const drivers = [{ name: driver, nodeID: 'one', allocatable: { count: 1 } }];
    await cluster.create('/apis/storage.k8s.io/v1/csinodes', { metadata: { name: 'node-1' }, spec: { drivers } });
    const first = { ...(await volume('first', { driver })), ...on('node-1') };
    await place('attached', first);
    await place('sharing', first);
    await waits('over', { ...(await volume('second', { driver })), ...on('node-1') }, 'exceed max volume count');
  });

  it('waits for a CSI driver that must be on the node', async () => {
    const [driver, storage] = ['required.example.com', '/apis/storage.k8s.io/v1'];
    await cluster.create(`${storage}/csidrivers`, {
      metadata: { name: driver },
      spec: { attachRequired: false, preventPodSchedulingIfMissing: true },
    });
    await waits('early', await volume('third', { driver }), `2 ${driver} CSI driver is not installed on the node`);
    await cluster.create(`${storage}/csinodes`, {
      metadata: { name: 'node-2' },
      spec: { drivers: [{ name: driver, nodeID: 'two' }] },
    });
    assert.equal(await nodeOf('early'), 'node-2');
  });

  it('keeps a Pod in the zones of its volume', async () => {
    const zone = (name: string): object => ({ 'topology.kubernetes.io/zone': name });
    await cluster.patch('/api/v1/nodes/node-1', { metadata: { labels: zone('a') } });
    await cluster.patch('/api/v1/nodes/node-2', { metadata: { labels: zone('b') } });
    const spec = await volume('zonal', { labels: zone('b__c') });
    await waits('outside', { ...spec, ...on('node-1') }, 'no available volume zone');
    assert.equal(await place('inside', spec), 'node-2');
  });

  it('counts the host ports of sidecars', async () => {
    const sidecar = { name: 'side', image: 'x', restartPolicy: 'Always', ports: [{ containerPort: 80, hostPort: 80 }] };
    await place('listener', { initContainers: [sidecar], ...on('node-1') });
    await waits('clash', { initContainers: [sidecar], ...on('node-1') }, "didn't have free ports");
  });
});

describe('preemption', () => {
  const term = (app: string): object => ({ topologyKey: HOST, labelSelector: { matchLabels: { app } } });
  const avoiding = (app: string): object => ({
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term(app)] } },
  });
  const spread = (app: string): object => ({
    topologySpreadConstraints: [
      { ...term(app), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', nodeAffinityPolicy: 'Ignore' },
    ],
  });
  for (const [app, low, high] of [
    ['own-anti-affinity', {}, avoiding('own-anti-affinity')],
    ['victims-anti-affinity', avoiding('victims-anti-affinity'), {}],
    ['spread', {}, spread('spread')],
  ] as const)
    it(`removes only the Pod that is in the way: ${app}`, async () => {
      await place(`${app}-other`, on('node-1'));
      await place(`${app}-low`, { ...low, ...on('node-1') }, { app });
      await place(`${app}-high`, { ...high, ...on('node-1'), priorityClassName: 'high' }, { app });
      await gone(`${PODS}/${app}-low`);
      assert.equal((await cluster.get(`${PODS}/${app}-other`)).metadata.deletionTimestamp, undefined);
    });
});

describe('scheduling by ResourceClaims', () => {
  const using = (name: string): object => ({ resourceClaims: [{ name: 'device', resourceClaimName: name }] });
  const devicesOf = async (name: string): Promise<string[]> =>
    (await cluster.get(`${CLAIMS}/${name}`)).status.allocation.devices.results.map(
      ({ request, device }: Body) => `${request}=${device}`,
    );

  /** Publishes devices on node-2, and a class of the same name for them. */
  async function publish(name: string, devices: readonly object[]): Promise<void> {
    const driver = `${name}.example.com`;
    const selectors = [{ cel: { expression: `device.driver == "${driver}"` } }];
    await cluster.create(`${DEVICES}/deviceclasses`, { metadata: { name }, spec: { selectors } });
    const spec = { driver, nodeName: 'node-2', pool: { name, generation: 1, resourceSliceCount: 1 }, devices };
    await cluster.create(`${DEVICES}/resourceslices`, { metadata: { name }, spec });
  }

  it('waits for the claim, its class and its devices, and shares the claim between Pods', async () => {
    await waits('patient', using('late'), 'could not find ResourceClaim "default/late"');
    const requests = [{ name: 'one', exactly: { deviceClassName: 'late' } }];
    await cluster.create(CLAIMS, { metadata: { name: 'late' }, spec: { devices: { requests } } });
    await waits('second', using('late'), 'request one: device class late does not exist');
    await publish('late', [{ name: 'a' }]);
    assert.deepEqual([await nodeOf('patient'), await nodeOf('second')], ['node-2', 'node-2']);
    assert.equal((await cluster.get(`${CLAIMS}/late`)).status.reservedFor.length, 2);
    await waits('elsewhere', { ...using('late'), ...on('node-1') }, 'resourceclaim not available on the node');
    for (const name of ['elsewhere', 'patient', 'second']) await cluster.remove(`${PODS}/${name}`);
    await cluster.until(`${CLAIMS}/late`, (one) => !one.status.allocation && !one.metadata.finalizers, 'it is free');
  });

  it('creates claims from a template, and gives each device to one of them', async () => {
    await publish('gpu', [{ name: 'a' }, { name: 'b' }]);
    const spec = { devices: { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu' } }] } };
    const templates = `${DEVICES}/namespaces/default/resourceclaimtemplates`;
    await cluster.create(templates, { metadata: { name: 'gpu' }, spec: { spec } });
    const pod = { resourceClaims: [{ name: 'device', resourceClaimTemplateName: 'gpu' }] };
    const claimOf = async (name: string): Promise<string> =>
      (await cluster.get(`${PODS}/${name}`)).status.resourceClaimStatuses[0].resourceClaimName;
    await Promise.all([place('x', pod), place('y', pod)]);
    const [x, y] = [await claimOf('x'), await claimOf('y')];
    assert.deepEqual([...(await devicesOf(x)), ...(await devicesOf(y))].sort(), ['one=a', 'one=b']);
    await waits('z', pod, '2 cannot allocate all claims');
    await cluster.remove(`${PODS}/x`);
    await nodeOf('z');
    await gone(`${CLAIMS}/${x}`);
  });

  it('waits while a DeviceTaintRule repels its claim', async () => {
    await publish('fpga', [{ name: 'a' }, { name: 'b' }]);
    const driver = 'fpga.example.com';
    for (const [name, deviceSelector, effect] of [
      ['repair', { driver }, 'NoSchedule'],
      ['broken', { driver, device: 'a' }, 'NoSchedule'],
      ['informative', { driver }, 'None'],
      ['nowhere', undefined, 'NoSchedule'],
    ] as const)
      await cluster.create(`${DEVICES}/devicetaintrules`, {
        metadata: { name },
        spec: { deviceSelector, taint: { key: name, effect } },
      });
    const requests = [{ name: 'one', exactly: { deviceClassName: 'fpga' } }];
    await cluster.create(CLAIMS, { metadata: { name: 'fpga' }, spec: { devices: { requests } } });
    await waits('flasher', using('fpga'), '2 cannot allocate all claims');
    await cluster.remove(`${DEVICES}/devicetaintrules/repair`);
    await nodeOf('flasher');
    assert.deepEqual(await devicesOf('fpga'), ['one=b']);
  });

  it('records the configuration of a class once for all its requests', async () => {
    await publish('tpu', [{ name: 'a' }, { name: 'b' }]);
    const opaque = { driver: 'tpu.example.com', parameters: {} };
    await cluster.patch(`${DEVICES}/deviceclasses/tpu`, { spec: { config: [{ opaque }] } });
    const requests = ['x', 'y'].map((name) => ({ name, exactly: { deviceClassName: 'tpu' } }));
    await cluster.create(CLAIMS, { metadata: { name: 'tpu' }, spec: { devices: { requests } } });
    await place('trainer', using('tpu'));
    const { config } = (await cluster.get(`${CLAIMS}/tpu`)).status.allocation.devices;
    assert.deepEqual(config, [{ source: 'FromClass', opaque }]);
  });

  it('follows selectors, taints, constraints and alternatives', async () => {
    const nic = (name: string, numa: number, speed = '10G') => ({
      name,
      attributes: { numa: { int: numa }, firmware: { version: '1.2.0' } },
      capacity: { speed: { value: speed } },
    });
    const tainted = { ...nic('tainted', 0), taints: [{ key: 'broken', effect: 'NoSchedule' }] };
    await publish('nic', [nic('alone', 0), tainted, nic('slow', 0, '1G'), nic('left', 1), nic('right', 1)]);
    const expression = `device.capacity["nic.example.com"].speed.isGreaterThan(quantity("5G")) &&
      device.attributes["nic.example.com"].firmware.isGreaterThan(semver("1.0.0")) &&
      !has(device.attributes["other.example.com"].name)`;
    const fast = { deviceClassName: 'nic', selectors: [{ cel: { expression } }] };
    const firstAvailable = [4, 2].map((count) => ({ ...fast, name: `n${count}`, count }));
    const devices = {
      requests: [{ name: 'pair', firstAvailable }],
      constraints: [{ matchAttribute: 'nic.example.com/numa' }],
    };
    await cluster.create(CLAIMS, { metadata: { name: 'pair' }, spec: { devices } });
    await place('router', using('pair'));
    assert.deepEqual(await devicesOf('pair'), ['pair/n2=left', 'pair/n2=right']);
  });
});
