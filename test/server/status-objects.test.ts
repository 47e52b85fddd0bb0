import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { VERSION } from '../../base/version.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import type { Read } from '../../kube-client/list.ts';
import { createCa, issueServing, type KeyPair } from '../../pki/certificate.ts';
import { nodeHost } from '../../server/host/node.ts';
import { observeAddons } from '../../server/master/status/addons.ts';
import { diagnoseKubelets, observeKubelets } from '../../server/master/status/kubelets.ts';
import { diagnoseNodes, noteNodes, observeNodes } from '../../server/master/status/nodes.ts';
import { observeObjects } from '../../server/master/status/objects.ts';
import { diagnosePolicies, findUnenforcedPolicies } from '../../server/master/status/policies.ts';
import { SETUP_VERSION_ANNOTATION } from '../../workloads/components.ts';
import { startWholeServer } from '../apiserver/kit/server.ts';

const ready = (status: string, message = '') => ({ conditions: [{ type: 'Ready', status, message }] });
const NODES: Readonly<Record<string, object>> = {
  '+': { spec: {}, status: ready('True') },
  '-': { spec: {}, status: ready('Unknown') },
  c: { spec: { unschedulable: true }, status: ready('Unknown') },
  m: {
    spec: { taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] },
    status: ready('True'),
  },
  n: { spec: {}, status: ready('False', 'reason:NetworkPluginNotReady') },
};
const nodesOf = (signs: string) => ({
  items: [...signs].map((sign, i) => ({ metadata: { name: `n${i}` }, ...NODES[sign] })),
});

/** Returns the first object whose key is a part of the path. */
const readerOf =
  (objects: Record<string, unknown>): Read =>
  async <T>(path: string) =>
    Object.entries(objects).find(([key]) => path.includes(key))?.[1] as T;

test('nodes are a problem only beyond maintenance', async () => {
  for (const [signs, expected] of [
    ['', /^$/],
    ['m+', /^$/],
    ['+-', /^1 of 2 nodes is not ready: n1$/],
    ['c', /^1 of 1 .* n0 \(cordoned\)$/],
    ['+cc-', /^3 of 4/],
    ['-', /^nodes-down$/],
    ['+---', /^nodes-down$/],
    ['+nn', /^nodes-down$/],
    ['nn', /^2 of 2 .* wait for a network plugin$/],
    ['mmm', /^no node accepts .* --schedulable$/],
    ['m-', /tainted, cordoned or down/],
    ['-'.repeat(250).padEnd(5000, '+'), /^250 of 5000 .* n7 and 242 more$/],
    ['-'.repeat(251).padEnd(5000, '+'), /^nodes-down$/],
  ] as const) {
    const { status } = await observeNodes(readerOf({ nodes: nodesOf(signs) }), '1.37');
    assert.match([...[...diagnoseNodes(status)].map(({ kind }) => kind), ...noteNodes(status)].join(), expected);
  }
});

test('machines are outdated by their annotation, or else by their programs', async () => {
  const old = "the setup is not this version's";
  for (const [hasSetup, recorded, kubeletVersion, containerRuntimeVersion, expected] of [
    [true, VERSION, 'v1.37.0', 'containerd://1.7.0', undefined],
    [true, '99.0.0', 'v1.37.0', 'containerd://2.1.0', undefined],
    [true, '0.4.9', 'v1.37.0', 'containerd://2.1.0', old],
    [true, undefined, 'v1.37.0', 'containerd://2.1.0', old],
    [false, undefined, 'v1.37.0', 'containerd://2.1.0', undefined],
    [true, VERSION, 'v1.36.2', 'containerd://2.1.0', 'the kubelet is older than 1.37'],
    [true, undefined, 'v1.37.0', 'containerd://1.6.20~ds1', 'containerd is too old for 1.37'],
    [true, 'none', 'v1.36.2', 'containerd://2.1.0', undefined],
    [true, undefined, 'v1.36.2', 'cri-o://1.36.0', undefined],
    [true, undefined, 'v1.36.2+k3s1', 'containerd://2.1.0', undefined],
  ] as const) {
    const metadata = { name: 'n', annotations: { [SETUP_VERSION_ANNOTATION]: recorded } };
    const items = [{ metadata, spec: {}, status: { nodeInfo: { kubeletVersion, containerRuntimeVersion } } }];
    const { status } = await observeNodes(readerOf({ nodes: { items }, ...(hasSetup && { roles: {} }) }), '1.37');
    assert.equal(status.outdated[0]?.reason, expected, JSON.stringify(items));
  }
});

