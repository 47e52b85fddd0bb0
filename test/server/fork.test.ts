import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { at, type Json } from '../../apiserver/scheme/json.ts';
import { checkForkFlags } from '../../embed/load-fork.ts';
import type { ForkImage } from '../../history/fork/image.ts';
import { encodeFork } from '../../history/fork/saved-file.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { readFork } from '../../server/backup/fork.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { savedFork } from '../kit/saved-fork.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
before(async () => {
  folder = await temporaryFolder();
});
after(() => folder.remove());

async function read(content: Buffer | string, flags: Record<string, string> = {}): Promise<ForkImage> {
  const file = join(folder.path, 'source');
  await writeFile(file, content);
  return readFork(new Map(Object.entries({ file, ...flags })));
}

const objectAt = ({ entries }: ForkImage, path: string): Json =>
  JSON.parse(String(entries.get(`/registry/${path}`)?.json ?? null));
const base64 = (data: string | Buffer): string => Buffer.from(data).toString('base64');
const core = (kind: string, name: string, rest: object = {}, metadata: object = {}): object => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...(!['Node', 'Namespace'].includes(kind) && { namespace: 'default' }), ...metadata },
  ...rest,
});

const HIDDEN = 'hunter2';
const release = {
  name: 'web',
  config: { password: HIDDEN },
  info: { status: 'deployed', notes: HIDDEN },
  chart: { metadata: { name: 'web' }, values: { password: HIDDEN } },
  hooks: [{ manifest: HIDDEN }],
  manifest: `---\nkind: Secret\nstringData: {a: ${HIDDEN}}\n---\nkind: Service\n`,
};
const annotations = {
  'kubectl.kubernetes.io/last-applied-configuration': HIDDEN,
  copy: `{"a":"${HIDDEN}"}`,
  team: 'a',
};
const SECRETS = savedFork([
  core('Secret', 'plain', { data: { a: base64(HIDDEN), empty: '' }, stringData: { b: HIDDEN } }, { annotations }),
  core('Secret', 'pull', { type: 'kubernetes.io/dockerconfigjson', stringData: { '.dockerconfigjson': HIDDEN } }),
  core('Secret', 'helm', {
    type: 'helm.sh/release.v1',
    stringData: { release: base64(gzipSync(JSON.stringify(release))) },
  }),
  core('Secret', 'account', { type: 'kubernetes.io/service-account-token', stringData: { token: HIDDEN } }),
  core('Secret', 'join', { type: 'bootstrap.kubernetes.io/token' }),
  core('Secret', 'kubeadm-certs', {}, { namespace: 'kube-system' }),
  { ...core('Lease', 'kube-scheduler'), apiVersion: 'coordination.k8s.io/v1' },
]);

test("a fork has none of its Secrets' values", async () => {
  const image = await read(SECRETS);
  const data = (name: string): Record<string, string> =>
    Object.fromEntries(
      Object.entries(at(objectAt(image, `secrets/default/${name}`), 'data') ?? {}).map(([key, value]) => [
        key,
        atob(String(value)),
      ]),
    );
  assert.deepEqual(data('plain'), { a: 'replaced', b: 'replaced', empty: '' });
  assert.deepEqual(at(objectAt(image, 'secrets/default/plain'), 'metadata', 'annotations'), { team: 'a' });
  assert.deepEqual(data('pull'), { '.dockerconfigjson': '{"auths":{}}' });
  assert.deepEqual(JSON.parse(String(gunzipSync(Buffer.from(data('helm')['release'] ?? '', 'base64')))), {
    name: 'web',
    info: { status: 'deployed' },
    chart: { metadata: { name: 'web' } },
    manifest: '---\nkind: Service\n',
  });
  const saved = await encodeFork(image);
  assert.doesNotMatch(String(gunzipSync(saved)), new RegExp(`${HIDDEN}|${base64(HIDDEN)}`));
  assert.deepEqual(await encodeFork(await read(saved)), saved);
});

