import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { rangeOf } from '../../apiserver/store/range-request.ts';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { Settings } from '../../config/settings.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { createCa, issueServing } from '../../pki/certificate.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import { temporaryFolder } from '../kit/cluster.ts';

it("kube-apiserver's flags for timeouts, Events and serving take effect", { timeout: 120_000 }, async (t) => {
  const folder = await temporaryFolder();
  const authority = createCa('other', Date.now());
  const named = issueServing(authority, { commonName: 'named' }, ['*.example.test'], Date.now());
  const files = [join(folder.path, 'sni.crt'), join(folder.path, 'sni.key')] as const;
  await Promise.all([writeFile(files[0], named.certificatePem), writeFile(files[1], named.keyPem)]);
  const cluster = await startCluster({
    nodes: 0,
    flags: {
      controllers: '',
      'tls-sni-cert-key': files.join(),
      'strict-transport-security-directives': 'max-age=60,preload',
      'event-ttl': '100h',
      'min-request-timeout': 1,
      'request-timeout': '10m',
    },
  });
  const kv = connectKvClient({ endpoints: cluster.etcdEndpoints });
  t.after(() => Promise.all([kv.close(), cluster.stop(), folder.remove()]));
  const tls = await adminTls(cluster);
  const open = (path: string, options: object = {}) => request(cluster.url + path, { ...tls, ...options });
  const answer = async (sent: ReturnType<typeof open>) => ((await once(sent, 'response')) as [IncomingMessage])[0];

  const bySni = await answer(
    open('/api/v1/nodes', { servername: 'API.example.test', ca: authority.certificatePem }).end(),
  );
  assert.equal(bySni.resume().statusCode, 200, 'client certificates work with the named certificate');
  assert.equal(bySni.headers['strict-transport-security'], 'max-age=60; preload');

  const events = '/api/v1/namespaces/default/events';
  const post = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const event = JSON.stringify({ metadata: { name: 'e' }, involvedObject: { namespace: 'default' } });
  assert.equal((await answer(open(events, post).end(event))).resume().statusCode, 201);
  const [stored = new Uint8Array()] = (await kv.range(rangeOf({ key: '/registry/events/default/e' }))).kvs;
  assert.equal((await kv.leaseTimeToLive({ ID: decodeKeyValue(stored).lease, keys: false })).grantedTTL, 360_060);

  assert.match(await text(await answer(open(`${events}?watch=true`).end())), /"ADDED"/, 'the watch ends by itself');
});

it('flags of kube-apiserver that cannot work are rejected with the reason', () => {
  const rows = [
    ['request-timeout', '-1s', /--request-timeout/],
    ['tls-sni-cert-key', 'only.crt', /must be CERT,KEY/],
    ['strict-transport-security-directives', 'max-age=x', /must be max-age=SECONDS/],
    ['etcd-servers-overrides', 'events#http://127.0.0.1:1', /must be of format/],
    ['admission-control', 'NodeRestriction', /use --enable-admission-plugins/],
    ['tls-curve-preferences', '23', /is not supported/],
  ] as const;
  for (const [name, value, message] of rows)
    assert.throws(() => apiServerSettings(Settings.of('apiserver', new Map([[name, value]]))), message);
  assert.deepEqual(apiServerSettings(Settings.of('apiserver', new Map([['watch-cache', 'true']]))).idle, [
    'watch-cache',
  ]);
});

it('--request-timeout ends a request whose body never arrives, and --feature-gates reaches the server', async (t) => {
  const gates =
    'KubeletInUserNamespace=true,ImageVolume=true,ClusterTrustBundle=false,WatchList=true,kube:WatchList=false';
  const flags = { 'emulated-version': '1.36', controllers: '', 'request-timeout': '1s', 'feature-gates': gates };
  const cluster = await startCluster({ nodes: 0, flags });
  t.after(() => cluster.stop());
  const tls = await adminTls(cluster);
  const path = `${cluster.url}/api/v1/namespaces/default/configmaps`;
  const stalled = request(path, { ...tls, method: 'POST', headers: { 'content-type': 'application/json' } });
  stalled.on('error', () => undefined).write('{');
  // The default of one minute would exceed this wait.
  const [response] = (await once(stalled, 'response', { signal: AbortSignal.timeout(50_000) })) as [IncomingMessage];
  assert.equal(response.statusCode, 504);
  stalled.destroy();
  const watch = request(`${path}?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`, tls).end();
  assert.equal(((await once(watch, 'response')) as [IncomingMessage])[0].resume().statusCode, 422);
});

async function adminTls({
  kubeconfig,
  ca,
}: {
  readonly kubeconfig: string;
  readonly ca: string;
}): Promise<RequestOptions> {
  const config = await readFile(kubeconfig, 'utf8');
  const [cert, key] = ['certificate', 'key'].map((name) =>
    Buffer.from(new RegExp(`client-${name}-data: (\\S+)`).exec(config)?.[1] ?? '', 'base64'),
  );
  return { ca, cert, key, agent: false };
}
