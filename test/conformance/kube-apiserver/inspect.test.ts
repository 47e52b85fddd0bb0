import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { crd, SHOP } from '../../history/shop.ts';
import { client, KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { startRealEtcd } from '../../kit/etcd.ts';
import { run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { succeeds } from '../undelete-kit.ts';
import { KUBE_APISERVER, startKubeApiserver } from './kit.ts';

const key = (): string => `{ keys: [{ name: one, secret: ${randomBytes(32).toString('base64')} }] }`;
const ENCRYPTION = `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - { resources: [secrets], providers: [{ aesgcm: ${key()} }] }
  - { resources: [orders.acme.io], providers: [{ aescbc: ${key()} }] }
`;

describe('keelson snapshot inspect on a snapshot of etcd and kube-apiserver', {
  skip: KUBE_APISERVER === undefined,
}, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  /** The objects as kube-apiserver served them. */
  let served: readonly { readonly kind: string; readonly metadata: { readonly name: string } }[];
  const file = (name: string): string => join(folder.path, name);
  const inspect = (...args: readonly string[]) =>
    run(process.execPath, [KEELSON, 'snapshot', 'inspect', file('db'), ...args]);
  const keys = (): string => `--encryption-provider-config=${file('encryption')}`;

  before(async () => {
    folder = await temporaryFolder();
    await writeFile(file('encryption'), ENCRYPTION, { mode: 0o600 });
    const etcd = await startRealEtcd(file('etcd'), 1);
    try {
      const kube = await startKubeApiserver(file('kube'), etcd.clientUrls, [keys()]);
      try {
        const { kubectl } = kube;
        await kubectl.ok(['create', '-f', '-'], JSON.stringify(crd('orders', 'Order')));
        await kubectl.ok(['create', 'namespace', 'shop']);
        await kubectl.ok(['wait', '--for=condition=Established', 'crd/orders.acme.io', '--timeout=60s']);
        // Discovery lists a resource a little after its definition is established.
        await eventually('orders are served', () => kubectl.ok(['get', 'orders.acme.io']), {
          timeoutMs: 60_000,
          everyMs: 300,
        });
        const list = { apiVersion: 'v1', kind: 'List', items: SHOP.map(([, , object]) => object) };
        await kubectl.ok(['create', '-n', 'shop', '-f', '-'], JSON.stringify(list));
        await kubectl.ok(['delete', '-n', 'shop', 'serviceaccount/clerk']);
        const resources = SHOP.map(([, plural]) => plural).join(',');
        served = JSON.parse(
          await kubectl.ok(['get', resources, '-n', 'shop', '-o', 'json', '--show-managed-fields']),
        ).items;
        await succeeds(run(client('ETCDCTL'), [`--endpoints=${etcd.clientUrls[0]}`, 'snapshot', 'save', file('db')]));
      } finally {
        kube.api.close();
        await kube.process.stop('SIGKILL');
      }
    } finally {
      await etcd.stop();
    }
  });
  after(() => folder?.remove());

  it('prints the objects as kube-apiserver served them', async () => {
    const byKind = (items: typeof served) => items.toSorted((a, b) => a.kind.localeCompare(b.kind));
    const { items } = parse(await succeeds(inspect('-n', 'shop', '-o', 'yaml', keys())), { version: '1.1' });
    assert.deepEqual(byKind(items), byKind(served));
    const order = JSON.parse(await succeeds(inspect('ord/first', '-o', 'json', keys())));
    assert.deepEqual(
      order,
      served.find(({ kind }) => kind === 'Order'),
    );
  });

  it('reads every object of the cluster, and lists them without keys', async () => {
    const { items } = JSON.parse(await succeeds(inspect('-o', 'json', keys())));
    assert.match(
      await succeeds(inspect()),
      new RegExp(`^secrets +Secret +1\n[^]*^${items.length} objects at revision`, 'm'),
    );
    assert.match(await succeeds(inspect('Deployment.v1.apps')), /^shop +web +\d+$/m);
  });

  it('reports a missing key, object or kind', async () => {
    for (const [args, code, message] of [
      [['secret/db', '-o', 'yaml'], 1, /secrets: the value cannot be decrypted.*--encryption-provider-config/],
      [['sa/clerk'], 1, /sa\/clerk is not in/],
      [['nothing'], 2, /has the name "nothing"/],
    ] as const) {
      const result = await inspect(...args);
      assert.deepEqual([result.code, result.stdout], [code, '']);
      assert.match(result.stderr, message);
    }
  });
});
