import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { Node } from '../../../apiserver/api/core/node.ts';
import { kubeletIdentityCheck } from '../../../apiserver/handlers/kubelet-identity.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import { Settings } from '../../../config/settings.ts';
import { createCa, createRequest, issueServing } from '../../../pki/certificate.ts';
import { parseCertificateRequest } from '../../../pki/certificate-request.ts';
import { findForeignName, type Neighbors } from '../../../workloads/controllers/certificates/node-names.ts';
import { workloads } from '../../../workloads/workloads.ts';
import { startWholeServer } from '../../apiserver/kit/server.ts';
import { until } from '../../kit/wait.ts';

const MASTER = { labels: { 'node-role.kubernetes.io/control-plane': '' } };
const CLOUD = { spec: { providerID: 'aws:///i-1' } };
const nodeOf = (name: string, hosts: readonly string[], { labels = {}, spec = {} } = {}) =>
  ({
    metadata: { name, labels },
    spec,
    status: { addresses: hosts.map((address) => ({ type: 'InternalIP', address })) },
  }) as Node;
const requestOf = (name: string, hosts: readonly string[]): string =>
  createRequest({ commonName: `system:node:${name}`, organizations: ['system:nodes'] }, hosts).requestPem;

const NEIGHBORS = {
  nodes: [nodeOf('other', ['10.0.0.12', 'FD00:0::12', 'n1.taken.example'])],
  services: [
    {
      metadata: { name: 'web', namespace: 'shop' },
      spec: { clusterIPs: ['10.200.0.5'], externalIPs: ['192.0.2.1'] },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.2' }] } },
    },
  ],
  apiServers: { subsets: [{ addresses: [{ ip: '10.0.0.1' }] }] },
  apiHosts: ['10.0.0.100', 'api.example'],
  ranges: ['10.244.0.0/16', '10.96.0.0/16', ''],
} as unknown as Neighbors;

function judge(own: Node, hosts: readonly string[]): string {
  const request = parseCertificateRequest(Buffer.from(requestOf('n1', hosts)));
  assert.ok('alternativeNames' in request);
  return findForeignName(request.alternativeNames, own, NEIGHBORS) ?? '';
}

