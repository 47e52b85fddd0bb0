import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startKeelson } from '../../kit/etcd.ts';
import type { Running } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { KUBE_APISERVER, type KubeApi, type KubeApiserver, startKeelsonApiserver, startKubeApiserver } from './kit.ts';

/**
 * A kube-apiserver and an API server of Keelson on one store give Services of two families their addresses and ports at
 * the same time.
 */

const RANGES = '--service-cluster-ip-range=10.96.0.0/24,fd00:96::/120';
const SERVICES = '/api/v1/namespaces/default/services';

describe('Services of two API servers', { skip: KUBE_APISERVER === undefined, concurrency: false }, () => {
  let folder: { readonly path: string; remove(): Promise<void> };
  let store: Store;
  let kube: KubeApiserver;
  let keelson: Running;
  let api: KubeApi;

  let original: unknown;
  /** Returns the roles and the CAs, and the holders of the API servers' Leases. */
  const maintained = async (): Promise<unknown> => {
    const list = async (path: string) => (await kube.api.call('GET', path)).body.items ?? [];
    const name = 'fieldSelector=metadata.name%3Dextension-apiserver-authentication';
    const published = await list(`/api/v1/namespaces/kube-system/configmaps?${name}`);
    const holders = await eventually('kube-apiserver has its Lease', async () => {
      const leases = await list('/apis/coordination.k8s.io/v1/namespaces/kube-system/leases');
      return JSON.stringify(leases).match(/"holderIdentity":"[^"]*"/g) ?? undefined;
    });
    const roles = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'];
    const policy = await Promise.all(roles.map((plural) => list(`/apis/rbac.authorization.k8s.io/v1/${plural}`)));
    return { published, policy, holders };
  };

  before(async () => {
    folder = await temporaryFolder();
    store = await startKeelson(join(folder.path, 'store'), 1);
    kube = await startKubeApiserver(join(folder.path, 'kube'), store.clientUrls, [RANGES]);
    original = await maintained();
    ({ api, process: keelson } = await startKeelsonApiserver(join(folder.path, 'keelson'), store.clientUrls, [RANGES]));
  });
  after(async () => {
    api?.close();
    await keelson?.stop();
    await kube?.stop();
    await store?.stop();
    await folder?.remove();
  });

  test('have no address and no port in common, and freed ones are reused', { timeout: 120_000 }, async () => {
    const names = Array.from({ length: 80 }, (_, i) => `service-${i}`);
    const serverOf = (i: number): KubeApi => (i % 2 === 0 ? kube.api : api);
    const make = (name: string, i: number) =>
      serverOf(i).call('POST', SERVICES, {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name },
        spec: { type: 'NodePort', ipFamilyPolicy: 'RequireDualStack', ports: [{ port: 80 }] },
      });
    for (const round of [0, 1]) {
      const made = await Promise.all(names.map((name, i) => make(name, i + round)));
      for (const { status, body } of made) assert.equal(status, 201, body.message);
      const addresses = made.flatMap(({ body }) => body.spec?.clusterIPs ?? []);
      assert.equal(addresses.length, 2 * names.length);
      assert.equal(new Set(addresses).size, addresses.length);
      assert.equal(new Set(made.map(({ body }) => body.spec?.ports?.[0]?.nodePort)).size, names.length);
      // Each is deleted by the other server.
      await Promise.all(names.map((name, i) => serverOf(i + round + 1).call('DELETE', `${SERVICES}/${name}`)));
      const left = await api.call('GET', '/apis/networking.k8s.io/v1/ipaddresses');
      assert.deepEqual(
        (left.body.items ?? []).map(({ metadata }) => metadata?.name),
        ['10.96.0.1'],
      );
    }
  });

  test("leave kube-apiserver's roles, CAs and Lease as they were", async () => {
    assert.deepEqual(await maintained(), original);
  });
});
