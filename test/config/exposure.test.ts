import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, suite, test } from 'node:test';
import { memberOptions } from '../../config/member/options.ts';
import { Settings } from '../../config/settings.ts';
import type { Cluster } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';

const WEB_SOCKET = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': Buffer.alloc(16).toString('base64'),
};

/** Sends a put, or a WebSocket handshake for one, and returns the status code. */
function statusOfPut(url: string, headers: Readonly<Record<string, string>>): Promise<number | undefined> {
  const isUpgrade = 'upgrade' in headers;
  return new Promise((resolve, reject) => {
    request(`${url}/v3/kv/put`, { method: isUpgrade ? 'GET' : 'POST', headers, agent: false })
      .on('response', (response) => resolve(response.resume().statusCode))
      .on('upgrade', (response, socket) => {
        socket.destroy();
        resolve(response.statusCode);
      })
      .on('error', reject)
      .end(isUpgrade ? undefined : '{"key":"YQ=="}');
  });
}

suite('the store behind an API server', { timeout: 60_000 }, () => {
  let cluster: Cluster;
  before(async () => {
    cluster = await startCluster({ nodes: 0 });
  });
  after(() => cluster.stop());

  const rows: readonly (readonly [string, (url: URL) => Record<string, string>, number])[] = [
    ['a program', () => ({}), 200],
    ['a program that uses localhost', ({ port }) => ({ host: `localhost:${port}` }), 200],
    ['a WebSocket library', ({ origin }) => ({ ...WEB_SOCKET, origin }), 101],
    ['a page of another site', () => ({ origin: 'https://other.example', 'content-type': 'text/plain' }), 403],
    ['a page on another local port', () => ({ origin: 'http://127.0.0.1:1' }), 403],
    ['a sandboxed page', () => ({ origin: 'null' }), 403],
    ['a WebSocket of another site', () => ({ ...WEB_SOCKET, origin: 'https://other.example' }), 403],
    ['a rebound host name', ({ port }) => ({ host: `other.example:${port}` }), 421],
  ];
  for (const [name, headersOf, status] of rows)
    test(`answers ${name} with ${status}`, async () => {
      const url = new URL(cluster.etcdEndpoints[0] ?? '');
      assert.equal(await statusOfPut(url.origin, headersOf(url)), status);
    });
});

const EVERYWHERE = { 'listen-client-urls': 'http://0.0.0.0:2379', 'advertise-client-urls': 'http://m1.example:2379' };

test('a member in any mode rejects web pages', () => {
  for (const mode of ['member', 'server', 'embedded'] as const) {
    const { cors, hostWhitelist } = memberOptions(Settings.of(mode));
    assert.deepEqual([cors, hostWhitelist], [['none'], ['localhost', '127.0.0.1', '::1']]);
  }
});

test('flags replace the guards, and a store beyond loopback accepts any host name', () => {
  assert.deepEqual(memberOptions(Settings.of('server', { cors: 'https://a.example' })).cors, ['https://a.example']);
  assert.equal(memberOptions(Settings.of('server', { 'host-whitelist': '*' })).hostWhitelist, undefined);
  const { cors, hostWhitelist } = memberOptions(Settings.of('server', EVERYWHERE));
  assert.deepEqual([cors, hostWhitelist], [['none'], undefined]);
});

test('a port without authentication is reported when it leaves loopback', () => {
  const rows: readonly (readonly [Record<string, string>, readonly object[]])[] = [
    [{}, []],
    [{ 'listen-client-urls': 'http://127.0.0.2:2379,http://[::1]:2379,http://localhost:2389' }, []],
    [EVERYWHERE, [{ 'client-url': 'http://0.0.0.0:2379' }]],
    [{ 'listen-peer-urls': 'http://192.0.2.1:2380' }, [{ 'peer-url': 'http://192.0.2.1:2380' }]],
    [
      { 'listen-client-urls': 'https://192.0.2.1:2379', 'auto-tls': 'true' },
      [{ 'client-url': 'https://192.0.2.1:2379' }],
    ],
  ];
  for (const [given, expected] of rows)
    assert.deepEqual(
      memberOptions(Settings.of('member', given)).notices.map(({ fields }) => fields),
      expected,
    );
});
