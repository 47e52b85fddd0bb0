import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { describe, it } from 'node:test';
import { type TokenRequest, tokenRequest } from '../../../apiserver/api/authentication/token-request.ts';
import { tokenReview } from '../../../apiserver/api/authentication/token-review.ts';
import { serviceAccount } from '../../../apiserver/api/core/service-account.ts';
import { authenticatorChain } from '../../../apiserver/authn/chain.ts';
import { oidcDocuments } from '../../../apiserver/authn/oidc-discovery.ts';
import { reviewToken } from '../../../apiserver/authn/reviews.ts';
import { TokenFileError, tokenFileAuthenticator } from '../../../apiserver/authn/token-file.ts';
import { signingKey, verifyingKey } from '../../../apiserver/authn/token-keys.ts';
import { createToken, type TokenIssuer } from '../../../apiserver/authn/token-request.ts';
import { x509Authenticator } from '../../../apiserver/authn/x509.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { at, type JsonObject, type KubeObject } from '../../../apiserver/scheme/json.ts';
import { decoded } from '../kit/decoded.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { seededRandom } from '../kit/seeded-random.ts';
import { FewObjects } from './objects.ts';

const TOKENS = tokenFileAuthenticator('# people\ns3cret,jane,7,"dev,ops"\r\n\nplain,joe,8\n', 'tokens.csv');
const NOBODY = { bearerToken: undefined, clientCertificate: undefined, headers: {} };
const bearer = (bearerToken: string) => ({ ...NOBODY, bearerToken });
const certificate = (commonName: string, organizations: readonly string[], uids: readonly string[] = []) => ({
  ...NOBODY,
  clientCertificate: { commonName, organizations, uids, raw: new Uint8Array(), fingerprint: 'c0ffee' },
});

describe('the chain', () => {
  const chain = authenticatorChain([x509Authenticator, TOKENS], { anonymous: () => true });
  const closed = authenticatorChain([x509Authenticator, TOKENS], { anonymous: () => false });
  const rows = [
    ['nobody', chain, NOBODY, 'system:anonymous', ['system:unauthenticated']],
    ['nobody, and anonymous is off', closed, NOBODY, undefined, []],
    ['a token', chain, bearer('s3cret'), 'jane', ['dev', 'ops', 'system:authenticated']],
    ['a token without groups', chain, bearer('plain'), 'joe', ['system:authenticated']],
    ['an unknown token is nobody, not anonymous', chain, bearer('s3cre'), undefined, []],
    ['an empty token', chain, bearer(''), undefined, []],
    [
      'a certificate',
      chain,
      certificate('kubernetes-admin', ['system:masters']),
      'kubernetes-admin',
      ['system:masters', 'system:authenticated'],
    ],
    [
      'a certificate that names the group itself',
      chain,
      certificate('x', ['system:authenticated', 'a']),
      'x',
      ['system:authenticated', 'a'],
    ],
    [
      'a certificate without a name',
      chain,
      certificate('', ['system:masters']),
      'system:anonymous',
      ['system:unauthenticated'],
    ],
  ] as const;
  for (const [name, by, credentials, user, groups] of rows) {
    it(name, async () => {
      const result = await by.authenticate(credentials, []);
      assert.equal(result.type === 'user' ? result.user.name : undefined, user);
      if (result.type === 'user') assert.deepEqual(result.user.groups, groups);
    });
  }
});

describe('a client certificate', () => {
  const userOf = async (uids: readonly string[]) => {
    const result = await x509Authenticator.authenticate(certificate('jane', [], uids), []);
    return result.type === 'user' ? result.user : result;
  };
  const extra = { 'authentication.kubernetes.io/credential-id': ['X509SHA256=c0ffee'] };

  it('reports its fingerprint and the UID that it names', async () => {
    assert.deepEqual(await userOf([]), { name: 'jane', uid: '', groups: [], extra });
    assert.deepEqual(await userOf(['1042']), { name: 'jane', uid: '1042', groups: [], extra });
  });
  it('names one UID at most, and no empty one', async () => {
    assert.deepEqual(await userOf(['1', '2']), {
      type: 'rejected',
      why: 'expected 1 UID, but found multiple: [1 2]',
    });
    assert.deepEqual(await userOf(['']), { type: 'rejected', why: 'UID cannot be an empty string' });
  });
});

