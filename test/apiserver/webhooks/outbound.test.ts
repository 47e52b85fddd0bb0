import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer as createPlainServer, type IncomingMessage, type Server } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, type Peer } from '../../../apiserver/webhooks/outbound.ts';
import { proxyFor } from '../../../net/proxy.ts';
import { systemCertificates } from '../../../net/trust.ts';
import { Authority } from '../../kit/authority.ts';

const listen = (server: Server): Promise<number> =>
  new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)));

describe('requests to other servers', () => {
  let folder: string;
  let root: Authority;
  let pem: Record<'root' | 'middle' | 'leaf' | 'other', string>;
  let port: number;
  let proxyPort: number;
  const servers: Server[] = [];
  const sockets = new Set<Socket>();
  const tunnels: IncomingMessage[] = [];
  const used = new WeakSet<Socket>();
  const get = (peer: Peer, url = `https://127.0.0.1:${port}`, timeoutMs = 20_000): Promise<string> =>
    call(new URL(url), peer, { method: 'GET', headers: {}, timeoutMs, maxAnswerBytes: 100 }).then(({ body }) => body);
  const proxy = (user = 'jane:p%40ss'): URL => new URL(`http://${user}@127.0.0.1:${proxyPort}`);

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'keelson-outbound-'));
    root = await Authority.create(folder, 'root');
    const middle = await root.intermediate(folder, 'middle');
    const leaf = await middle.issue('leaf', { commonName: 'common.test', names: ['IP:127.0.0.1', 'DNS:hook.test'] });
    const other = await middle.issue('other', { commonName: 'common.test' });
    const read = (path: string): Promise<string> => readFile(path, 'utf8');
    pem = {
      root: await read(root.ca),
      middle: await read(middle.ca),
      leaf: await read(leaf.cert),
      other: await read(other.cert),
    };
    const server = createServer(
      { key: await read(leaf.key), cert: pem.leaf + pem.middle },
      ({ url, socket }, response) => {
        const isReused = used.has(socket);
        used.add(socket);
        if (url === '/stale' && isReused) socket.destroy();
        else if (url === '/large') response.end('x'.repeat(101));
        else response.end(isReused ? 'reused' : 'new');
      },
    );
    server.addContext('common.test', { key: await read(other.key), cert: pem.other + pem.middle });
    const forwarder = createPlainServer(({ url }, response) => response.end(url));
    forwarder.on('connect', (request: IncomingMessage, client: Socket) => {
      tunnels.push(request);
      if (request.url?.startsWith('silent')) return;
      if (request.headers['proxy-authorization'] !== `Basic ${btoa('jane:p@ss')}`)
        return void client.end('HTTP/1.1 407 No\r\n\r\n');
      const onward = connect(port, '127.0.0.1').on('error', () => client.destroy());
      client.on('error', () => onward.destroy()).write('HTTP/1.1 200 OK\r\n\r\n');
      client.pipe(onward).pipe(client);
    });
    servers.push(server, forwarder);
    for (const one of servers) one.on('connection', (socket: Socket) => sockets.add(socket));
    [port, proxyPort] = [await listen(server), await listen(forwarder)];
  });
  after(async () => {
    for (const socket of sockets) socket.destroy();
    for (const server of servers) server.close();
    await rm(folder, { recursive: true });
  });

  it('trusts any certificate of a bundle, and reuses a connection only with the same bundle', async () => {
    const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
    const saved = `\uFEFF# comment\r\n${pem.root.replaceAll('\n', '\r\n')}`;
    for (const ca of [pem.root, pem.middle, pem.leaf, damaged + pem.middle, saved])
      assert.deepEqual([await get({ ca }), await get({ ca })], ['new', 'reused']);
    for (const ca of [pem.other, undefined]) await assert.rejects(get({ ca }), /signed by unknown authority/);
    await assert.rejects(get({ ca: '\n' }), /unable to load root certificates/);
  });

  it('checks the alternative names, not the common name', async () => {
    assert.equal(await get({ ca: pem.root, serverName: 'hook.test' }), 'new');
    for (const serverName of ['common.test', 'else.test', '127.0.0.2'])
      await assert.rejects(get({ ca: pem.root, serverName }), /failed to verify certificate/);
  });

  it('repeats a request on a connection that the server has closed, and bounds the answer', async () => {
    await get({ ca: pem.root });
    assert.equal(await get({ ca: pem.root }, `https://127.0.0.1:${port}/stale`), 'new');
    await assert.rejects(get({ ca: pem.root }, `https://127.0.0.1:${port}/large`), /too large/);
  });

  it('goes through a proxy, and still verifies the server', async () => {
    const peer = { ca: pem.middle, proxy: proxy() };
    assert.deepEqual([await get(peer, 'https://hook.test'), await get(peer, 'https://hook.test')], ['new', 'reused']);
    assert.deepEqual(
      tunnels.map(({ url }) => url),
      ['hook.test:443'],
    );
    await assert.rejects(get(peer, 'https://else.test'), /failed to verify certificate/);
    await assert.rejects(get({ ...peer, ca: pem.other }, 'https://hook.test'), /unknown authority/);
    await assert.rejects(
      get({ ...peer, proxy: proxy('jane:wrong') }, 'https://hook.test'),
      /: proxyconnect tcp: 407 No$/,
    );
    await assert.rejects(get(peer, 'https://silent.test', 50), /context deadline exceeded/);
    assert.equal(await get(peer, 'http://hook.test/a?b'), 'http://hook.test/a?b');
  });

  it('finds the authorities of SSL_CERT_FILE, SSL_CERT_DIR and NODE_EXTRA_CA_CERTS', () => {
    const [absent, middle] = [join(folder, 'absent'), join(folder, 'middle', 'ca.crt')];
    const nothing = { SSL_CERT_FILE: absent, SSL_CERT_DIR: absent };
    assert.deepEqual(systemCertificates(nothing), []);
    assert.deepEqual(systemCertificates({ ...nothing, SSL_CERT_FILE: middle }), [pem.middle]);
    assert.deepEqual(systemCertificates({ ...nothing, NODE_EXTRA_CA_CERTS: middle }), [pem.middle]);
    assert.ok(systemCertificates({ ...nothing, SSL_CERT_DIR: `${absent}:${dirname(root.ca)}` }).includes(pem.root));
  });
});

