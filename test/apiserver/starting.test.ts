import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Authenticator } from '../../apiserver/authn/authenticator.ts';
import { StoreError } from '../../base/store-error.ts';
import { sendOnce } from '../../kube-client/connections.ts';
import type { RangeRequest, RangeResponse } from '../../proto/gen/etcd.ts';
import { soon } from '../kit/wait.ts';
import { startApi, TOKENS } from './kit/api.ts';
import { MemoryKv } from './kit/memory-kv.ts';
import { startWholeServer } from './kit/server.ts';

class LateKv extends MemoryKv {
  hasLeader = false;

  override range(request: RangeRequest): Promise<RangeResponse> {
    return this.hasLeader ? super.range(request) : Promise.reject(new StoreError('NO_LEADER'));
  }
}

const REVIEW = { spec: { user: 'ann', nonResourceAttributes: { verb: 'get', path: '/version' } } };

/** The user, the path, the body, and the status while the server starts and afterwards. */
const REQUESTS = [
  ['ann', '/version', undefined, 503, 200],
  ['ann', '/api/v1/secrets', undefined, 503, 403],
  ['', '/apis/acme.io/v1', undefined, 503, 404],
  ['', '/apis/acme.io/v1/berths', undefined, 503, 404],
  ['', '/apis/authorization.k8s.io/v1/subjectaccessreviews', REVIEW, 503, 201],
  ['', '/apis/apps/v1', undefined, 200, 200],
  ['', '/nothing', undefined, 404, 404],
] as const;

test('a starting server asks for a retry instead of an answer that it may take back', async (t) => {
  const kv = new LateKv();
  const server = await startWholeServer({ kv, waitsUntilReady: false });
  t.after(() => server.close());
  const expect = async (column: 3 | 4): Promise<void> => {
    for (const row of REQUESTS) {
      const [user, path, body] = row;
      const { status, headers } = await sendOnce(
        { ...server.tls, headers: user === '' ? {} : { 'impersonate-user': user } },
        { url: server.url + path, method: body ? 'POST' : 'GET', body, timeoutMs: 30_000 },
      );
      assert.deepEqual([path, status, headers['retry-after']], [path, row[column], status === 503 ? '1' : undefined]);
    }
  };
  await expect(3);
  kv.hasLeader = true;
  await soon('the server is ready', async () => assert.equal((await server.send('GET', '/readyz')).code, 200));
  await expect(4);
});

test('a route that was missing during the start is no 404, even if the authentication outlasts the start', async (t) => {
  let isStarting = true;
  const authenticator: Authenticator = {
    name: 'slow',
    async authenticate() {
      isStarting = false;
      return { type: 'user', user: TOKENS['admin'] ?? assert.fail(), audiences: [] };
    },
  };
  const api = await startApi(new MemoryKv(), { chain: { authenticator, isStarting: () => isStarting } });
  t.after(() => api.close());
  for (const status of [503, 404]) assert.equal((await api.call('GET', '/apis/acme.io/v1/berths')).status, status);
});
