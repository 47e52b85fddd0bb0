import assert from 'node:assert/strict';
import { after, afterEach, before } from 'node:test';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import type { TxnRequest } from '../../../proto/gen/etcd.ts';
import { laggingLink } from '../kit/lagging-kv.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { type Answer, type Send, startWholeServer, type WholeServer } from '../kit/server.ts';

/** Requests to one server. `must` asserts success, and returns the body. */
function clientOf(server: () => WholeServer) {
  const send: Send = (method, path, body) =>
    server().send(method, path, body, method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {});
  const must = async (method: string, path: string, body?: JsonObject): Promise<Answer['body']> => {
    const answer = await send(method, path, body);
    assert.ok(answer.code < 300, `${method} ${path}: ${answer.body.message}`);
    return answer.body;
  };
  return { send, must };
}

/** Starts two servers on one store for the tests of a suite. The link of `b` can lag. */
export function twoServers(settings: Parameters<typeof startWholeServer>[0]) {
  const kv = new MemoryKv();
  const link = laggingLink(kv);
  const servers: WholeServer[] = [];
  before(async () => {
    for (const client of [kv, link.kv]) servers.push(await startWholeServer({ ...settings, kv: client }));
  });
  afterEach(() => {
    link.beforeTxn = () => undefined;
    link.beforeRange = () => undefined;
  });
  after(() => Promise.all(servers.map((server) => server.close())));
  const [a, b] = [clientOf(() => servers[0] as WholeServer), clientOf(() => servers[1] as WholeServer)];
  let count = 0;
  return {
    kv,
    link,
    a,
    b,
    /** Creates a namespace, and returns its path. */
    async namespace(): Promise<string> {
      const name = `n${count++}`;
      await a.must('POST', '/api/v1/namespaces', { metadata: { name } });
      return `/api/v1/namespaces/${name}`;
    },
    /** Runs `change` just before each of the first transactions of `b` that write a key which ends with `path`. */
    beforeWriteOf(path: string, change: (attempt: number) => Promise<unknown>, times = 1): { attempts: number } {
      const seen = { attempts: 0 };
      link.beforeTxn = async (request) => {
        if (keysPutBy(request).some((key) => key.endsWith(path)) && ++seen.attempts <= times)
          await change(seen.attempts);
      };
      return seen;
    },
  };
}

export const keysPutBy = ({ success }: TxnRequest): readonly string[] =>
  success.flatMap(({ request }) => (request?.case === 'requestPut' ? request.requestPut.key : []));