it('chooses a proxy as Go does', () => {
  const rows: readonly (readonly [url: string, noProxy: string, isProxied: boolean])[] = [
    ['https://a.test', '', true],
    ['http://a.test', '', false],
    ['https://localhost', '', false],
    ['https://127.9.9.9', '', false],
    ['https://[::1]', '', false],
    ['https://a.test', '*', false],
    ['https://a.test', 'b.test, A.test', false],
    ['https://x.a.test', 'a.test', false],
    ['https://xa.test', 'a.test', true],
    ['https://a.test', '.a.test,*.a.test', true],
    ['https://x.a.test', '*.a.test', false],
    ['https://a.test', 'a.test:443', false],
    ['https://a.test:8443', 'a.test:443', true],
    ['https://192.0.2.1', '192.0.2.0/24', false],
    ['https://192.0.2.1', '192.0.2.0/99,2.1,192.0.2.2,,', true],
    ['https://[2001:db8::1]', '2001:db8:0::1', false],
    ['https://[2001:db8::1]', '[2001:db8::1]:443', false],
  ];
  for (const [url, NO_PROXY, isProxied] of rows) {
    const found = proxyFor(new URL(url), { https_proxy: 'proxy.test:3128', NO_PROXY });
    assert.equal(found?.href, isProxied ? 'http://proxy.test:3128/' : undefined, `${url} with ${NO_PROXY}`);
  }
});
