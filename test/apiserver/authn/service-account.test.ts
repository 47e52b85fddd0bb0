import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { beforeEach, describe, it } from 'node:test';
import { SignJWT } from 'jose';
import { serviceAccountAuthenticator } from '../../../apiserver/authn/service-account.ts';
import { issueToken, type TokenSpec, TokenVerifier } from '../../../apiserver/authn/service-account-token.ts';
import { signingKey, type VerifyingKey, verifyingKey } from '../../../apiserver/authn/token-keys.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { seededRandom } from '../kit/seeded-random.ts';
import { FewObjects } from './objects.ts';

const ISSUER = 'https://issuer.example';
const OTHER = 'https://old.example';
const AUDIENCE = 'https://api.example';
const NOW = Date.parse('2026-05-05T10:00:00Z');

function pair(kind: 'ec' | 'rsa'): {
  readonly pem: string;
  readonly publicPem: string;
  readonly sign: VerifyingKey;
  readonly verify: VerifyingKey;
} {
  const { privateKey, publicKey } =
    kind === 'ec'
      ? generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
      : generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const publicPem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const [sign, verify] = [signingKey(pem), verifyingKey(publicPem)];
  assert.ok(sign && verify);
  return { pem, publicPem, sign, verify };
}

const EC = pair('ec');
const RSA = pair('rsa');
const STRANGER = pair('ec');
const SPEC: TokenSpec = {
  namespace: 'default',
  serviceAccount: { name: 'robot', uid: 'u1' },
  audiences: [AUDIENCE],
  expirationSeconds: 3600,
};

let cluster: FewObjects;
let atMs = NOW;
let used: string[] = [];
beforeEach(() => {
  cluster = new FewObjects().put('serviceaccounts', 'default', 'robot', 'u1');
  atMs = NOW;
  used = [];
});

function authenticator({ skipsLegacyLookup = false } = {}) {
  const verifier = new TokenVerifier([EC.verify, RSA.verify], [ISSUER, OTHER]);
  return serviceAccountAuthenticator({
    verifier,
    lookup: cluster,
    skipsLegacyLookup,
    apiAudiences: [AUDIENCE],
    clock: { ...machineClock, wallMs: () => atMs },
    onLegacyUse: ({ metadata }) => void used.push(metadata.name ?? ''),
  });
}
const authenticate = (bearerToken: string, audiences: readonly string[] = [], by = authenticator()) =>
  by.authenticate({ bearerToken, clientCertificate: undefined, headers: {} }, audiences);
const issue = async (spec: Partial<TokenSpec> = {}, key = EC.sign, issuer = ISSUER): Promise<string> =>
  (await issueToken({ ...SPEC, ...spec }, { key, issuer, random: seededRandom() }, NOW)).token;

describe('a valid service-account token', () => {
  for (const [name, keys, issuer] of [
    ['ES256', EC, ISSUER],
    ['RS256', RSA, ISSUER],
    ['an older issuer', EC, OTHER],
  ] as const) {
    it(`is accepted: ${name}`, async () => {
      const result = await authenticate(await issue({}, keys.sign, issuer));
      assert.equal(result.type, 'user');
      if (result.type !== 'user') return;
      assert.equal(result.user.name, 'system:serviceaccount:default:robot');
      assert.equal(result.user.uid, 'u1');
      assert.deepEqual(result.user.groups, ['system:serviceaccounts', 'system:serviceaccounts:default']);
      assert.match(result.user.extra['authentication.kubernetes.io/credential-id']?.[0] ?? '', /^JTI=/);
      assert.deepEqual(result.audiences, [AUDIENCE]);
    });
  }

  it('reports the pod and the node it is bound to', async () => {
    cluster.put('pods', 'default', 'p', 'pu').put('nodes', '', 'n', 'nu');
    const result = await authenticate(await issue({ pod: { name: 'p', uid: 'pu' }, node: { name: 'n', uid: 'nu' } }));
    assert.equal(result.type, 'user');
    if (result.type !== 'user') return;
    assert.deepEqual(result.user.extra['authentication.kubernetes.io/pod-name'], ['p']);
    assert.deepEqual(result.user.extra['authentication.kubernetes.io/node-uid'], ['nu']);
  });

  it('may name the node of its Pod without a UID, as kube-apiserver does for an unknown Node', async () => {
    cluster.put('pods', 'default', 'p', 'pu');
    const bound = { namespace: 'default', serviceaccount: SPEC.serviceAccount, pod: { name: 'p', uid: 'pu' } };
    assert.equal(
      (await authenticate(await signed({ 'kubernetes.io': { ...bound, node: { name: 'n' } } }))).type,
      'user',
    );
  });

  it('is for the requested audiences', async () => {
    const token = await issue({ audiences: ['vault', AUDIENCE] });
    const result = await authenticate(token, ['vault', 'other']);
    assert.deepEqual(result.type === 'user' && result.audiences, ['vault']);
  });
});

