import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { Settings } from '../../config/settings.ts';
import { workloads } from '../../workloads/workloads.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';
import { type Answer, startWholeServer, type WholeServer } from '../apiserver/kit/server.ts';
import { eventually } from '../kit/wait.ts';

const CORE = '/api/v1/namespaces/kube-system';
const PROXY = '/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy';
const DNS = '/apis/apps/v1/namespaces/kube-system/deployments/coredns';
const RECEIPT = `${CORE}/configmaps/keelson-addon`;
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };
const BOTH = { addons: 'coredns,kube-proxy', 'cluster-cidr': '10.244.0.0/16' };

describe('the add-ons of one cluster', () => {
  const kv = new MemoryKv();
  let server: WholeServer;
  let controllers: readonly string[] = [];
  after(() => server.close());

  async function restart(flags: Record<string, string>, release: Release = '1.36'): Promise<void> {
    await server?.close();
    const { addons } = apiServerSettings(Settings.of('master', flags));
    const tuning = { features: featuresOf(release) };
    server = await startWholeServer({
      kv,
      tuning,
      extension: workloads({ controllers, simulatedNodes: 0, addons }),
    });
  }
  const get = async (path: string) => (await server.send('GET', path)).body;
  const podOf = async (path: string) => (await get(path)).spec.template.spec;
  const patch = async (path: string, body: object) =>
    assert.equal(
      (await server.send('PATCH', path, body, { 'content-type': 'application/merge-patch+json' })).code,
      200,
    );
  const until = (path: string, holds: (body: Answer['body']) => unknown) =>
    eventually(`${path}: ${holds}`, async () => holds(await get(path)) || undefined, {
      timeoutMs: 30_000,
      everyMs: 10,
    });

  it('are installed', async () => {
    await restart({ ...BOTH, 'coredns-image': 'dns:1' });
    for (const name of ['coredns', 'kube-proxy']) await until(`${RECEIPT}-${name}`, ({ data }) => data);
    assert.equal((await get(`${CORE}/services/kube-dns`)).spec.clusterIP, '10.96.0.10');
    assert.equal((await podOf(DNS)).containers[0].image, 'dns:1');
    assert.equal((await podOf(PROXY)).containers[0].image, 'registry.k8s.io/kube-proxy:v1.36.8');
  });

  it('follow the release, unless their image was chosen', async () => {
    for (const release of ['1.37', '1.36'] as const) {
      await restart({ ...BOTH, 'coredns-image': 'dns:1' }, release);
      await until(PROXY, ({ spec }) => spec.template.spec.containers[0].image.includes(`:v${release}.`));
      assert.equal((await podOf(DNS)).containers[0].image, 'dns:1');
    }
    await until(`${RECEIPT}-kube-proxy`, ({ data }) => data.image === '');
  });

  it('give kube-proxy every API server, and keep one that is only down', async () => {
    const steps = [
      { port: 1, up: ['192.0.2.1', '192.0.2.2'], listed: '192.0.2.1,192.0.2.2' },
      { port: 2, up: ['192.0.2.2'], listed: '192.0.2.1,192.0.2.2' },
      { port: 3, up: ['192.0.2.2', '192.0.2.3'], listed: '192.0.2.2,192.0.2.3' },
    ];
    for (const { port, up, listed } of steps) {
      const subsets = [{ addresses: up.map((ip) => ({ ip })), ports: [{ port }] }];
      await server.send('PUT', '/api/v1/namespaces/default/endpoints/kubernetes', {
        metadata: { name: 'kubernetes' },
        subsets,
      });
      await until(PROXY, ({ spec }) => spec.template.spec.containers[0].env[2].value === String(port));
      assert.equal((await podOf(PROXY)).hostAliases.map(({ ip }: { ip: string }) => ip).join(), listed);
    }
  });

  const publish = async (url: string): Promise<void> => {
    const path = '/api/v1/namespaces/kube-public/configmaps';
    await server.send('POST', path, { metadata: { name: 'cluster-info' } });
    await patch(`${path}/cluster-info`, { data: { kubeconfig: `clusters:\n- cluster:\n    server: ${url}\n` } });
  };
  const untilAddress = (address: string) =>
    until(PROXY, ({ spec }) => {
      const [, host, port] = spec.template.spec.containers[0].env;
      return `${host.value} ${port.value}`.startsWith(address);
    });
  const addNode = async (name: string): Promise<void> => {
    const metadata = { name, labels: { 'kubernetes.io/os': 'linux' } };
    await server.send('POST', '/api/v1/nodes', { metadata, status: READY });
    await patch(`/api/v1/nodes/${name}`, { spec: { taints: null } });
  };

  it("give kube-proxy the nodes' balancer, and keep it after a token with a master's address", async () => {
    await restart({ ...BOTH, 'tls-san': 'lb.example' });
    for (const [url, address] of [
      ['https://lb.example', 'lb.example 443'],
      ['https://[::1]:7443', '::1 7443'],
      ['https://127.0.0.1:7443', '127.0.0.1 7443'],
    ] as const) {
      await publish(url);
      await untilAddress(address);
    }
    await until(`${RECEIPT}-kube-proxy`, ({ data }) => data.balancer === '127.0.0.1:7443');
    await publish('https://192.0.2.2:6443');
    await restart({ ...BOTH, 'kube-proxy-image': 'proxy:1' });
    await until(`${RECEIPT}-kube-proxy`, ({ data }) => data.image === 'proxy:1');
    await untilAddress('127.0.0.1 7443');
  });

  it('return kube-proxy to the masters if a node lacks the balancer', async () => {
    await addNode('a');
    const { metadata, spec } = (await get(PROXY)).spec.template;
    await server.send('POST', `${CORE}/pods`, {
      metadata: { ...metadata, name: 'p' },
      spec: { ...spec, nodeName: 'a' },
    });
    const state = { running: { startedAt: '2001-01-01T00:00:00Z' } };
    await patch(`${CORE}/pods/p/status`, {
      status: { containerStatuses: [{ name: 'kube-proxy', started: false, state }] },
    });
    await untilAddress('kubernetes.default.svc');
    assert.equal((await podOf(PROXY)).containers[0].startupProbe, undefined);
  });

  it('keep a balancer that has worked on all nodes', async () => {
    const report = (started: boolean) => {
      const containerStatuses = [
        { name: 'kube-proxy', started, state: { running: { startedAt: '2001-01-01T00:00:00Z' } } },
      ];
      return patch(`${CORE}/pods/p/status`, { status: { ...READY, containerStatuses } });
    };
    await until(`${RECEIPT}-kube-proxy`, ({ data }) => data.rejected);
    await report(true);
    await publish('https://127.0.0.1:7443');
    await server.send('DELETE', `${RECEIPT}-kube-proxy`);
    await until(`${RECEIPT}-kube-proxy`, ({ data }) => data?.proven);
    await report(false);
    await restart(BOTH);
    await until(`${RECEIPT}-kube-proxy`, ({ data }) => data.image === '');
    await untilAddress('127.0.0.1 7443');
  });

  it('move a Pod of the DNS when a second node is ready', async () => {
    controllers = ['deployment', 'replicaset'];
    await restart(BOTH);
    controllers = [];
    const pods = `${CORE}/pods?labelSelector=k8s-app=kube-dns`;
    await until(pods, ({ items }) => items.length === 2);
    for (const { metadata } of (await get(pods)).items) {
      const { name } = metadata;
      await server.send('POST', `${CORE}/pods/${name}/binding`, { metadata: { name }, target: { name: 'a' } });
      await patch(`${CORE}/pods/${name}/status`, { status: READY });
    }
    await addNode('b');
    await until(pods, ({ items }) => items.length === 3);
  });

  it("include Flannel on request, which follows the Pod network and keeps the user's backend", async () => {
    const config = '/api/v1/namespaces/kube-flannel/configmaps/kube-flannel-cfg';
    const flags = { ...BOTH, addons: `${BOTH.addons},flannel`, 'flannel-image': 'flannel:1' };
    assert.equal((await get(config)).code, 404);
    await restart(flags);
    await until(`${RECEIPT}-flannel`, ({ data }) => data);
    const { initContainers, containers } = await podOf(
      '/apis/apps/v1/namespaces/kube-flannel/daemonsets/kube-flannel-ds',
    );
    assert.match([...initContainers, ...containers].map(({ image }) => image).join(), /plugin:.*,flannel:1,flannel:1$/);
    await patch(config, { data: { 'net-conf.json': '{"Backend":{"Type":"host-gw"}}' } });
    await restart({ ...flags, 'cluster-cidr': '10.244.0.0/16,fd00::/56' });
    await until(config, ({ data }) => /host-gw.*"Network": "10.244.*"IPv6Network": "fd00/s.test(data['net-conf.json']));
  });

  it('include kube-router on request, which follows the ranges of the Services', async () => {
    const path = '/apis/apps/v1/namespaces/kube-system/daemonsets/kube-router';
    const argsIn = ({ spec }: Answer['body']): string => spec?.template.spec.containers[0].args.join(' ') ?? '';
    const flags = { ...BOTH, addons: `${BOTH.addons},kube-router` };
    await restart(flags);
    await until(`${RECEIPT}-kube-router`, ({ data }) => data);
    assert.match(argsIn(await get(path)), /--run-router=false .*=10.96.0.0\/16 --enable-ipv4=true --enable-ipv6=false/);
    await restart({ ...flags, 'service-cluster-ip-range': '10.96.0.0/16,fd01::/112' });
    await until(path, (body) => argsIn(body).endsWith('fd01::/112 --enable-ipv4=true --enable-ipv6=true'));
    assert.doesNotMatch(argsIn(await get(path)), /ipv6=false/);
  });

  it("follow changed settings, and keep the user's edits and deletions", async () => {
    await patch(DNS, { spec: { replicas: 5 } });
    await patch(`${CORE}/configmaps/kube-proxy`, { data: { 'config.conf': 'clusterCIDR: x\nmode: nftables' } });
    await server.send('DELETE', PROXY);
    await restart({
      ...BOTH,
      'cluster-cidr': '10.244.0.0/15',
      'coredns-image': 'dns:2',
      'kube-proxy-image': 'proxy:2',
    });
    for (const name of ['coredns', 'kube-proxy'])
      await until(`${RECEIPT}-${name}`, ({ data }) => data.image.endsWith(':2'));
    assert.deepEqual([(await get(DNS)).spec.replicas, (await podOf(DNS)).containers[0].image], [5, 'dns:2']);
    assert.deepEqual((await get(`${CORE}/configmaps/kube-proxy`)).data, {
      'config.conf': 'clusterCIDR: "10.244.0.0/15"\nmode: nftables',
    });
    assert.equal((await get(PROXY)).code, 404);
  });

  it('get missing objects back when the receipt is deleted', async () => {
    await server.send('DELETE', `${RECEIPT}-kube-proxy`);
    await until(PROXY, ({ spec }) => spec?.template.spec.containers[0].image === 'proxy:2');
  });

  it('are removed, unless the user has taken them over', async () => {
    await patch(DNS, { metadata: { labels: { 'addons.keelson/managed': null } } });
    await restart({ addons: 'none' });
    for (const name of ['coredns', 'kube-proxy']) await until(`${RECEIPT}-${name}`, ({ code }) => code === 404);
    const paths = [PROXY, `${CORE}/serviceaccounts/kube-proxy`, DNS, `${CORE}/serviceaccounts/coredns`];
    const answers = await Promise.all(paths.map((path) => server.send('GET', path)));
    assert.deepEqual(
      answers.map(({ code }) => code),
      [404, 404, 200, 200],
    );
  });

  it('leave another installation alone', async () => {
    const before = await get(DNS);
    await restart({ addons: 'coredns' });
    await until(`${CORE}/events?fieldSelector=reason=AddonExists`, ({ items }) => items.length);
    assert.deepEqual([await get(DNS), (await get(`${RECEIPT}-coredns`)).code], [before, 404]);
  });
});
