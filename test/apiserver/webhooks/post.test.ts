import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { tokenReviewStatus } from '../../../apiserver/api/authentication/token-review.ts';
import { AnswerCache } from '../../../apiserver/webhooks/answer-cache.ts';
import { askReview } from '../../../apiserver/webhooks/ask.ts';
import { readKubeconfig } from '../../../apiserver/webhooks/kubeconfig-file.ts';
import { WebhookServer } from '../../../apiserver/webhooks/webhook-server.ts';
import { webhookUrl } from '../../../apiserver/webhooks/webhook-url.ts';
import { answering, type Misbehaviour, startMisbehavingServer } from '../../kit/misbehaving-server.ts';

const hook = await startMisbehavingServer();
const origin = `http://127.0.0.1:${hook.port}`;
after(() => hook.close());

function webhookAt(url: string): WebhookServer {
  const config = `{current-context: c, contexts: [{name: c, context: {cluster: s, user: u}}],
    clusters: [{name: s, cluster: {server: "${url}"}}], users: [{name: u, user: {token: t}}]}`;
  return new WebhookServer(readKubeconfig(config, 'kubeconfig'));
}

it("cleans the path of a webhook's URL as kube-apiserver does", () => {
  for (const [written, called] of [
    ['', '/'],
    ['//a', '/a'],
    ['/a/?b#c', '/a'],
    ['/a//../b', '/b'],
    ['/a%2Fb%2f', '/a/b'],
    ['/%2e%2e/a/.', '/a'],
    ['/a b\\ü', '/a%20b%5C%C3%BC'],
    ['/%41%25%3F', '/A%25%3F'],
  ])
    assert.equal(webhookUrl(origin + written).href, origin + called);
});

it('sends the credentials in a URL in place of a token, and never shows them', async () => {
  const posted = webhookAt(`http://jane:p%40ss@127.0.0.1:${hook.port}//a?key=1`).post('{}', 30_000);
  await assert.rejects(posted, { message: `Post "${origin}/a?timeout=30s": EOF` });
  assert.match(hook.requests.at(-1) ?? '', /^POST \/a\?timeout=30s /);
  assert.match(hook.requests.pop() ?? '', new RegExp(`authorization: Basic ${btoa('jane:p@ss')}\r`));
  assert.throws(() => webhookAt('http://jane:p/ss@127.0.0.1'), /: "http:\/\/127.0.0.1" is not a server URL$/);
});

it('accepts and retries a review as kube-apiserver does', async () => {
  const failure = (reason: string, code: number): string =>
    JSON.stringify({ kind: 'Status', status: 'Failure', reason, code });
  const rows: readonly (readonly [Misbehaviour, calls: number, isAccepted: boolean])[] = [
    [answering(206, '{}'), 1, true],
    [answering(200, gzipSync('{}').toString('latin1'), 'content-encoding: gzip'), 1, true],
    [answering(200, '{}', 'retry-after: 1'), 1, true],
    [answering(200, `{"spec":{"token":"${'x'.repeat(2 ** 20)}"}}`), 1, true],
    [answering(200, '{"spec":1}'), 1, false],
    ...[207, 299, 403, 408, 503].map((status) => [answering(status, '{}'), 1, false] as const),
    ...[429, 500, 501, 502, 504, 599].map((status) => [answering(status, '{}'), 5, false] as const),
    [answering(403, '', 'retry-after: 0'), 1, false],
    [answering(403, '', 'retry-after: 1'), 5, false],
    [answering(503, '', 'retry-after: 0'), 11, false],
    [answering(500, failure('Forbidden', 403)), 1, false],
    [answering(403, failure('InternalError', 500)), 5, false],
    [{ next: 'close' }, 1, false],
    [{ next: 'reset' }, 5, false],
  ];
  for (const [behaviour, ...expected] of rows) {
    hook.behaviour = behaviour;
    const asked = askReview(webhookAt(origin), {}, { timeoutMs: 30_000, status: tokenReviewStatus, backoffMs: 0 });
    const isAccepted = await asked.then(Boolean, () => false);
    const what = behaviour.sends?.slice(0, 200) ?? behaviour.next;
    assert.deepEqual([what, hook.requests.splice(0).length, isAccepted], [what, ...expected]);
  }
});

it('bounds a cache by the size of its keys and responses', async () => {
  const cache = new AnswerCache<string>(() => 600_000);
  const large = 'x'.repeat(240_000);
  for (let i = 0; i < 9; i++) await cache.get(i + large, async () => large);
  const isCached = async (i: number): Promise<boolean> => (await cache.get(i + large, async () => '')) === large;
  assert.deepEqual([await isCached(7), await isCached(1), await isCached(0)], [true, true, false]);
});