const b64 = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const claims = (over: Record<string, unknown> = {}) => ({
  iss: ISSUER,
  sub: 'system:serviceaccount:default:robot',
  aud: [AUDIENCE],
  exp: NOW / 1000 + 3600,
  nbf: NOW / 1000,
  'kubernetes.io': { namespace: 'default', serviceaccount: { name: 'robot', uid: 'u1' } },
  ...over,
});
const signed = (over: Record<string, unknown>): Promise<string> =>
  new SignJWT(claims(over)).setProtectedHeader({ alg: 'ES256', kid: EC.verify.keyId }).sign(EC.sign.key);
const hmac = (alg: string, secret: string): string => {
  const head = `${b64({ alg, kid: EC.verify.keyId })}.${b64(claims())}`;
  return `${head}.${createHmac('sha256', secret).update(head).digest('base64url')}`;
};
async function tampered(): Promise<string> {
  const [head = '', , signature = ''] = (await issue()).split('.');
  return `${head}.${b64(claims({ sub: 'system:serviceaccount:kube-system:admin' }))}.${signature}`;
}

/** Known attacks on token authentication; all of them must fail. */
const ATTACKS: readonly (readonly [string, () => Promise<string> | string])[] = [
  ['no signature, alg none', () => `${b64({ alg: 'none' })}.${b64(claims())}.`],
  ['alg None in another case', () => `${b64({ alg: 'nOnE' })}.${b64(claims())}.AAAA`],
  ['HS256 with the EC public key as the secret', () => hmac('HS256', EC.publicPem)],
  ['HS256 with the RSA public key as the secret', () => hmac('HS256', RSA.publicPem)],
  ['HMAC under the name of ES256', () => hmac('ES256', EC.publicPem)],
  ['a payload changed after signing', tampered],
  ["a stranger's key", () => issue({}, STRANGER.sign)],
  [
    "a stranger's key in the header",
    () =>
      new SignJWT(claims())
        .setProtectedHeader({ alg: 'ES256', jwk: STRANGER.verify.key.export({ format: 'jwk' }) as never })
        .sign(STRANGER.sign.key),
  ],
  ['a wrong issuer', () => issue({}, EC.sign, 'https://evil.example')],
  ['a wrong audience', () => issue({ audiences: ['vault'] })],
  ['no audience', () => signed({ aud: undefined })],
  ['no expiry', () => signed({ exp: undefined })],
  ['an expiry that is a text', () => signed({ exp: '9999999999' })],
  ['not valid yet', () => signed({ nbf: NOW / 1000 + 600 })],
  ['issued in the future', () => signed({ iat: NOW / 1000 + 600 })],
  ['another subject than its claim', () => signed({ sub: 'system:serviceaccount:kube-system:admin' })],
  ['a user as subject', () => signed({ sub: 'kubernetes-admin' })],
  ['no kubernetes.io claim', () => signed({ 'kubernetes.io': undefined })],
  ['a service account that does not exist', () => issue({ serviceAccount: { name: 'ghost', uid: 'u9' } })],
  ['a service account that was made anew', () => issue({ serviceAccount: { name: 'robot', uid: 'u0' } })],
  ['a pod that is gone', () => issue({ pod: { name: 'p', uid: 'pu' } })],
  ['a secret that is gone', () => issue({ secret: { name: 's', uid: 'su' } })],
  ['a node that is gone', () => issue({ node: { name: 'n', uid: 'nu' } })],
  ['two dots and nothing', () => '..'],
  ['no JWT at all', () => 'abcdef'],
  ['a very long token', () => 'x'.repeat(1_000_000)],
  ['JSON null for a payload', () => `${b64({ alg: 'ES256' })}.${b64(null)}.AAAA`],
];

