import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { Authority, type Identity } from '../kit/authority.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { start } from '../kit/process.ts';

/** A server that starts with a certificate that all clients will reject warns about it. */

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let expired: Identity;
let valid: Identity;
before(async () => {
  folder = await temporaryFolder();
  const authority = await Authority.create(folder.path, 'ca');
  const names = ['IP:127.0.0.1'];
  expired = await authority.issue('expired', { commonName: 'm1', names, notAfter: '20210101000000Z' });
  valid = await authority.issue('valid', { commonName: 'm1', names });
});
after(() => folder.remove());

const WARNING = /"level":"warn"[^\n]*"notAfter":"Jan {2}1 00:00:00 2021 GMT"[^\n]*has expired or is not valid yet/;

test('a member and an API server warn of an expired certificate', { timeout: 60_000 }, async () => {
  const [client, peer, secure, plain] = await freePorts(4);
  const url = `https://127.0.0.1:${client}`;
  const store = `http://127.0.0.1:${plain}`;
  const member = start(process.execPath, [
    ...[KEELSON, 'member', '--data-dir', join(folder.path, 'm1')],
    ...['--listen-client-urls', `${url},${store}`, '--advertise-client-urls', url],
    ...['--listen-peer-urls', `http://127.0.0.1:${peer}`],
    ...['--cert-file', expired.cert, '--key-file', expired.key],
  ]);
  try {
    await member.waitFor(WARNING, 30_000);
    const server = start(process.execPath, [
      ...[KEELSON, 'apiserver', '--etcd-servers', store, '--cert-dir', join(folder.path, 'api')],
      ...['--bind-address', '127.0.0.1', '--secure-port', String(secure)],
      ...['--tls-cert-file', expired.cert, '--tls-private-key-file', expired.key],
    ]);
    try {
      await server.waitFor(WARNING, 30_000);
    } finally {
      await server.stop();
    }
  } finally {
    await member.stop();
  }
});

test('a valid certificate causes no warning', { timeout: 60_000 }, async () => {
  const [client, peer] = await freePorts(2);
  const url = `https://127.0.0.1:${client}`;
  const member = start(process.execPath, [
    ...[KEELSON, 'member', '--data-dir', join(folder.path, 'm2')],
    ...['--listen-client-urls', url, '--advertise-client-urls', url],
    ...['--listen-peer-urls', `http://127.0.0.1:${peer}`],
    ...['--cert-file', valid.cert, '--key-file', valid.key],
  ]);
  try {
    await member.waitFor(/ready to serve client requests/, 30_000);
    assert.doesNotMatch(member.errors(), /not valid yet/);
  } finally {
    await member.stop();
  }
});