test("with --keep-secrets, it still has no tokens, leases or masters' keys", async () => {
  const image = await read(SECRETS, { 'keep-secrets': 'true' });
  assert.deepEqual(
    [...image.entries.keys()].map((key) => key.split('/').at(-1)),
    ['plain', 'pull', 'helm', 'account'],
  );
  assert.equal(at(objectAt(image, 'secrets/default/plain'), 'data', 'a'), base64(HIDDEN));
  assert.equal(at(objectAt(image, 'secrets/default/account'), 'data'), undefined);
});

test('--keep-secrets does not promise values that a saved fork lacks', async () => {
  const keep = { 'keep-secrets': 'true' };
  const again = async (image: ForkImage): Promise<ForkImage> => read(await encodeFork(image), keep);
  assert.match(String((await again(await again(await read(SECRETS)))).notes[0]), /saved without them/);
  assert.equal((await again(await read(SECRETS, keep))).notes[0], 'Secrets have their real values.');
});

test('simulated nodes keep their order, and so the ranges of their Pods', async () => {
  const nodeAt = (name: string, address: string): object =>
    core('Node', name, { status: { addresses: [{ type: 'InternalIP', address }] } });
  const nodes = [nodeAt('a', '10.0.0.1'), ...[10, 2, 1].map((n) => nodeAt(`node-${n}`, `198.19.0.${n}`))];
  assert.equal((await read(savedFork(nodes))).nodes.map(({ name }) => name).join(), 'node-1,node-2,node-10,a');
});

test('a fork without its volumes says what becomes of the claims', async () => {
  const image = await read(savedFork([core('Namespace', 'default'), core('PersistentVolume', '../a')]));
  assert.match(String(image.gaps[0]), /become Lost/);
});

const node = (kubeletVersion: string): object => core('Node', 'a', { status: { nodeInfo: { kubeletVersion } } });
const kubeadm = core(
  'ConfigMap',
  'kubeadm-config',
  { data: { ClusterConfiguration: 'kubernetesVersion: v1.35.2\n' } },
  { namespace: 'kube-system' },
);
const api = (...clusterIPs: string[]): object =>
  core('Service', 'kubernetes', { spec: { clusterIPs, ports: [{ port: 1, nodePort: 8080 }] } });
const cidr = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'ServiceCIDR',
  metadata: { name: 'kubernetes' },
  spec: { cidrs: ['10.96.0.0/16'] },
};

test("it has the source's release and ranges, or the nearest", async () => {
  const cases: readonly (readonly [object[], keyof ForkImage, string])[] = [
    [[node('v1.34.1-eks-1')], 'release', '1.34'],
    [[node('v1.34.1'), kubeadm], 'release', '1.35'],
    [[node('v1.29.0')], 'release', '1.34'],
    [[node('v1.99.0')], 'release', '1.38'],
    [[api('10.96.0.1'), cidr], 'serviceRanges', '10.96.0.0/16'],
    [[api('10.96.0.1')], 'serviceRanges', '10.96.0.0/12'],
    [[api('10.43.0.1', 'fd00::1')], 'serviceRanges', '10.43.0.0/16,fd00::/108'],
    [[api('10.96.0.1')], 'nodePorts', '8080-32767'],
  ];
  for (const [objects, field, expected] of cases) assert.equal((await read(savedFork(objects)))[field], expected);
});

test('an unreadable object is reported, and neither its dependents nor Pods depend on it', async () => {
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'bad', uid: '1' }];
  const objects = [
    core('Namespace', 'default'),
    core('Secret', 'bad', { type: 1 }),
    core('ConfigMap', 'a', {}, { ownerReferences }),
  ];
  const image = await read(savedFork([...objects, core('Pod', '../a'), core('Berth', 'a')]));
  assert.deepEqual(image.gaps, [
    '1 object left out of secrets: Secret.type has an invalid value.',
    '1 object left out of pods: the name or the namespace is invalid.',
    '1 object left out: unknown kind "Berth".',
  ]);
  assert.equal(at(objectAt(image, 'configmaps/default/a'), 'metadata', 'ownerReferences'), undefined);
  assert.deepEqual(at(objectAt(image, 'namespaces/default'), 'metadata', 'annotations'), {
    'simulation.keelson/ignore-missing': 'true',
  });
});

