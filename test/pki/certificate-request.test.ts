import assert from 'node:assert/strict';
import { constants, generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { connect, createServer } from 'node:tls';
import { keyPairWarnings } from '../../apiserver/api/core/key-pair-warnings.ts';
import { type ClientIdentity, clientIdentity } from '../../apiserver/http/client-certificate.ts';
import { Tag } from '../../base/der.ts';
import { Prng } from '../../base/prng.ts';
import { createCa, issueServing, pem, signRequested } from '../../pki/certificate.ts';
import { type CertificateRequest, parseCertificateRequest } from '../../pki/certificate-request.ts';
import { bitString, der, objectIdentifier, octetString, sequence, set, utf8String } from '../../pki/der.ts';
import { fieldsOf, parseDer } from '../../pki/strict-der.ts';
import { usagesOf } from '../../pki/usages.ts';
import { mutateRequest, signRequest } from './mutated-requests.ts';

const SEEDS = Number(process.env['KEELSON_TEST_SEEDS'] ?? 400);
const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const ca = createCa('test', Date.now());

const part = (type: string, value: Buffer): Buffer => set(sequence(objectIdentifier(type), value));
const USER = part('2.5.4.3', utf8String('ada'));
const MASTERS = Buffer.from('system:masters');
const HIDDEN_GROUPS = {
  'a tag of two bytes': set(sequence(Buffer.from('1f060355040a', 'hex'), der(Tag.UTF8_STRING, MASTERS))),
  'a string in pieces': part('2.5.4.10', der(0x2c, octetString(MASTERS))),
  'a UniversalString': part('2.5.4.10', der(0x1c, Buffer.from([...MASTERS].flatMap((byte) => [0, 0, 0, byte])))),
};

function issue(request: ReturnType<typeof parseCertificateRequest>): X509Certificate {
  if ('problem' in request) return assert.fail(request.problem);
  const times = { notBeforeMs: Date.now() - 60_000, notAfterMs: Date.now() + 3_600_000 };
  return new X509Certificate(signRequested(ca, { ...request, ...usagesOf(['client auth']), ...times }));
}

describe('an issued certificate', { timeout: 170_000 }, () => {
  const serving = issueServing(ca, { commonName: 'server' }, ['127.0.0.1'], Date.now());
  const server = createServer(
    { key: serving.keyPem, cert: serving.certificatePem, ca: ca.certificatePem, requestCert: true },
    (socket) => socket.end(JSON.stringify(clientIdentity(socket))),
  );
  before(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  after(() => void server.close());

  async function signIn(cert: string): Promise<ClientIdentity> {
    const { port } = server.address() as AddressInfo;
    const key = keys.privateKey.export({ type: 'pkcs8', format: 'pem' });
    return JSON.parse(await text(connect({ host: '127.0.0.1', port, cert, key, ca: ca.certificatePem })));
  }

  it('has the approved identity in TLS, for every mutated request that is accepted', async (t) => {
    let accepted = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const request = parseCertificateRequest(mutateRequest(keys, new Prng(seed)));
      if ('problem' in request) continue;
      accepted++;
      const issued = issue(request);
      const { certificate: shown } = await signIn(issued.toString());
      const { subject, alternativeNames }: CertificateRequest = request;
      assert.deepEqual(
        [seed, shown?.commonName, shown?.organizations, shown?.uids, issued.subjectAltName?.split(', ').length ?? 0],
        [seed, subject.commonName, subject.organizations, [], alternativeNames.length],
      );
    }
    t.diagnostic(`${accepted} of ${SEEDS} requests were accepted`);
    assert.ok(accepted > SEEDS / 5 && accepted < SEEDS * 0.8);
  });

  it('keeps the attributes that Kubernetes keeps, but no UID and only the last common name', () => {
    const types = ['2.5.4.3', '2.5.4.11', '1.3.6.1.4.1.57683.2', '2.5.4.6'];
    const request = signRequest(keys, sequence(...types.map((type) => part(type, utf8String('NO'))), USER));
    assert.equal(issue(parseCertificateRequest(request)).subject, 'C=NO\nOU=NO\nCN=ada');
  });

  for (const [name, group] of Object.entries(HIDDEN_GROUPS))
    it(`cannot have a group in ${name}, and one that has it is rejected`, async () => {
      const subject = sequence(USER, group);
      assert.ok('problem' in parseCertificateRequest(signRequest(keys, subject)));
      const { raw } = issue(parseCertificateRequest(signRequest(keys, sequence(USER))));
      const [plain, algorithm] = fieldsOf(parseDer(raw), ['any', 'any', 'any']);
      const body = sequence(...plain.children.map(({ whole }) => whole).with(5, subject));
      const copied = sequence(body, algorithm.whole, bitString(sign('sha256', body, ca.keyPem)));
      const { fault } = await signIn(pem('CERTIFICATE', copied));
      assert.equal(fault, 'the client certificate of "ada" is not good: MALFORMED_SUBJECT');
    });
});

describe('the PEM text of a request', () => {
  const good = signRequest(keys, sequence(USER)).toString();
  const NO_BLOCK = 'PEM block type must be CERTIFICATE REQUEST';
  const rows: readonly (readonly [name: string, text: string, problem: string | undefined])[] = [
    ['with comments and CRLF', `Subject: ada\n${good}end`.replaceAll('\n', '\r\n'), undefined],
    ['without a final newline', good.trim(), undefined],
    ['that does not begin a line', `x${good}`, NO_BLOCK],
    ['with padding inside', good.replace('\nM', '\nAA==M'), NO_BLOCK],
    ['of 2 MB of opening lines', '-----BEGIN CERTIFICATE REQUEST-----\na: b\n'.repeat(50_000), NO_BLOCK],
    ['after one that only some readers skip', ` ${good}${good}`, 'must contain only one CERTIFICATE REQUEST PEM block'],
  ];
  for (const [name, given, problem] of rows)
    it(name, () => {
      const parsed = parseCertificateRequest(Buffer.from(given));
      assert.equal('problem' in parsed ? parsed.problem : undefined, problem);
    });
});

it('the key of a TLS Secret is not decrypted, because the key states the number of rounds', () => {
  const rounds = sequence(octetString(Buffer.alloc(8)), der(Tag.INTEGER, Buffer.from('7fffffff', 'hex')));
  const cipher = sequence(objectIdentifier('2.16.840.1.101.3.4.1.42'), octetString(Buffer.alloc(16)));
  const scheme = sequence(sequence(objectIdentifier('1.2.840.113549.1.5.12'), rounds), cipher);
  const key = sequence(sequence(objectIdentifier('1.2.840.113549.1.5.13'), scheme), octetString(Buffer.alloc(32)));
  const warnings = keyPairWarnings(btoa(ca.certificatePem), btoa(pem('ENCRYPTED PRIVATE KEY', key)));
  assert.deepEqual(warnings, ['tls: failed to parse private key']);
});

it('a request with a short RSA key is rejected', () => {
  const request = signRequest(generateKeyPairSync('rsa', { modulusLength: 512 }), sequence(USER));
  assert.deepEqual(parseCertificateRequest(request), { problem: 'crypto/rsa: 512-bit keys are insecure' });
});

it('verifies requests that are signed with SHA-1 or RSA-PSS', () => {
  const rsa = generateKeyPairSync('rsa', { modulusLength: 1024 });
  const sha256 = sequence(der(Tag.EXPLICIT_0, sequence(objectIdentifier('2.16.840.1.101.3.4.2.1'))));
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 };
  for (const [pair, algorithm, hash, padding] of [
    [keys, sequence(objectIdentifier('1.2.840.10045.4.1')), 'sha1', {}],
    [rsa, sequence(objectIdentifier('1.2.840.113549.1.1.5')), 'sha1', {}],
    [rsa, sequence(objectIdentifier('1.2.840.113549.1.1.10'), sha256), 'sha256', pss],
  ] as const) {
    const key = pair.publicKey.export({ type: 'spki', format: 'der' });
    const info = sequence(der(Tag.INTEGER, Buffer.of(0)), sequence(USER), key, der(Tag.EXPLICIT_0, Buffer.of()));
    for (const signed of [info, USER]) {
      const signature = bitString(sign(hash, signed, { key: pair.privateKey, ...padding }));
      const request = Buffer.from(pem('CERTIFICATE REQUEST', sequence(info, algorithm, signature)));
      assert.equal('problem' in parseCertificateRequest(request), signed !== info);
    }
  }
});
