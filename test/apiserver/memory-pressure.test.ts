import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { MemoryPressure } from '../../apiserver/filters/memory.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import { MemoryMonitor } from '../../master/process/memory-monitor.ts';
import { startWholeServer, type WholeServer } from './kit/server.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const APPLY = { 'content-type': 'application/apply-patch+yaml' };

let pressure: MemoryPressure = 'none';
let server: WholeServer;
before(async () => {
  server = await startWholeServer({ memoryPressure: () => pressure });
});
after(() => server.close());

const named = (name: string): object => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });
const REVIEW = { spec: { user: 'ann', nonResourceAttributes: { verb: 'get', path: '/' } } };

/** Each request gets the name of an existing ConfigMap. The codes are those under high and critical pressure. */
const ROWS: readonly [string, (name: string) => Parameters<WholeServer['send']>, number, number][] = [
  ['create', (name) => ['POST', MAPS, named(`${name}-new`)], 429, 429],
  ['apply a new object', (name) => ['PATCH', `${MAPS}/${name}-2?fieldManager=a`, named(`${name}-2`), APPLY], 429, 429],
  ['patch', (name) => ['PATCH', `${MAPS}/${name}`, { data: { a: 'b' } }, MERGE], 200, 429],
  ['list', () => ['GET', MAPS], 200, 429],
  ['get', (name) => ['GET', `${MAPS}/${name}`], 200, 200],
  ['delete', (name) => ['DELETE', `${MAPS}/${name}`], 200, 200],
  ['create a lease', (name) => ['POST', LEASES, { metadata: { name } }], 201, 201],
  ['renew a lease', (name) => ['PATCH', `${LEASES}/${name}`, { spec: { holderIdentity: 'a' } }, MERGE], 200, 200],
  ['review access', () => ['POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', REVIEW], 201, 201],
  ['check the health', () => ['GET', '/readyz'], 200, 200],
];

for (const [column, level] of (['high', 'critical'] as const).entries())
  test(`under ${level} memory pressure, only some requests are served`, async () => {
    pressure = 'none';
    assert.equal((await server.send('POST', MAPS, named(level))).code, 201);
    pressure = level;
    for (const [what, request, ...codes] of ROWS) {
      const { code, body } = await server.send(...request(level));
      assert.equal(code, codes[column], what);
      if (code === 429) assert.equal(body.details.retryAfterSeconds, 5, what);
    }
  });

test("the controllers' memory stops only the growth of the cluster", () => {
  const rows: readonly [bytes: number, heapShare: number, MemoryPressure][] = [
    [0, 0.5, 'none'],
    [0, 0.72, 'high'],
    [0, 0.99, 'high'],
    [0.8 * memoryLimitBytes(), 0, 'high'],
  ];
  for (const [bytes, heapShare, expected] of rows) {
    const monitor = new MemoryMonitor();
    monitor.other = { sizeBytes: bytes, heapShare };
    assert.equal(monitor.pressure(), expected);
  }
});