test("a node's status does not make a name or an address its own", () => {
  const rows: readonly [name: string, hosts: readonly string[], more: object, expected: RegExp][] = [
    ['n1', ['n1', '10.0.0.11', 'fd00::11'], {}, /^$/],
    ['n1', ['10.0.0.12'], {}, /belongs to the node other/],
    ['n1', ['::ffff:a00:c'], {}, /belongs to the node other/],
    ['n1', ['fd00::12'], {}, /belongs to the node other/],
    ['n1', ['OTHER'], {}, /belongs to the node other/],
    ['n1', ['10.0.0.1'], {}, /belongs to the API/],
    ['n1', ['10.0.0.100'], {}, /belongs to the API/],
    ['api.example', ['api.example'], {}, /belongs to the API/],
    ['m1', ['m1', '10.0.0.1'], MASTER, /^$/],
    ['m1', ['10.0.0.12'], MASTER, /belongs to the node other/],
    ['n1', ['127.0.0.1'], {}, /not an address of a single machine/],
    ['n1', ['::1'], {}, /not an address of a single machine/],
    ['n1', ['10.96.0.1'], {}, /in the range/],
    ['n1', ['10.244.3.4'], {}, /in the range/],
    ['n1', ['10.200.0.5'], {}, /Service shop\/web/],
    ['n1', ['192.0.2.1'], {}, /Service shop\/web/],
    ['n1', ['192.0.2.2'], {}, /Service shop\/web/],
    ['web.shop', ['web.shop'], {}, /Service shop\/web/],
    ['later.shop.svc', ['later.shop.svc'], {}, /not a name of a machine/],
    ['kubernetes', ['kubernetes'], {}, /not a name of a machine/],
    ['localhost', ['localhost'], {}, /not a name of a machine/],
    ['n1', ['n1.example'], {}, /not the node's name/],
    ['n1', ['n1.example', 'ip-10-0-0-11.ec2.internal', '10.0.0.11'], CLOUD, /^$/],
    ['n1', ['ip-10-0-0-12.ec2.internal', '10.0.0.11'], CLOUD, /not the node's name/],
    ['n1', ['n1.taken.example'], CLOUD, /belongs to the node other/],
    ['n1', ['n1.*.example'], CLOUD, /not a name of a machine/],
    ['n1', ['n1.shop.svc.cluster.local'], CLOUD, /not a name of a machine/],
  ];
  for (const [name, hosts, more, expected] of rows)
    assert.match(judge(nodeOf(name, hosts, more), hosts), expected, hosts.join());
  assert.match(judge(nodeOf('n1', ['n1']), ['n1', '10.0.0.11']), /"10.0.0.11" is not in the node's status/);
});

test('a master approves a node that has the permission, once the address is only its own', async (t) => {
  const controllers = ['approving', 'signing'].map((name) => `certificatesigningrequest-${name}`);
  const { addons } = apiServerSettings(Settings.of('master', {}));
  const extension = workloads({ controllers, simulatedNodes: 0, addons });
  const server = await startWholeServer({ controllers, extension, authorizationModes: ['Node', 'RBAC'] });
  t.after(() => server.close());
  const create = async (path: string, body: object, headers = {}) => {
    const { code, body: created } = await server.send('POST', path, body, headers);
    assert.equal(code, 201, created.message);
  };
  const requests = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
  const ask = (name: string, user: string, request: string) => {
    const usages = ['digital signature', 'server auth'];
    const spec = { signerName: 'kubernetes.io/kubelet-serving', usages, request: btoa(request) };
    const headers = { 'impersonate-user': `system:node:${user}`, 'impersonate-group': 'system:nodes' };
    return create(requests, { metadata: { name }, spec }, headers);
  };
  const statusOf = async (name: string) => (await server.send('GET', `${requests}/${name}`)).body.status;
  const reported = (text: string) =>
    until(async () => JSON.stringify((await server.send('GET', '/api/v1/events')).body).includes(text));
  for (const name of ['n1', 'n2', 'gone'])
    await create('/api/v1/nodes', nodeOf(name, [name, name === 'n2' ? '10.0.9.12' : '10.0.9.11']));
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const rule = { apiGroups: ['*'], resources: ['certificatesigningrequests/selfnodeserver'], verbs: ['create'] };
  await create(`${rbac}/clusterroles`, { metadata: { name: 'a' }, rules: [rule] });
  const roleRef = { kind: 'ClusterRole', name: 'a' };
  const subjects = [{ kind: 'User', name: 'system:node:n1' }];
  await create(`${rbac}/clusterrolebindings`, { metadata: { name: 'a' }, roleRef, subjects });

  await ask('unauthorized', 'n2', requestOf('n2', ['n2']));
  await ask('foreign', 'n1', requestOf('n2', ['n2']));
  await ask('own', 'n1', requestOf('n1', ['n1', '10.0.9.11']));
  await Promise.all(['only its own certificate', 'belongs to the node gone'].map(reported));
  assert.deepEqual(await statusOf('own'), {});
  await server.send('DELETE', '/api/v1/nodes/gone');
  const issued: string = await until(async () => (await statusOf('own')).certificate);
  assert.equal(new X509Certificate(atob(issued)).subjectAltName, 'DNS:n1, IP Address:10.0.9.11');
  assert.deepEqual(await Promise.all(['unauthorized', 'foreign'].map(statusOf)), [{}, {}]);
});

test("an API server rejects another node's certificate, even for the right address", () => {
  const ca = createCa('ca', Date.now());
  for (const [commonName, host, expected] of [
    ['system:node:n1', '10.0.0.11', /^$/],
    ['kubelet', '10.0.0.11', /^$/],
    ['system:node:n2', '10.0.0.11', /that of system:node:n2/],
    ['system:node:n1', '10.0.0.12', /does not match/],
  ] as const) {
    const { certificatePem } = issueServing(ca, { commonName }, ['10.0.0.11'], Date.now());
    const error = kubeletIdentityCheck('n1')(host, new X509Certificate(certificatePem).toLegacyObject());
    assert.match(error?.message ?? '', expected);
  }
});
