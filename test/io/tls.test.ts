import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { connect as connectTcp, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type ConnectionOptions, connect, createServer as createTlsServer } from 'node:tls';
import { createNodeNetwork, nodeNetwork } from '../../io/node/network.ts';
import type { Resolver } from '../../io/node/resolver.ts';
import { cipherOf } from '../../io/node/tls/cipher-suites.ts';
import { revokedSerials } from '../../io/node/tls/revocation.ts';
import { createSecureServer, type RejectedConnection, type SecureServerOptions } from '../../io/node/tls/server.ts';
import type { TlsSettings } from '../../io/node/tls/settings.ts';
import { type TlsEvent, TlsSource } from '../../io/node/tls/source.ts';
import { Authority, type Identity, inSeconds, NO_OPENSSL, pemOf } from '../kit/authority.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { eventually } from '../kit/wait.ts';

const TIMEOUT = { timeout: 20_000 };

suite('which clients TLS accepts', { skip: NO_OPENSSL }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let authority: Authority;
  let stranger: Authority;
  let server: Identity;
  let alice: Identity;
  let bob: Identity;
  let settings: TlsSettings;
  before(async () => {
    folder = await temporaryFolder();
    authority = await Authority.create(folder.path, 'ours');
    stranger = await Authority.create(folder.path, 'theirs');
    server = await authority.issue('server', { commonName: 'server', names: ['IP:127.0.0.1', 'DNS:localhost'] });
    alice = await authority.issue('alice', { commonName: 'alice', names: ['DNS:alice.example'] });
    bob = await authority.issue('bob', { commonName: 'bob' });
    settings = {
      certFile: server.cert,
      keyFile: server.key,
      trustedCaFile: authority.ca,
      requireClientCertificate: true,
      minVersion: 'TLS1.2',
    };
  });
  after(() => folder.remove());

  /** Starts a server that greets accepted clients, and returns a function that connects to it. */
  async function startEndpoint(
    more: Partial<TlsSettings>,
    options: Partial<SecureServerOptions> = {},
  ): Promise<Endpoint> {
    const events: TlsEvent[] = [];
    const rejected: RejectedConnection[] = [];
    const source = new TlsSource({ ...settings, ...more }, (event) => events.push(event));
    const sockets = new Set<Socket>();
    const listener = createSecureServer(
      { source, protocols: [], onRejected: (one) => rejected.push(one), ...options },
      (socket) => socket.end('hello'),
    );
    listener.on('connection', (socket: Socket) => sockets.add(socket));
    listener.listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const { port } = listener.address() as { port: number };
    return {
      port,
      listener,
      events,
      rejected,
      dial: async (who, more = {}) =>
        dial({ port, host: '127.0.0.1', ca: await readFile(authority.ca), ...(who && (await pemOf(who))), ...more }),
      close: () => {
        for (const socket of sockets) socket.destroy();
        listener.close();
      },
    };
  }

  test('a certificate of the CA, and nothing else', TIMEOUT, async () => {
    const endpoint = await startEndpoint({});
    const rows: readonly (readonly [string, Identity | undefined, boolean])[] = [
      ['of the CA', alice, true],
      ['without any', undefined, false],
      ['of another CA', await stranger.issue('mallory', { commonName: 'alice' }), false],
      ['expired', await authority.issue('old', { commonName: 'old', notAfter: '20210101000000Z' }), false],
      ['for servers alone', await authority.issue('s', { commonName: 's', usages: ['serverAuth'] }), false],
      ['for clients alone', await authority.issue('c', { commonName: 'c', usages: ['clientAuth'] }), true],
      ['for nothing in particular', await authority.issue('n', { commonName: 'n', usages: [] }), true],
    ];
    for (const [what, who, mayEnter] of rows) {
      for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const)
        assert.equal(
          (await endpoint.dial(who, { maxVersion })).greeting === 'hello',
          mayEnter,
          `${what}, ${maxVersion}`,
        );
    }
    const reasons = endpoint.rejected.map(({ reason }) => reason);
    const why = [/did not return a certificate/, /^UNABLE_TO/, /^CERT_HAS_EXPIRED$/, /^INVALID_PURPOSE$/];
    assert.equal(reasons.length, 8);
    for (const [i, reason] of reasons.entries()) assert.match(reason, why[Math.floor(i / 2)] ?? /never/);
    endpoint.close();
  });

  test('an intermediate alone is a CA, as in Go', TIMEOUT, async () => {
    const between = await authority.intermediate(folder.path, 'between');
    const endpoint = await startEndpoint({ trustedCaFile: between.ca });
    assert.equal((await endpoint.dial(await between.issue('carol', { commonName: 'carol' }))).greeting, 'hello');
    assert.notEqual((await endpoint.dial(alice)).greeting, 'hello', 'the root above it is not trusted');
    endpoint.close();
  });

  test('a connection ends when its CA is no longer trusted', TIMEOUT, async (t) => {
    const trustedCaFile = join(folder.path, 'both.crt');
    const ca = await readFile(authority.ca, 'utf8');
    await writeFile(trustedCaFile, ca + (await readFile(stranger.ca, 'utf8')));
    const reasons: string[] = [];
    const source = new TlsSource({ ...settings, trustedCaFile });
    const listener = createSecureServer(
      { source, protocols: [], onRejected: ({ reason }) => reasons.push(reason) },
      (socket) => void socket.write('hello'),
    );
    t.after(() => listener.close());
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    const { port } = listener.address() as { port: number };
    const open = async (who: Identity, issuers: string): Promise<Socket> => {
      const { cert, key } = await pemOf(who);
      const socket = connect({ port, host: '127.0.0.1', ca, key, cert: cert + issuers });
      t.after(() => socket.destroy());
      await once(
        socket.on('error', () => undefined),
        'data',
      );
      return socket;
    };
    const between = await authority.intermediate(folder.path, 'staying');
    await open(alice, '');
    await open(await between.issue('dora', { commonName: 'dora' }), await readFile(between.ca, 'utf8'));
    const ending = await open(await stranger.issue('erin', { commonName: 'erin' }), ca);
    await writeFile(trustedCaFile, ca);
    await eventually('the end of the connection', () => ending.destroyed, { timeoutMs: 15_000 });
    assert.deepEqual(reasons, ['the CA is no longer trusted']);
  });

  test('a connection ends when its client certificate expires', TIMEOUT, async () => {
    const brief = await authority.issue('brief', { commonName: 'brief', notAfter: inSeconds(3) });
    const rejected: RejectedConnection[] = [];
    const source = new TlsSource(settings);
    const listener = createSecureServer(
      { source, protocols: [], onRejected: (one) => rejected.push(one) },
      (socket) => void socket.write('hello'),
    );
    listener.listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const { port } = listener.address() as { port: number };
    const ca = await readFile(authority.ca);
    const [lasting, ending] = await Promise.all(
      [alice, brief].map(async (who) => {
        const socket = connect({ port, host: '127.0.0.1', ca, ...(await pemOf(who)) });
        socket.on('error', () => undefined);
        await once(socket, 'data');
        return socket;
      }),
    );
    await once(ending as Socket, 'close');
    assert.deepEqual(
      rejected.map(({ reason }) => reason),
      ['the certificate has expired'],
    );
    assert.equal(lasting?.destroyed, false);
    lasting?.destroy();
    listener.close();
  });

  test('names and host names can be required', TIMEOUT, async () => {
    const rows: readonly (readonly [Partial<TlsSettings>, Identity, boolean])[] = [
      [{ allowedNames: ['bob', 'alice'] }, alice, true],
      [{ allowedNames: ['bob'] }, alice, false],
      [{ allowedHostnames: ['other', 'alice.example'] }, alice, true],
      [{ allowedHostnames: ['example'] }, alice, false],
      // A common name is not a host name.
      [{ allowedHostnames: ['bob'] }, bob, false],
      [{ allowedHostnames: ['127.0.0.1'] }, server, true],
      [{ allowedHostnames: ['127.0.0.2'] }, server, false],
    ];
    for (const [more, who, mayEnter] of rows) {
      const endpoint = await startEndpoint(more);
      assert.equal((await endpoint.dial(who)).greeting === 'hello', mayEnter, JSON.stringify(more));
      endpoint.close();
    }
  });

  test('a member may connect only from an address that its certificate covers', TIMEOUT, async () => {
    const wild = await authority.issue('wild', { commonName: 'w', names: ['DNS:*.example'] });
    const elsewhere = await authority.issue('elsewhere', { commonName: 'e', names: ['IP:10.9.8.7'] });
    const resolver: Resolver = {
      namesOf: async () => ['host.other', 'host.example'],
      addressesOf: async (name) => {
        if (name === 'silent.example') await new Promise(() => undefined);
        return name === 'alice.example' ? ['127.0.0.1'] : ['10.0.0.1'];
      },
    };
    const endpoint = await startEndpoint({ checkRemoteAddress: true }, { resolver });
    for (const [who, mayEnter] of [
      [server, true],
      [bob, true],
      [alice, true],
      [wild, true],
      [await authority.issue('shared', { commonName: 's', names: ['DNS:silent.example', 'DNS:alice.example'] }), true],
      [elsewhere, false],
      [await authority.issue('far', { commonName: 'f', names: ['DNS:far.example', 'IP:10.9.8.7'] }), false],
    ] as const)
      assert.equal((await endpoint.dial(who)).greeting === 'hello', mayEnter, who.cert);
    assert.match(endpoint.rejected[0]?.reason ?? '', /"127\.0\.0\.1" does not match any of "10\.9\.8\.7"/);
    endpoint.close();
  });

  test('a revoked certificate is rejected from the next handshake on, by PEM or DER', TIMEOUT, async () => {
    const crlFile = join(folder.path, 'list.crl');
    await authority.writeCrl(crlFile);
    const endpoint = await startEndpoint({ crlFile });
    const carol = await authority.issue('carol', { commonName: 'carol' });
    assert.equal((await endpoint.dial(carol)).greeting, 'hello');
    await authority.revoke(carol);
    await authority.writeCrl(crlFile, 'PEM');
    assert.notEqual((await endpoint.dial(carol)).greeting, 'hello');
    assert.match(endpoint.rejected[0]?.reason ?? '', /^certificate serial [0-9a-f]+ revoked$/);
    assert.equal((await endpoint.dial(alice)).greeting, 'hello');
    // Earlier sessions are not resumed: every handshake is verified again.
    const dave = await authority.issue('dave', { commonName: 'dave' });
    const { session } = await endpoint.dial(dave, { maxVersion: 'TLSv1.2' });
    await authority.revoke(dave);
    await authority.writeCrl(crlFile);
    const again = await endpoint.dial(dave, { maxVersion: 'TLSv1.2', ...(session === undefined ? {} : { session }) });
    assert.notEqual(again.greeting, 'hello');
    endpoint.close();
    assert.equal(revokedSerials(Buffer.from('no list')), undefined);
    assert.equal(revokedSerials(await readFile(server.cert)), undefined);
    assert.equal(revokedSerials(await readFile(crlFile))?.size, 2);
    const list = await readFile(crlFile);
    for (let i = 0; i < list.length; i++) revokedSerials(list.subarray(0, i)); // never throws
  });

  test('new files are used by the next handshake; mismatched files change nothing', TIMEOUT, async () => {
    const files = { certFile: join(folder.path, 'live.crt'), keyFile: join(folder.path, 'live.key') };
    const trustedCaFile = join(folder.path, 'live-ca.crt');
    await Promise.all([copyFile(server.cert, files.certFile), copyFile(server.key, files.keyFile)]);
    await copyFile(authority.ca, trustedCaFile);
    const endpoint = await startEndpoint({ ...files, trustedCaFile });
    const next = await authority.issue('next', { commonName: 'next', names: ['IP:127.0.0.1'] });
    assert.equal((await endpoint.dial(alice)).server, 'server');
    await copyFile(next.cert, files.certFile); // the key is still the old one
    assert.equal((await endpoint.dial(alice)).server, 'server');
    await copyFile(next.key, files.keyFile);
    assert.equal((await endpoint.dial(alice)).server, 'next');
    await writeFile(files.certFile, 'garbage');
    assert.equal((await endpoint.dial(alice)).server, 'next');
    await copyFile(next.cert, files.certFile);
    await copyFile(stranger.ca, trustedCaFile);
    assert.notEqual((await endpoint.dial(alice)).greeting, 'hello');
    const known = await stranger.issue('known', { commonName: 'known' });
    assert.equal((await endpoint.dial(known)).greeting, 'hello');
    assert.deepEqual(
      endpoint.events.map(({ type }) => type),
      ['reloadFailed', 'reloaded', 'reloadFailed', 'reloaded'],
    );
    endpoint.close();
  });

  test('stalled handshakes are closed, and do not block others', TIMEOUT, async () => {
    const endpoint = await startEndpoint({}, { handshakeTimeoutMs: 400, maxHandshakes: 20 });
    const hanging = Array.from({ length: 60 }, () => connectTcp(endpoint.port, '127.0.0.1'));
    for (const socket of hanging) socket.on('error', () => undefined);
    hanging[59]?.write(Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00])); // starts a ClientHello
    await Promise.all(hanging.map((socket) => once(socket, 'connect')));
    await eventually('all but the newest are ended', () => endpoint.rejected.length >= 40, {
      timeoutMs: 15_000,
    });
    assert.equal((await endpoint.dial(alice)).greeting, 'hello');
    await eventually('the rest are ended as well', () => endpoint.rejected.length === 60, {
      timeoutMs: 15_000,
    });
    const reasons = new Set(endpoint.rejected.map(({ reason }) => reason));
    assert.deepEqual([...reasons].sort(), ['no handshake within 400 ms', 'too many handshakes at once']);
    for (const socket of hanging) socket.destroy();
    endpoint.close();
  });

  test('neither old versions nor renegotiation nor other ciphers', TIMEOUT, async () => {
    const strict = await startEndpoint({ minVersion: 'TLS1.3' });
    assert.equal((await strict.dial(alice, { maxVersion: 'TLSv1.2' })).greeting, undefined);
    assert.equal((await strict.dial(alice)).greeting, 'hello');
    strict.close();
    const usual = await startEndpoint({});
    const old = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' } as const;
    assert.equal((await usual.dial(alice, old)).greeting, undefined);
    usual.close();
    const talks = (socket: Socket): void => void socket.on('error', () => undefined).resume();
    const ours = createSecureServer(
      { source: new TlsSource(settings), protocols: [], onRejected: () => undefined },
      talks,
    );
    const others = createTlsServer(await pemOf(server), talks); // with Node's defaults
    const outcomes: boolean[] = [];
    for (const listener of [ours, others]) {
      listener.listen(0, '127.0.0.1');
      await once(listener, 'listening');
      const { port } = listener.address() as { port: number };
      outcomes.push(await renegotiates(port, { ca: await readFile(authority.ca), ...(await pemOf(alice)) }));
      listener.close();
    }
    assert.deepEqual(outcomes, [false, true]);
    const only = await startEndpoint({ ciphers: 'ECDHE-ECDSA-AES256-GCM-SHA384', maxVersion: 'TLS1.2' });
    assert.equal((await only.dial(alice, { ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' })).greeting, undefined);
    assert.equal((await only.dial(alice)).greeting, 'hello');
    only.close();
    assert.deepEqual(cipherOf('TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'), { cipher: 'ECDHE-RSA-AES128-GCM-SHA256' });
    assert.match(JSON.stringify(cipherOf('TLS_RSA_WITH_RC4_128_SHA')), /is broken/);
    assert.match(JSON.stringify(cipherOf('TLS_NULL')), /unexpected TLS cipher suite/);
  });

  test('both ends of a connection between members are verified', TIMEOUT, async () => {
    const crlFile = join(folder.path, 'peers.crl');
    const revoked = await authority.issue('revoked', { commonName: 'member', names: ['IP:127.0.0.1'] });
    await authority.revoke(revoked);
    await authority.writeCrl(crlFile);
    const member = await authority.issue('member', { commonName: 'member', names: ['IP:127.0.0.1'] });
    const as = (who: Identity, more: Partial<TlsSettings> = {}) =>
      createNodeNetwork({
        tls: new TlsSource({
          ...settings,
          certFile: who.cert,
          keyFile: who.key,
          crlFile,
          allowedNames: ['member'],
          checkRemoteAddress: true,
          ...more,
        }),
      });
    const foreign = await stranger.issue('member', { commonName: 'member', names: ['IP:127.0.0.1'] });
    const elsewhere = await authority.issue('away', { commonName: 'member', names: ['DNS:away.example'] });
    const rows: readonly (readonly [string, Identity, RegExp | undefined])[] = [
      ['of the cluster', member, undefined],
      ['revoked', revoked, /revoked/],
      ['with another common name', server, /"server" is not among those allowed/],
      ['of another CA', foreign, /unable to|self.signed|issuer/i],
      ['for another host', elsewhere, /is not for "127\.0\.0\.1"/],
    ];
    for (const [what, who, refusal] of rows) {
      const listener = await as(who).listen('127.0.0.1:0', (connection) => connection.write([Buffer.from('hello')]));
      const dialed = as(member).connect(listener.address, { timeoutMs: 15_000 });
      if (refusal === undefined) (await dialed).close();
      else await assert.rejects(dialed, refusal, what);
      await listener.close();
    }
    // Self-signed certificates have no CA: the client trusts every server, and only encryption is left.
    const { crlFile: _, trustedCaFile: __, ...selfSigned } = { ...settings, crlFile, requireClientCertificate: false };
    const trusting = ({ cert: certFile, key: keyFile }: Identity) =>
      createNodeNetwork({ tls: new TlsSource({ ...selfSigned, certFile, keyFile, trustAnyServer: true }) });
    const listener = await trusting(foreign).listen('127.0.0.1:0', () => undefined);
    (await trusting(bob).connect(listener.address, { timeoutMs: 15_000 })).close();
    await listener.close();
  });

  test('a server that does not finish its handshake is abandoned', TIMEOUT, async () => {
    const silent = await nodeNetwork.listen('127.0.0.1:0', () => undefined);
    const network = createNodeNetwork({ tls: new TlsSource(settings) });
    await assert.rejects(network.connect(silent.address, { timeoutMs: 100 }), { code: 'TIMEOUT' });
    await silent.close();
  });
});

interface Endpoint {
  readonly port: number;
  readonly listener: Server;
  readonly events: readonly TlsEvent[];
  readonly rejected: readonly RejectedConnection[];
  dial(who: Identity | undefined, more?: ConnectionOptions): Promise<Knock>;
  close(): void;
}

interface Knock {
  /** The server's greeting; undefined when it sent none. */
  readonly greeting: string | undefined;
  /** The common name of the server. */
  readonly server: string | undefined;
  readonly session: Buffer | undefined;
}

/** A client that reads until the server closes the connection. */
function dial(options: ConnectionOptions): Promise<Knock> {
  return new Promise((resolve) => {
    let greeting: string | undefined;
    let server: string | undefined;
    let session: Buffer | undefined;
    const socket = connect(options);
    socket.on('secureConnect', () => {
      const name: unknown = socket.getPeerCertificate().subject?.CN;
      server = typeof name === 'string' ? name : undefined;
      session = socket.getSession();
    });
    socket.on('data', (chunk: Buffer) => (greeting = (greeting ?? '') + chunk.toString()));
    socket.on('error', () => undefined);
    socket.on('close', () => resolve({ greeting, server, session }));
    setTimeout(() => socket.destroy(), 3_000).unref();
  });
}

/** Reports whether a client may renegotiate a TLS 1.2 connection. */
async function renegotiates(port: number, options: ConnectionOptions): Promise<boolean> {
  const socket = connect({ port, host: '127.0.0.1', maxVersion: 'TLSv1.2', ...options });
  socket.on('error', () => undefined);
  await once(socket, 'secureConnect');
  const isDone = new Promise<boolean>((resolve) => {
    socket.on('close', () => resolve(false));
    socket.renegotiate({}, (error) => resolve(error === null));
    socket.write('something');
  });
  const result = await Promise.race([isDone, delay(1_000, false)]);
  socket.destroy();
  return result;
}
