import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { leases as leaseDefinition } from '../../../apiserver/api/coordination/lease.ts';
import { serverIdOf } from '../../../apiserver/controllers/identity-lease.ts';
import { encodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import { Settings } from '../../../config/settings.ts';
import { EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import { eventually } from '../../kit/wait.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

describe('the objects that an API server maintains', () => {
  const kv = new MemoryKv();
  let server: WholeServer;
  before(async () => {
    server = await startWholeServer({ kv });
  });
  after(() => server.close());
  const reaches = (path: string, code: number) =>
    eventually(`${path} gives ${code}`, async () => (await server.send('GET', path)).code === code, {
      timeoutMs: 60_000,
    });
  const namesIn = ({ items }: { items: { metadata: { name: string } }[] }) =>
    items.map(({ metadata }) => metadata.name);

  it('takes over the identity Lease of its host, and deletes expired ones', async (t) => {
    const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
    const identity = { 'apiserver.kubernetes.io/identity': 'kube-apiserver' };
    const own = serverIdOf('test');
    for (const [name, labels, year] of [
      [own, identity, 2001],
      ['current', identity, 2999],
      ['other', {}, 2001],
      ['stale', identity, 2001],
    ] as const) {
      const spec = { leaseDurationSeconds: 60, renewTime: `${year}-01-01T00:00:00.000000Z` };
      await server.send('POST', leases, { metadata: { name, labels }, spec });
    }
    const second = await startWholeServer({ kv, keepsIdentityLease: () => true });
    t.after(() => second.close());
    await reaches(`${leases}/stale`, 404);
    const { body } = await server.send('GET', leases);
    assert.deepEqual(namesIn(body), [own, 'current', 'other']);
    assert.deepEqual(body.items[0].metadata.labels, { ...identity, 'kubernetes.io/hostname': 'test' });
    assert.ok(body.items[0].spec.holderIdentity.startsWith(`${own}_`));
  });

  it('leaves the roles to a kube-apiserver, and takes over from a stopped one only as its replacement', async (t) => {
    const renew = (agoMs: number) => {
      const metadata = { name: 'apiserver-kube', namespace: 'kube-system' };
      const spec = { renewTime: new Date(Date.now() - agoMs).toISOString().replace('Z', '000Z') };
      const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec };
      const value = encodeEnvelope(lease, leaseDefinition.schema);
      return kv.put({ ...EMPTY_PUT_REQUEST, key: '/registry/leases/kube-system/apiserver-kube', value });
    };
    const deferenceOf = (flags = {}) => apiServerSettings(Settings.of('apiserver', flags)).deference;
    assert.deepEqual([deferenceOf(), deferenceOf({ 'beside-kube-apiserver': 'false' })], ['if-found', undefined]);
    const role = '/apis/rbac.authorization.k8s.io/v1/clusterroles/system:discovery';
    assert.equal((await server.send('DELETE', role)).code, 200);
    for (const [deference, agoMs] of [
      ['if-found', 600_000],
      ['while-running', -600_000],
    ] as const) {
      await renew(agoMs);
      const beside = await startWholeServer({ kv, deference });
      t.after(() => beside.close());
      assert.equal((await beside.send('GET', role)).code, 404, deference);
    }
    await renew(60_000);
    await reaches(role, 200);
  });

  it("restores a Service's IPAddress without waiting for the periodic repair", async () => {
    const services = '/api/v1/namespaces/default/services';
    const { body } = await server.send('POST', services, { metadata: { name: 'a' }, spec: { ports: [{ port: 80 }] } });
    const address = `/apis/networking.k8s.io/v1/ipaddresses/${body.spec.clusterIP}`;
    // The pass at the start can restore it only once.
    for (let round = 0; round < 2; round++) {
      assert.equal((await server.send('DELETE', address)).code, 200);
      await reaches(address, 200);
    }
    await server.send('DELETE', `${services}/a`);
    await reaches(address, 404);
  });

  it('skips the system PriorityClasses when their collection is deleted', async () => {
    const classes = '/apis/scheduling.k8s.io/v1/priorityclasses';
    await server.send('POST', classes, { metadata: { name: 'urgent' }, value: 1 });
    assert.deepEqual(namesIn((await server.send('DELETE', classes)).body), ['urgent']);
    assert.deepEqual(namesIn((await server.send('GET', classes)).body), [
      'system-cluster-critical',
      'system-node-critical',
    ]);
  });
});
