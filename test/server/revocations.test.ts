import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { StoreError } from '../../base/store-error.ts';
import { kubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { createCa, issueClient } from '../../pki/certificate.ts';
import { nodeHost } from '../../server/host/node.ts';
import { readCertificateFile } from '../../server/master/revocation/certificate-file.ts';
import { describeSpared } from '../../server/master/revocation/commands.ts';
import { MasterGuard } from '../../server/master/revocation/guard.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import {
  describeCertificate,
  indexRevocations,
  missingFrom,
  REVOCATIONS,
  REVOKED_FILE,
  serialOf,
} from '../../server/master/state/revocations.ts';
import { commit } from '../../server/master/state/store.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const NOW_MS = Date.parse('2026-12-30T12:00:00Z');
const ca = createCa('ca', NOW_MS);
const issued = (commonName: string, atMs: number) =>
  describeCertificate(new X509Certificate(issueClient(ca, { commonName }, atMs).certificatePem));

test("a user's revocation covers what was issued until then, although certificates are backdated", () => {
  const covers = indexRevocations([{ user: 'alice', untilMs: NOW_MS, expiresMs: Number.MAX_VALUE }]);
  const certificates = [
    issued('alice', NOW_MS - 1),
    issued('alice', NOW_MS + 999),
    issued('alice', NOW_MS + 1_000),
    issued('bob', NOW_MS - 1),
  ];
  assert.deepEqual(certificates.map(covers), [true, true, false, false]);
});

test('a revocation covers one serial number in any spelling, and outlasts its certificate by a day', () => {
  const [one, other] = [issued('alice', NOW_MS), issued('alice', NOW_MS)];
  const serial = serialOf(`serial=00:${one.serial.toUpperCase().replace(/..(?!$)/g, '$&:')}`);
  const revocations = [{ serial, user: 'alice', expiresMs: one.expiresMs }];
  assert.deepEqual([one, other].map(indexRevocations(revocations)), [true, false]);
  assert.deepEqual(missingFrom(revocations, revocations, NOW_MS), []);
  assert.deepEqual(
    [1, 86_400_000].map((ms) => missingFrom([], revocations, one.expiresMs + ms).length),
    [1, 0],
  );
});

test('a certificate is found in every form of file, and an ambiguous one is rejected', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const [pair, other] = ['alice', 'bob'].map((commonName) => issueClient(ca, { commonName }, NOW_MS)) as [
    typeof ca,
    typeof ca,
  ];
  const config = kubeconfig('https://127.0.0.1:1', ca.certificatePem, pair);
  const read = async (name: string, content: string | Buffer): Promise<string> => {
    await writeFile(join(folder.path, name), content);
    return readCertificateFile(join(folder.path, name), ca.certificatePem, nodeHost.files).user;
  };
  const data = Buffer.from(pair.certificatePem).toString('base64');
  const users = (...fields: readonly string[]): string =>
    `users:\n${fields.map((field) => `- user:\n    ${field}\n`).join('')}`;
  const forms = {
    'a b.crt': pair.certificatePem + ca.certificatePem,
    der: new X509Certificate(pair.certificatePem).raw,
    config,
    windows: Buffer.from(`\ufeff${config.replaceAll('\n', '\r\n')}`, 'utf16le'),
    path: 'users:\n- user:\n    client-certificate: a b.crt\n',
    folded: users(`client-certificate-data: >-${data.replace(/.{1,76}/g, '\n      $&')}`),
    nextLine: users(`client-certificate-data:\n      ${data}`),
    flow: users('{client-certificate: a b.crt, client-key: gone.key}'),
    alias: `shared: &pem ${data}\n${users('client-certificate-data: *pem')}`,
    comments: `# client-certificate: old.crt\n${users('client-certificate: a b.crt # laptop')}`,
    stale: users('client-certificate: gone.crt', 'client-certificate: a b.crt'),
    json: JSON.stringify({ users: [{ user: { 'client-certificate': 'a b.crt' } }] }),
  };
  for (const [name, content] of Object.entries(forms)) assert.equal(await read(name, content), 'alice', name);
  await assert.rejects(read('two', other.certificatePem + pair.certificatePem), /several certificates.*"bob".*"alice"/);
  await assert.rejects(read('invalid', config + other.certificatePem), /line \d+.*Nothing was revoked/);
  await assert.rejects(read('gone', users('client-certificate: gone.crt')), /cannot read .*gone\.crt/);
  await assert.rejects(read('none', ca.certificatePem), /found no client certificate/);
});

test('a revocation reaches the file although the report cannot be written', async (t) => {
  const { path: pki, remove } = await temporaryFolder();
  t.after(remove);
  await writeFile(join(pki, 'admin.crt'), issueClient(ca, { commonName: 'admin' }, NOW_MS).certificatePem);
  const kv = new MemoryKv();
  await commit(kv, [REVOCATIONS.put([{ serial: '1', user: 'alice', expiresMs: 1e15 }])]);
  const put = t.mock.fn(() => Promise.reject(new StoreError('NO_SPACE')));
  const txn = kv.txn.bind(kv);
  kv.txn = (asked) => (asked.success.some(({ request }) => request?.case === 'requestPut') ? put() : txn(asked));
  const machine = { ...machineAt(nodeHost, pki), pki };
  const quiet = (): void => undefined;
  const guard = new MasterGuard({ kv, machine, peerUrl: 'peer', logger: { info: quiet, warn: quiet, error: quiet } });
  for (const { reconcile } of guard.reconcilers(quiet)) await reconcile().catch(quiet);
  assert.equal(put.mock.callCount(), 1);
  assert.match(await readFile(join(pki, REVOKED_FILE), 'utf8'), /alice/);
});

test('a revocation until a time warns if the user keeps a certificate', () => {
  const known = ['alice', 'bob'].map((user) => ({ ...issued(user, NOW_MS), isRevoked: false }));
  const count = (untilMs: number) => describeSpared(known, [{ user: 'alice', untilMs, expiresMs: NOW_MS }]).length;
  assert.deepEqual([NOW_MS - 1, NOW_MS].map(count), [1, 0]);
});
