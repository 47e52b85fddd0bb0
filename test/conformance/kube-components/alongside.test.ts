import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SWITCHABLE_CONTROLLERS } from '../../../config/apiserver/controller-selection.ts';
import { type Answer, sendTo } from '../../apiserver/kit/server.ts';
import { Cluster, client, KEELSON, Kubectl, temporaryFolder } from '../../kit/cluster.ts';
import { Machine, WAIT } from '../../kit/masters.ts';
import { output, type Running, run, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { readManual } from '../doc-steps.ts';
import { CONTROLLER_MANAGER, SCHEDULER, SKIP } from './kit.ts';

const [, PAGE = ''] = readManual('operating/configuration.md').split('\n## Controllers and the scheduler');
const [OWN_PROFILE = '', SECOND_PROFILE = ''] = PAGE.match(/(?<=```yaml\n)[^`]*/g) ?? [];
const [TABLE = ''] = readManual('reference/controllers.md').split('\n## Devices');
const [DEFAULT, SYSTEM, NODES] = ['/api/v1/namespaces/default', '/api/v1/namespaces/kube-system', '/api/v1/nodes'];
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const podsOf = (label: string): string => `/api/v1/pods?labelSelector=${label}`;

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let master: Machine;
const programs: Running[] = [];
const at = (name: string): string => join(folder.path, name);
const keelson = (...args: string[]) =>
  output(run(process.execPath, [KEELSON, ...args, `--data-dir=${master.dataDir}`]));
const kubectl = (line: string) =>
  new Kubectl(client('KUBECTL_NEW'), at('master/kubeconfig'), at('cache')).ok(line.split(' '));
const get = async (path: string) => (await master.send('GET', path)).body;

function until(path: string, holds: (body: Answer['body']) => unknown): Promise<unknown> {
  const about = () => [master.server, ...programs].map((one) => one?.errors().slice(-2_000)).join('\n');
  return eventually(`${path}: ${holds}`, async () => holds(await get(path)) || undefined, { ...WAIT, about });
}

/** Returns a function that writes with the token of a service account in kube-system. */
async function signIn(name: string): Promise<(method: string, path: string, body: object) => Promise<void>> {
  await master.send('POST', `${SYSTEM}/serviceaccounts`, { metadata: { name } });
  const { token } = (await master.send('POST', `${SYSTEM}/serviceaccounts/${name}/token`, { spec: {} })).body.status;
  return async (method, path, body) => {
    const type = method === 'PATCH' ? 'strategic-merge-patch+json' : 'json';
    const headers = { authorization: `Bearer ${token}`, 'content-type': `application/${type}` };
    const answer = await sendTo(master.url, new Agent({ ca: master.credentials().ca }), {
      method,
      path,
      body,
      headers,
    });
    assert.equal(answer.code, 200, JSON.stringify(answer.body));
  };
}

async function grantLease(name: string, user: string): Promise<void> {
  await kubectl(`-n kube-system create role ${name} --verb get,update --resource leases --resource-name ${name}`);
  await kubectl(`-n kube-system create rolebinding ${name} --role ${name} --user ${user}`);
}

/** Starts the manual's command of the controller manager that contains `text`. */
function startManager(text: string, ...more: string[]): void {
  const lines = PAGE.replace(/\\\n|'/g, '').match(/(?<=^\$ kube-controller-manager ).*/gm) ?? [];
  const words = lines.find((line) => line.includes(text))?.split(/ +/) ?? assert.fail(text);
  const flags = words.map((word) => word.replace('DIR', master.dataDir).replace(/manager\.conf|keelson-data/, at));
  programs.push(
    start(CONTROLLER_MANAGER ?? '', [...flags, '--secure-port=0', `--flex-volume-plugin-dir=${at('flex')}`, ...more]),
  );
}

const stopPrograms = () => Promise.all(programs.splice(0).map((one) => one.stop('SIGKILL')));

describe("a master with Kubernetes' programs alongside", { skip: SKIP }, () => {
  before(async () => {
    folder = await temporaryFolder();
    const flags = ['--cluster-cidr=10.244.0.0/16', '--controllers=*,workloads,-job', '--node-monitor-grace-period=1h'];
    master = await Machine.onLoopback(at('master'));
    await writeFile(at('own.yaml'), OWN_PROFILE);
    await master.start(['server', '--init', ...flags, `--scheduler-config-file=${at('own.yaml')}`]);
    await writeFile(at('manager.conf'), await keelson('kubeconfig', '--user=system:kube-controller-manager'));
    await writeFile(at('scheduler.conf'), await keelson('kubeconfig', '--user=system:kube-scheduler'));
    await writeFile(at('scheduler.yaml'), SECOND_PROFILE.replace(/\bscheduler\.conf/, at));
  });
  after(async () => {
    await stopPrograms();
    await master.server?.stop('SIGTERM');
    await folder.remove();
  });

  it('lists every controller and plugin in the manual', async () => {
    const help = await output(run(CONTROLLER_MANAGER ?? '', ['--help']));
    const controllers =
      /All controllers: (.*)-controller$/m.exec(help)?.[1]?.split('-controller, ') ?? assert.fail(help);
    await output(
      run(SCHEDULER ?? '', [`--config=${at('scheduler.yaml')}`, '--secure-port=0', `--write-config-to=${at('full')}`]),
    );
    const plugins = readFileSync(at('full'), 'utf8').match(/(?<=- name: )[A-Z]\w+/g) ?? assert.fail('no plugins');
    assert.deepEqual(
      [...controllers, ...plugins].filter((name) => !TABLE.includes(`\n| \`${name}\` |`)),
      [],
    );
    const own = TABLE.match(/(?<=^\| `[\w-]+` \|)[^|]*/gm)
      ?.join()
      .match(/[\w-]+/g);
    assert.deepEqual(new Set(own), new Set(SWITCHABLE_CONTROLLERS));
  });

  it("runs the add-ons on a node that a cloud-controller-manager's calls initialize", async () => {
    const path = `${NODES}/a`;
    const network = (status: string) => ({ type: 'NetworkUnavailable', status });
    await master.send('POST', NODES, {
      metadata: { name: 'a', labels: { 'kubernetes.io/os': 'linux' } },
      spec: {
        taints: [{ key: 'node.cloudprovider.kubernetes.io/uninitialized', value: 'true', effect: 'NoSchedule' }],
      },
      status: {
        capacity: { cpu: '4', memory: '4Gi', pods: '20' },
        conditions: [{ type: 'Ready', status: 'True' }, network('True')],
      },
    });
    await until(
      path,
      ({ spec }) => spec.podCIDR === '10.244.0.0/24' && spec.taints[1].key.endsWith('network-unavailable'),
    );
    await until(podsOf('k8s-app=kube-proxy'), ({ items }) => items[0].spec.nodeName);
    await until(podsOf('k8s-app=kube-dns'), ({ items }) => items[1].status.conditions[0].reason === 'Unschedulable');
    const [nodes, routes, node] = [await signIn('node-controller'), await signIn('route-controller'), await get(path)];
    await nodes('PUT', path, {
      ...node,
      spec: { ...node.spec, providerID: 'cloud://a', taints: node.spec.taints.slice(1) },
    });
    await nodes('PATCH', path, { metadata: { labels: { 'topology.kubernetes.io/zone': 'z' } } });
    await nodes('PATCH', `${path}/status`, { status: { addresses: [{ type: 'InternalIP', address: '127.0.0.1' }] } });
    await routes('PATCH', `${path}/status`, { status: { conditions: [network('False')] } });
    await until(podsOf('k8s-app=kube-dns'), ({ items }) => items[0].spec.nodeName && items[1].spec.nodeName);
    assert.match(
      (await get(`${SYSTEM}/configmaps/kubeadm-config`)).data.ClusterConfiguration,
      /podSubnet: 10.244.0.0\/16/,
    );
  });

  it("lets a cloud-controller-manager's calls serve and release a LoadBalancer", async () => {
    const [path, write] = [`${DEFAULT}/services/web`, await signIn('service-controller')];
    await kubectl('create service loadbalancer web --tcp 80');
    await write('PATCH', `${path}/status`, {
      metadata: { finalizers: ['service.kubernetes.io/load-balancer-cleanup'] },
    });
    await write('PATCH', `${path}/status`, { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } });
    await master.send('DELETE', path);
    assert.deepEqual((await get(path)).status.loadBalancer, { ingress: [{ ip: '192.0.2.1', ipMode: 'VIP' }] });
    await write('PATCH', `${path}/status`, { metadata: { finalizers: null } });
    assert.equal((await get(path)).code, 404);
  });

  it('shares the work with single controllers and a second scheduler', async (t) => {
    t.after(stopPrograms);
    await Promise.all([
      grantLease('extra', 'system:kube-controller-manager'),
      grantLease('packing', 'system:kube-scheduler'),
    ]);
    startManager('ttl,job');
    programs.push(start(SCHEDULER ?? '', [`--config=${at('scheduler.yaml')}`, '--secure-port=0']));
    await until(`${NODES}/a`, ({ metadata }) => metadata.annotations['node.alpha.kubernetes.io/ttl']);
    await kubectl('create job theirs --image x');
    await kubectl('create deployment ours --image x');
    await kubectl('run packed --image x --overrides {"spec":{"schedulerName":"packing"}}');
    for (const label of ['job-name=theirs', 'app=ours', 'run=packed'])
      await until(podsOf(label), ({ items }) => items.length === 1 && items[0].spec.nodeName);
    assert.doesNotMatch(await keelson('status'), /Paused/);
  });

  it('reports a pause for the whole manager, and continues its work when it stops', async () => {
    startManager(
      'tokencleaner',
      '--leader-elect-lease-duration=4s',
      '--leader-elect-renew-deadline=3s',
      '--leader-elect-retry-period=500ms',
    );
    await master.server?.waitFor(/kube-controller-manager holds its lease; pausing/, WAIT.timeoutMs);
    const paused = /Paused: the controllers that kube-controller-manager replaces/;
    await eventually('the pause in the status', async () => paused.exec(await keelson('status')) ?? undefined, WAIT);
    await master.send('POST', NODES, { metadata: { name: 'b' } });
    await until(`${NODES}/b`, ({ spec }) => spec.podCIDR === '10.244.1.0/24');
    await stopPrograms();
    await master.send('POST', NODES, { metadata: { name: 'c' } });
    await master.server?.waitFor(/kube-controller-manager no longer holds its lease/, WAIT.timeoutMs);
    assert.equal((await get(`${LEASES}/kube-controller-manager`)).spec.holderIdentity, '');
    await until(`${NODES}/c`, ({ spec }) => spec.podCIDR === '10.244.2.0/24');
  });

  it('runs the whole manager with simulated nodes', async (t) => {
    const cluster = await Cluster.start(at('keelson-data'), [
      '--members=1',
      '--nodes=1',
      '--controllers=*,workloads,-deployment',
    ]);
    t.after(() => stopPrograms().then(() => cluster.stop()));
    const args = ['kubeconfig', '--user=system:kube-controller-manager', `--data-dir=${cluster.dataDir}`];
    await writeFile(at('manager.conf'), await output(run(process.execPath, [KEELSON, ...args])));
    startManager('keelson-data');
    const admin = new Kubectl(client('KUBECTL_NEW'), cluster.endpoints.kubeconfig, at('cache'));
    await admin.ok(['create', 'deployment', 'web', '--image=x']);
    const ready = () => admin.ok(['get', 'deployment', 'web', '-o', 'jsonpath={.status.readyReplicas}']);
    await eventually('the real manager runs a Deployment', async () => (await ready()) === '1', {
      ...WAIT,
      everyMs: 500,
      about: () => programs[0]?.errors().slice(-2_000) ?? '',
    });
  });
});
