import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { StoreError } from '../../../base/store-error.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { type Answer, startWholeServer, type WholeServer } from '../kit/server.ts';

const PODS = '/api/v1/namespaces/default/pods';

describe('a Pod that is deleted without a grace period', () => {
  const kv = new MemoryKv();
  let server: WholeServer;
  before(async () => {
    server = await startWholeServer({ kv });
  });
  after(() => server.close());

  async function create(name: string): Promise<{ readonly uid: string; readonly resourceVersion: string }> {
    const pod = { metadata: { name }, spec: { containers: [{ name: 'c', image: 'i' }] } };
    return (await server.send('POST', PODS, pod)).body.metadata;
  }

  /** Runs `action` before the store executes the next such operation on a Pod. */
  function intercept(operation: 'requestPut' | 'requestDeleteRange', action: () => Promise<unknown>): void {
    const txn = kv.txn.bind(kv);
    kv.txn = async (request) => {
      if (request.success[0]?.request?.case === operation && request.compare[0]?.key.includes('/pods/')) {
        kv.txn = txn;
        await action();
      }
      return txn(request);
    };
  }

  it('is marked first, although the request has a precondition', async () => {
    const { resourceVersion } = await create('a');
    assert.equal((await server.send('DELETE', `${PODS}/a`, { preconditions: { resourceVersion } })).code, 200);
    const { body } = await server.send('GET', `${PODS}?watch=1&timeoutSeconds=1&resourceVersion=${resourceVersion}`);
    const events = body.map(
      ({ type, object }: Answer['body']) => `${type} ${object.metadata.deletionGracePeriodSeconds}`,
    );
    assert.deepEqual(events, ['MODIFIED 0', 'DELETED 0']);
  });

  it('is removed from a full store', async () => {
    await create('b');
    intercept('requestPut', () => Promise.reject(new StoreError('NO_SPACE')));
    assert.equal((await server.send('DELETE', `${PODS}/b`)).code, 200);
    assert.equal((await server.send('GET', `${PODS}/b`)).code, 404);
  });

  it('spares a successor that was created after the mark', async () => {
    await create('c');
    let successor = '';
    intercept('requestDeleteRange', async () => {
      kv.delete1('/registry/pods/default/c');
      successor = (await create('c')).uid;
    });
    assert.equal((await server.send('DELETE', `${PODS}/c`)).code, 200);
    assert.equal((await server.send('GET', `${PODS}/c`)).body.metadata.uid, successor);
  });
});