test('an add-on fails unless its Pods are starting, or their nodes are down', async () => {
  for (const [signs, reason, ageMs, expected] of [
    ['+', 'ContainerCreating', 60_000, ''],
    ['+', 'ContainerCreating', 61_000, 'coredns,kube-proxy'],
    ['+', 'CrashLoopBackOff', 0, 'coredns,kube-proxy'],
    ['n', 'ImagePullBackOff', 0, 'kube-proxy'],
    ['-+', '', 61_000, 'coredns'],
    ['-', '', 61_000, ''],
  ] as const) {
    const status = { containerStatuses: [{ state: { waiting: { reason } } }] };
    const read = readerOf({
      nodes: nodesOf(signs),
      pods: { items: [{ metadata: { creationTimestamp: '1970-01-01' }, spec: { nodeName: 'n0' }, status }] },
      coredns: { spec: { replicas: 1 }, status: {} },
      'kube-proxy': { status: { desiredNumberScheduled: signs.length, numberReady: signs.length - 1 } },
    });
    const addons = await observeAddons({ read, nodes: (await observeNodes(read, undefined)).states, nowMs: ageMs });
    assert.equal(addons.flatMap(({ name, failure }) => (failure ? name : [])).join(), expected, `${signs} ${reason}`);
  }
});

test('a webhook blocks if it fails closed, and its server is missing, down or untrusted', async (t) => {
  const server = await startWholeServer();
  t.after(() => server.close());
  const url = `https://127.0.0.1:${(await freePorts(1))[0]}`;
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }];
  const webhooks = Object.entries({
    answers: { clientConfig: { url: server.url, caBundle: btoa(server.tls.ca) } },
    open: { clientConfig: { url }, failurePolicy: 'Ignore' },
    idle: { clientConfig: { url }, rules: [] },
    down: { clientConfig: { url } },
    untrusted: { clientConfig: { url: server.url } },
    missing: { clientConfig: { service: { namespace: 'default', name: 'gone' } } },
  }).map(([name, own]) => ({
    name: `${name}.a.b`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    rules,
    ...own,
  }));
  const path = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
  assert.equal((await server.send('POST', path, { metadata: { name: 'a' }, webhooks })).code, 201);
  const options = { host: nodeHost, access: server.tls, timeoutMs: 60_000, release: undefined, notChecked: [] };
  const { blockingWebhooks } = await observeObjects(server.url, options);
  assert.deepEqual(options.notChecked, []);
  assert.deepEqual(
    blockingWebhooks?.map(({ name }) => name),
    ['down.a.b', 'untrusted.a.b', 'missing.a.b'],
  );
});

test('NetworkPolicies are a problem while Flannel runs without an enforcer', async () => {
  const daemonSet = (name: string, { nodes = 2, args = [] as string[], labels = {} } = {}) => ({
    metadata: { namespace: 'a', name, labels },
    spec: { template: { spec: { containers: [{ name, args }] } } },
    status: { desiredNumberScheduled: nodes, numberReady: nodes },
  });
  const flannel = daemonSet('kube-flannel-ds');
  const labels = { 'addons.keelson/enforces-network-policies': 'true' };
  for (const [policies, items, expected] of [
    [[], [flannel], /^$/],
    [[{}], [], /^$/],
    [[{}], [flannel], /run sudo keelson config set addons=coredns,flannel,kube-router;/],
    [[{}], [flannel, daemonSet('kube-router')], /^$/],
    [[{}], [flannel, daemonSet('kube-router', { nodes: 1 })], /a\/kube-router running on all nodes/],
    [[{}], [flannel, daemonSet('kube-router', { args: ['--run-firewall=false'] })], /config set/],
    [[{}], [flannel, daemonSet('mine', { labels })], /^$/],
  ] as const) {
    const read = readerOf({ networkpolicies: { items: policies }, daemonsets: { items } });
    const [problem] = diagnosePolicies(await findUnenforcedPolicies(read, 'coredns,flannel'));
    assert.match(problem?.remedy ?? '', expected);
  }
});

test('the verification of kubelets is advised only when all have their certificates', async (t) => {
  const ca = createCa('ca', Date.now());
  const serve = async (name: string, issuer: KeyPair) => {
    const pair = issueServing(issuer, { commonName: `system:node:${name}` }, ['127.0.0.1'], Date.now());
    const server = createServer({ cert: pair.certificatePem, key: pair.keyPem }, (_, response) => response.end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    return { name, url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, createdMs: 0 };
  };
  const [good, own] = [await serve('good', ca), await serve('own', createCa('self-signed', Date.now()))];
  const down = { name: 'down', url: `https://127.0.0.1:${(await freePorts(1))[0]}`, createdMs: 0 };
  for (const [trust, kubelets, expected] of [
    ['none', [good, own, down], /^kubelets-unverified .* and on own, down, run sudo keelson setup update/],
    ['none', [good], /^kubelets-unverified .* have their certificates, so run sudo keelson config set/],
    ['own', [good, down, { ...own, createdMs: Date.now() }], /^$/],
    ['own', [own, { ...good, name: 'other' }], /^kubelet-certificate logs and exec fail on other, own,/],
  ] as const) {
    const found = await observeKubelets(kubelets, { host: nodeHost, ca: ca.certificatePem, trust, timeoutMs: 60_000 });
    assert.match([...diagnoseKubelets(found)].flatMap(Object.values).join(' '), expected);
  }
});
