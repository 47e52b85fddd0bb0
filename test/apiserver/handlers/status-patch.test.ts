import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { at } from '../../../apiserver/scheme/json.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const PODS = '/api/v1/namespaces/default/pods';
const spec = { containers: [{ name: 'main', image: 'x', ports: [{ containerPort: 80 }] }] };
const status = { podIP: '10.0.0.1' };
const onHost = { spec: { hostNetwork: true }, status };

describe('a patch of the status leaves the spec as it is', () => {
  let server: WholeServer;
  before(async () => {
    server = await startWholeServer();
  });
  after(() => server.close());

  // With `hostNetwork`, defaulting gives the containers of the patched object host ports.
  const patches = [
    ['merge-patch', { status }],
    ['merge-patch', onHost],
    ['strategic-merge-patch', { status }],
    ['strategic-merge-patch', onHost],
    [
      'json-patch',
      [
        { op: 'add', path: '/spec/hostNetwork', value: true },
        { op: 'add', path: '/status/podIP', value: status.podIP },
      ],
    ],
  ] as const;
  for (const [i, [type, patch]] of patches.entries())
    it(`${type} ${JSON.stringify(patch)}`, async () => {
      const created = await server.send('POST', PODS, { metadata: { name: `p${i}` }, spec });
      assert.equal(created.code, 201);
      await server.send('PATCH', `${PODS}/p${i}/status`, patch, { 'content-type': `application/${type}+json` });
      const { body } = await server.send('GET', `${PODS}/p${i}`);
      assert.deepEqual(at(body, 'spec'), at(created.body, 'spec'));
      assert.deepEqual(at(body, 'status', 'podIPs'), [{ ip: status.podIP }]);
    });
});
