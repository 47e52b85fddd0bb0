import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const SERVICES = '/api/v1/namespaces/default/services';
const ADDRESSES = '/apis/networking.k8s.io/v1/ipaddresses';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const serviceOf = (name: string, spec: JsonObject): JsonObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { ports: [{ port: 80 }], ...spec },
});

describe('dual-stack Services, allocated by two API servers on one store', { timeout: 60_000 }, () => {
  let servers: readonly WholeServer[];
  before(async () => {
    const kv = new MemoryKv();
    // Fourteen addresses of IPv6: fewer than there are Services.
    const ranges = '10.96.0.0/16,fd00:96::/124';
    servers = await Promise.all([startWholeServer({ kv, ranges }), startWholeServer({ kv, ranges })]);
  });
  after(() => Promise.all(servers.map((server) => server.close())));

  const send = (i: number, ...args: Parameters<WholeServer['send']>) => (servers[i % 2] as WholeServer).send(...args);
  const addresses = async (): Promise<readonly string[]> => {
    const { body } = await send(0, 'GET', ADDRESSES);
    return (body.items as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name).sort();
  };

  it('get different addresses, or none once the range is exhausted', async () => {
    const wanted = { ipFamilyPolicy: 'RequireDualStack' };
    const created = await Promise.all(
      Array.from({ length: 30 }, (_, i) => send(i, 'POST', SERVICES, serviceOf(`double-${i}`, wanted))),
    );
    const given = created.filter(({ code }) => code === 201).map(({ body }) => body.spec.clusterIPs as string[]);
    const full = created.filter(({ code }) => code !== 201);
    assert.ok(given.length >= 13 && full.length > 0, `${given.length} Services were made`);
    for (const { code, body } of full) assert.match(`${code} ${body.message}`, /^500 .*range is full/);
    const all = given.flat();
    assert.equal(new Set(all).size, 2 * given.length);
    assert.ok(given.every(([first = '', second = '']) => first.startsWith('10.96.') && second.startsWith('fd00:96::')));
    // The IPv4 addresses of the rejected Services are free again.
    assert.deepEqual(await addresses(), [...all, '10.96.0.1'].sort());
    await Promise.all(created.map((_, i) => send(i + 1, 'DELETE', `${SERVICES}/double-${i}`)));
    assert.deepEqual(await addresses(), ['10.96.0.1']);
  });

  it('allocate and release the second address when their policy changes', async () => {
    const { body } = await send(0, 'POST', SERVICES, serviceOf('changing', {}));
    const [first] = body.spec.clusterIPs as string[];
    const both = await send(1, 'PATCH', `${SERVICES}/changing`, { spec: { ipFamilyPolicy: 'PreferDualStack' } }, MERGE);
    const [same, second = ''] = both.body.spec.clusterIPs as string[];
    assert.equal(same, first);
    assert.ok((await addresses()).includes(second));
    const one = await send(0, 'PATCH', `${SERVICES}/changing`, { spec: { ipFamilyPolicy: 'SingleStack' } }, MERGE);
    assert.deepEqual([one.body.spec.clusterIPs, one.body.spec.ipFamilies], [[first], ['IPv4']]);
    assert.ok(!(await addresses()).includes(second));
    await send(1, 'DELETE', `${SERVICES}/changing`);
  });
});