describe('a token file', () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    ['a,b', /must have at least 3 columns \(token, user name, user uid\), found 2 in line 1/],
    [',b,c', /has an empty token or user name in line 1/],
    ['t,a,1\n\nt,b,2', /repeats a token in line 3/],
    ['t,"a,1', /is not CSV in line 1/],
    ['t;a;1;"dev,ops"', /must have commas between its columns, found semicolons in line 1/],
    ['t;a;1;dev,ops,qa', /found semicolons in line 1/],
    ['# people\nt\ta\t1', /found tabs in line 2/],
    ['Token,User Name,UID,Groups\nt,a,1', /must have no column titles, found some in line 1/],
    ['token,user,uid', /must have no column titles/],
  ];
  for (const [csv, text] of rows) {
    it(`is rejected: ${JSON.stringify(csv)}`, () => {
      assert.throws(
        () => tokenFileAuthenticator(csv, 'f'),
        (error: unknown) => error instanceof TokenFileError && text.test(error.message),
      );
    });
  }
  it('is for the API server, not for others', async () => {
    const by = tokenFileAuthenticator('t,a,1', 'f', ['api']);
    assert.equal((await by.authenticate(bearer('t'), ['vault'])).type, 'none');
    assert.equal((await by.authenticate(bearer('t'), ['vault', 'api'])).type, 'user');
  });
  it('preserves quoted values', async () => {
    const result = await tokenFileAuthenticator('t,"Doe, ""J""",1', 'f').authenticate(bearer('t'), []);
    assert.equal(result.type === 'user' && result.user.name, 'Doe, "J"');
  });
});

describe('TokenRequest', () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const key = signingKey(privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
  assert.ok(key);
  const lookup = new FewObjects()
    .put('pods', 'ns', 'mine', 'p1', { spec: { serviceAccountName: 'robot' } })
    .put('pods', 'ns', 'placed', 'p3', { spec: { serviceAccountName: 'robot', nodeName: 'n1' } })
    .put('pods', 'ns', 'stranded', 'p4', { spec: { serviceAccountName: 'robot', nodeName: 'gone' } })
    .put('nodes', '', 'n1', 'node-uid')
    .put('pods', 'ns', 'other', 'p2', { spec: { serviceAccountName: 'x' } })
    .put('secrets', 'ns', 's', 's1');
  const issuer: TokenIssuer = {
    key,
    issuer: 'https://i',
    apiAudiences: ['api'],
    maxExpirationSeconds: 7200,
    extendsExpiration: true,
    lookup,
    clock: new ManualClock(Date.parse('2026-01-01T00:00:00Z')),
    random: seededRandom(),
  };
  const account = decoded(serviceAccount, { metadata: { name: 'robot', namespace: 'ns', uid: 'u1' } });
  const warnings: string[] = [];
  const warn = (text: string) => void warnings.push(text);
  const ask = (spec: JsonObject) => createToken(decoded(tokenRequest, { spec }), account, issuer, warn);
  const payload = ({ status }: TokenRequest) =>
    JSON.parse(Buffer.from(status.token?.split('.')[1] ?? '', 'base64url').toString()) as JsonObject;

  it('applies the defaults', async () => {
    const answer = await ask({});
    assert.deepEqual(answer.spec, { audiences: ['api'], expirationSeconds: 3600, boundObjectRef: null });
    assert.equal(answer.status.expirationTimestamp, '2026-01-01T01:00:00Z');
    assert.deepEqual(payload(answer)['aud'], ['api']);
    assert.equal(payload(answer)['sub'], 'system:serviceaccount:ns:robot');
  });
  it('shortens a lifetime that is too long, and reports it', async () => {
    const { spec, status } = await ask({ expirationSeconds: 99_999 });
    assert.equal(status.expirationTimestamp, '2026-01-01T02:00:00Z');
    assert.equal(spec.expirationSeconds, 7200);
    assert.deepEqual(warnings, ['requested expiration of 99999 seconds shortened to 7200 seconds']);
  });
  const ofPod = { expirationSeconds: 3607, boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'mine' } };
  const lifetimes: readonly (readonly [string, JsonObject, Partial<TokenIssuer>, number, number?])[] = [
    ["extends a Pod's token of 3607 seconds to a year", ofPod, {}, 31_536_000, 3607],
    ['extends a token only up to the maximum lifetime', ofPod, { maxExpirationSeconds: 7200 }, 7200, 3607],
    ['does not extend a token if that is turned off', ofPod, { extendsExpiration: false }, 3607],
    ['does not extend another lifetime', { ...ofPod, expirationSeconds: 3608 }, {}, 3608],
    ['does not extend a token without a Pod', { expirationSeconds: 3607 }, {}, 3607],
    ['does not extend a token for another audience', { ...ofPod, audiences: ['api', 'vault'] }, {}, 3607],
  ];
  for (const [title, spec, settings, validSeconds, warnSeconds] of lifetimes) {
    it(title, async () => {
      const own = { ...issuer, maxExpirationSeconds: 0, ...settings };
      const answer = await createToken(decoded(tokenRequest, { spec }), account, own, warn);
      const claims = payload(answer);
      const issuedAt = Number(claims['iat']);
      assert.equal(claims['exp'], issuedAt + validSeconds);
      assert.equal(at(claims, 'kubernetes.io', 'warnafter'), warnSeconds && issuedAt + warnSeconds);
      assert.equal(
        Date.parse(answer.status.expirationTimestamp ?? '') / 1000,
        issuedAt + (warnSeconds ?? validSeconds),
      );
    });
  }
  it('binds to a pod', async () => {
    const answer = await ask({ boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'mine', uid: 'p1' } });
    assert.deepEqual(at(payload(answer), 'kubernetes.io', 'pod'), { name: 'mine', uid: 'p1' });
    assert.equal(at(payload(answer), 'kubernetes.io', 'node'), undefined);
  });
  for (const [pod, node] of [
    ['placed', { name: 'n1', uid: 'node-uid' }],
    ['stranded', { name: 'gone', uid: '' }],
  ] as const) {
    it(`names the node of the pod ${pod}`, async () => {
      const answer = await ask({ boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: pod } });
      assert.deepEqual(at(payload(answer), 'kubernetes.io', 'node'), node);
    });
  }
  const refusals: readonly (readonly [string, JsonObject, number, RegExp])[] = [
    [
      'too short',
      { expirationSeconds: 599 },
      422,
      /^TokenRequest.authentication.k8s.io "" is invalid: spec.expirationSeconds: Invalid value: 599: may not specify a duration less than 10 minutes$/,
    ],
    ['too long', { expirationSeconds: 2 ** 32 + 1 }, 422, /may not specify a duration larger than 2\^32 seconds/],
    [
      'another kind',
      { boundObjectRef: { kind: 'ConfigMap', apiVersion: 'v1', name: 'x' } },
      400,
      /cannot bind token to object of type \/v1, Kind=ConfigMap/,
    ],
    [
      'a pod of another account',
      { boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'other' } },
      400,
      /cannot bind token for serviceaccount "robot" to pod running with different serviceaccount name\./,
    ],
    [
      'a pod that is not there',
      { boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'nope' } },
      404,
      /pods "nope" not found/,
    ],
    [
      'another uid',
      { boundObjectRef: { kind: 'Secret', apiVersion: 'v1', name: 's', uid: 'zz' } },
      409,
      /the UID in the bound object reference \(zz\) does not match the UID in record/,
    ],
  ];
  for (const [name, spec, code, text] of refusals) {
    it(`is rejected: ${name}`, () =>
      assert.rejects(
        ask(spec),
        (error: unknown) => error instanceof ApiError && error.code === code && text.test(error.message),
      ));
  }
});

