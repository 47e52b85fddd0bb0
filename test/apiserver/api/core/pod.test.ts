import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startWholeServer, type WholeServer } from '../../kit/server.ts';

const PODS = '/api/v1/namespaces/default/pods';
const pod = (name: string, spec: object = {}) => ({
  metadata: { name },
  spec: { containers: [{ name: 'web', image: 'nginx' }], ...spec },
});
const bindingTo = (name: string, node: string) => ({
  metadata: { name, labels: { zone: 'a' }, annotations: { note: 'x' } },
  target: { kind: 'Node', name: node },
});

describe('Pods', () => {
  let server: WholeServer;
  before(async () => {
    server = await startWholeServer();
  });
  after(() => server.close());

  it('are bound to a node once, by the subresource and by the legacy resource', async () => {
    for (const [name, path] of [
      ['bound', `${PODS}/bound/binding`],
      ['bound-of-old', '/api/v1/namespaces/default/bindings'],
    ] as const) {
      const created = await server.send('POST', PODS, pod(name));
      assert.equal(created.body.status.phase, 'Pending');
      assert.equal((await server.send('POST', path, bindingTo(name, 'node-1'))).code, 201);
      const bound = (await server.send('GET', `${PODS}/${name}`)).body;
      assert.equal(bound.spec.nodeName, 'node-1');
      assert.equal(bound.metadata.generation, 1);
      assert.deepEqual([bound.metadata.labels, bound.metadata.annotations], [{ zone: 'a' }, { note: 'x' }]);
      assert.deepEqual([bound.status.conditions[0].type, bound.status.conditions[0].status], ['PodScheduled', 'True']);
      const again = await server.send('POST', path, bindingTo(name, 'node-2'));
      assert.equal(again.code, 409);
      assert.match(again.body.message, /pod bound[-a-z]* is already assigned to node "node-1"/);
      const listed = await server.send('GET', `${PODS}?fieldSelector=spec.nodeName=node-1,metadata.name=${name}`);
      assert.equal(listed.body.items.length, 1);
    }
  });

  it('reject a Binding that would make them invalid', async () => {
    const annotations = { own: 'x'.repeat(200_000) };
    await server.send('POST', PODS, { ...pod('valid'), metadata: { name: 'valid', annotations } });
    for (const [node, metadata, field] of [
      ['Not A Node', {}, 'target.name'],
      ['a', { labels: { 'no key!': 'x' } }, 'metadata.labels'],
      ['a', { annotations: { more: annotations.own } }, 'metadata.annotations'],
      ['a', { annotations: { 'controller.kubernetes.io/pod-deletion-cost': 'x' } }, 'metadata.annotations['],
    ] as const) {
      const binding = { metadata: { name: 'valid', ...metadata }, target: { name: node } };
      const { code, body } = await server.send('POST', `${PODS}/valid/binding`, binding);
      assert.deepEqual([code, body.details.causes[0].field.slice(0, field.length)], [422, field]);
    }
    assert.equal((await server.send('GET', `${PODS}/valid`)).body.spec.nodeName, undefined);
  });

  it("have their containers' class if their own resources are empty", async () => {
    const containers = [{ name: 'c', image: 'x', resources: { limits: { cpu: '1', memory: '1Gi' } } }];
    for (const resources of [{}, { requests: {} }]) {
      const { body } = await server.send('POST', `${PODS}?dryRun=All`, pod('class', { resources, containers }));
      assert.equal(body.status.qosClass, 'Guaranteed');
    }
  });

  it('may report any user of Linux', async () => {
    const { body } = await server.send('POST', PODS, pod('user'));
    const report = async (uid: number): Promise<number> => {
      const containerStatuses = [{ name: 'web', image: 'nginx', user: { linux: { uid, gid: 0 } } }];
      const status = { ...body.status, containerStatuses };
      return (await server.send('PUT', `${PODS}/user/status`, { ...body, metadata: { name: 'user' }, status })).code;
    };
    assert.deepEqual([await report(2 ** 32 - 1), await report(2 ** 32)], [200, 422]);
  });

  it('are deleted immediately without a node, and after their grace period with one', async () => {
    await server.send('POST', PODS, pod('free'));
    const gone = await server.send('DELETE', `${PODS}/free`);
    assert.equal(gone.body.kind, 'Pod');
    assert.equal((await server.send('GET', `${PODS}/free`)).code, 404);
    await server.send('POST', PODS, pod('held', { nodeName: 'node-1', terminationGracePeriodSeconds: 7 }));
    const marked = await server.send('DELETE', `${PODS}/held`);
    assert.equal(marked.body.metadata.deletionGracePeriodSeconds, 7);
    assert.equal((await server.send('DELETE', `${PODS}/held`, { gracePeriodSeconds: 0 })).code, 200);
    assert.equal((await server.send('GET', `${PODS}/held`)).code, 404);
  });
});