describe('an invalid service-account token', () => {
  for (const [name, forge] of ATTACKS) {
    it(`is rejected: ${name}`, async () => {
      const result = await authenticate(await forge());
      assert.notEqual(result.type, 'user');
      if (result.type === 'rejected') assert.ok(!result.why.includes('eyJ'), 'a refusal never holds the token');
    });
  }

  it('is rejected when it has expired, even right after it was accepted', async () => {
    const by = authenticator();
    const token = await issue();
    assert.equal((await authenticate(token, [], by)).type, 'user');
    atMs = NOW + 3_600_000 + 59_000;
    assert.equal((await authenticate(token, [], by)).type, 'user', 'clocks may disagree by a minute');
    atMs = NOW + 3_600_000 + 60_001;
    assert.deepEqual(await authenticate(token, [], by), { type: 'rejected', why: 'service account token has expired' });
  });

  it('is rejected as soon as its bound object is deleted, even right after it was accepted', async () => {
    cluster.put('pods', 'default', 'p', 'pu');
    const by = authenticator();
    const token = await issue({ pod: { name: 'p', uid: 'pu' } });
    assert.equal((await authenticate(token, [], by)).type, 'user');
    cluster.objects.delete('pods default/p');
    assert.equal((await authenticate(token, [], by)).type, 'rejected');
  });

  it('is rejected a minute after the deletion of its pod began', async () => {
    const deletionTimestamp = new Date(NOW - 61_000).toISOString();
    cluster.put('pods', 'default', 'p', 'pu', { metadata: { deletionTimestamp } });
    assert.equal((await authenticate(await issue({ pod: { name: 'p', uid: 'pu' } }))).type, 'rejected');
  });
});

describe('a legacy token', () => {
  const PREFIX = 'kubernetes.io/serviceaccount';
  const legacy = (): Promise<string> =>
    new SignJWT({
      iss: 'kubernetes/serviceaccount',
      sub: 'system:serviceaccount:default:robot',
      [`${PREFIX}/namespace`]: 'default',
      [`${PREFIX}/secret.name`]: 'robot-token',
      [`${PREFIX}/service-account.name`]: 'robot',
      [`${PREFIX}/service-account.uid`]: 'u1',
    })
      .setProtectedHeader({ alg: 'RS256' })
      .sign(RSA.sign.key);
  const secretWith = (token: string) => ({ data: { token: Buffer.from(token).toString('base64') } });

  it('is valid while it is stored in its secret', async () => {
    const token = await legacy();
    cluster.put('secrets', 'default', 'robot-token', 'su', secretWith(token));
    assert.equal((await authenticate(token)).type, 'user');
    cluster.put('secrets', 'default', 'robot-token', 'su', secretWith('another'));
    assert.equal((await authenticate(token)).type, 'rejected');
    cluster.objects.delete('secrets default/robot-token');
    assert.equal((await authenticate(token)).type, 'rejected');
    assert.deepEqual(used, ['robot-token']);
  });

  it('needs no Secret with --service-account-lookup=false, which does not affect other tokens', async () => {
    const lenient = authenticator({ skipsLegacyLookup: true });
    cluster.objects.clear();
    assert.equal((await authenticate(await legacy(), [], lenient)).type, 'user');
    assert.equal((await authenticate(await issue(), [], lenient)).type, 'rejected');
  });

  it('gets a warning if it was generated for its ServiceAccount', async () => {
    const token = await legacy();
    cluster.put('secrets', 'default', 'robot-token', 'su', secretWith(token));
    for (const [name, origin] of [
      ['other', 'manual'],
      ['robot-token', 'autogenerated'],
    ] as const) {
      cluster.put('serviceaccounts', 'default', 'robot', 'u1', { secrets: [{ name }] });
      const result = await authenticate(token);
      assert.ok(result.type === 'user');
      assert.equal(result.annotations?.[`authentication.k8s.io/legacy-token-${origin}-secret`], 'robot-token');
      assert.equal(result.warning !== undefined, origin === 'autogenerated');
    }
  });

  it('is rejected as soon as the deletion of its Secret or ServiceAccount begins', async () => {
    const token = await legacy();
    const metadata = { deletionTimestamp: new Date(NOW).toISOString() };
    cluster.put('secrets', 'default', 'robot-token', 'su', { ...secretWith(token), metadata });
    assert.equal((await authenticate(token)).type, 'rejected');
    cluster.put('secrets', 'default', 'robot-token', 'su', secretWith(token));
    cluster.put('serviceaccounts', 'default', 'robot', 'u1', { metadata });
    assert.equal((await authenticate(token)).type, 'rejected');
  });

  it('is rejected while its secret is marked as invalid', async () => {
    const token = await legacy();
    const metadata = { labels: { 'kubernetes.io/legacy-token-invalid-since': '2026-01-01' } };
    cluster.put('secrets', 'default', 'robot-token', 'su', { ...secretWith(token), metadata });
    const result = await authenticate(token);
    assert.match(result.type === 'rejected' ? result.why : '', /^the token in secret .* has been marked invalid\. /);
    assert.deepEqual(used, ['robot-token']);
  });
});