describe('TokenReview', () => {
  const chain = authenticatorChain([TOKENS], { anonymous: () => false });
  it('reports the user', async () => {
    const answer = await reviewToken(decoded(tokenReview, { spec: { token: 's3cret' } }), chain, ['api']);
    assert.deepEqual(answer.status, {
      authenticated: true,
      user: { username: 'jane', uid: '7', groups: ['dev', 'ops', 'system:authenticated'] },
      audiences: ['api'],
    });
  });
  it('reports an invalid token', async () => {
    const answer = await reviewToken(decoded(tokenReview, { spec: { token: 'x' } }), chain, ['api']);
    assert.deepEqual(answer.status, { user: {}, error: 'invalid bearer token' });
  });
  it('requires a token', () =>
    assert.rejects(
      reviewToken(decoded(tokenReview, { spec: {} }), chain, []),
      (error: unknown) => error instanceof ApiError && error.code === 400,
    ));
});

it('the discovery documents publish the public keys and nothing private', () => {
  for (const kind of ['ec', 'rsa'] as const) {
    const { publicKey } =
      kind === 'ec'
        ? generateKeyPairSync('ec', { namedCurve: 'P-384' })
        : generateKeyPairSync('rsa', { modulusLength: 2048 });
    const key = verifyingKey(publicKey.export({ type: 'spki', format: 'pem' }).toString());
    assert.ok(key);
    const { configuration, keySet } = oidcDocuments('https://i', 'https://i/openid/v1/jwks', [key]);
    assert.deepEqual(configuration['id_token_signing_alg_values_supported'], [kind === 'ec' ? 'ES384' : 'RS256']);
    const [jwk] = keySet['keys'] as KubeObject[];
    assert.equal(jwk?.['kid'], key.keyId);
    assert.equal(jwk?.['d'], undefined);
  }
});