test('bad sources and flags are rejected', async () => {
  const cases: readonly (readonly [Buffer | string, Record<string, string>, RegExp])[] = [
    ['', {}, /neither a saved fork nor a snapshot/],
    ['apiVersion: v1\nkind: Config\n', {}, /neither a saved fork nor a snapshot/],
    [SECRETS.subarray(0, 100), {}, /is not a saved fork: unexpected end of file/],
    [gzipSync('text'), {}, /it has no header/],
    [gzipSync('{"format":"keelson-fork","version":2}'), {}, /saved by a newer Keelson/],
    [savedFork([]), {}, /has no Kubernetes objects/],
    [SECRETS, { kubeconfig: 'a' }, /needs one source/],
    [SECRETS, { at: '1' }, /--at does not apply/],
  ];
  for (const [content, flags, message] of cases)
    await assert.rejects(read(content, flags), { name: 'UsageError', message });
  for (const name of [
    'oidc-issuer-url',
    'authentication-config',
    'audit-webhook-config-file',
    'etcd-servers-overrides',
    'backup-url',
  ])
    assert.throws(() => checkForkFlags({ [name]: 'a' }), /a fork cannot have/);
});

test("Helm's records in ConfigMaps are reduced and masked like those in Secrets", async () => {
  const data = { release: base64(gzipSync(JSON.stringify(release))) };
  const record = core('ConfigMap', 'sh.helm.release.v1.web.v1', { data }, { annotations });
  const copy = objectAt(await read(savedFork([record])), 'configmaps/default/sh.helm.release.v1.web.v1');
  const reduced = String(gunzipSync(Buffer.from(String(at(copy, 'data', 'release')), 'base64')));
  const shown = JSON.stringify([reduced, copy, masked(record as StoredObject)]);
  assert.ok(reduced.includes('Service') && !shown.includes(HIDDEN) && !shown.includes(data.release));
});

test('a class is derived from its Pods only if the source may have it', async () => {
  const pod = core('Pod', 'a', { spec: { priorityClassName: 'shop', priority: 7 } });
  const unreadable = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: {} };
  assert.equal(objectAt(await read(savedFork([pod])), 'priorityclasses/shop'), null);
  assert.equal(at(objectAt(await read(savedFork([pod, unreadable])), 'priorityclasses/shop'), 'value'), 7);
});

test('a fork waits for a busy source, and fails if a kind stays unreadable', async (t) => {
  let failures: number[] = [];
  const server = createServer(({ url = '' }, response) => {
    const status = (url.includes('poddisruptionbudgets') && failures.shift()) || 200;
    const items = url.includes('/namespaces?') ? [core('Namespace', 'default')] : [];
    response.writeHead(status, { 'retry-after': '0' }).end(JSON.stringify({ items, emulationMinor: '35' }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const file = join(folder.path, 'kubeconfig');
  const clusters = [{ name: 'a', cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }];
  const contexts = [{ name: 'a', context: { cluster: 'a', user: 'a' } }];
  await writeFile(
    file,
    JSON.stringify({ 'current-context': 'a', clusters, contexts, users: [{ name: 'a', user: {} }] }),
  );
  const forkAfter = (count: number, status: number): Promise<ForkImage> => {
    failures = Array(count).fill(status);
    return readFork(new Map([['kubeconfig', file]]));
  };
  for (const status of [429, 503]) {
    const { gaps, release } = await forkAfter(10, status);
    assert.deepEqual([gaps, release], [[], '1.35']);
    await assert.rejects(forkAfter(99, status), /poddisruptionbudgets: /);
  }
  assert.match(String((await forkAfter(1, 403)).gaps), /may not be listed are left out: poddisruptionbudgets/);
});
