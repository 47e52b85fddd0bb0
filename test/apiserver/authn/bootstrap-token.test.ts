import assert from 'node:assert/strict';
import { test } from 'node:test';
import { secret } from '../../../apiserver/api/core/secret.ts';
import { bootstrapTokenAuthenticator } from '../../../apiserver/authn/bootstrap-token.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { decoded } from '../kit/decoded.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const TOKEN = 'abcdef.0123456789abcdef';
const GOOD = {
  'token-id': 'abcdef',
  'token-secret': '0123456789abcdef',
  'usage-bootstrap-authentication': 'true',
  'auth-extra-groups': 'system:bootstrappers:workers,system:bootstrappers:a',
};
const clock = new ManualClock(Date.parse('2026-06-01T00:00:00Z'));
const at = (ms: number): string => new Date(clock.wallMs() + ms).toISOString();

/** Returns the user that a token authenticates as, when the Secret `bootstrap-token-abcdef` has these values. */
async function userOf(
  token: string,
  values: Readonly<Record<string, string>>,
  { type = 'bootstrap.kubernetes.io/token', metadata = {}, audiences = [] as readonly string[] } = {},
): Promise<unknown> {
  const data = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
  const object = { metadata: { name: 'bootstrap-token-abcdef', ...metadata }, type, data } satisfies JsonObject;
  const authenticator = bootstrapTokenAuthenticator({
    secretOf: async (name) => (name === 'bootstrap-token-abcdef' ? decoded(secret, object) : undefined),
    apiAudiences: ['api'],
    clock,
  });
  const result = await authenticator.authenticate(
    { bearerToken: token, clientCertificate: undefined, headers: {} },
    audiences,
  );
  return result.type === 'user' ? `${result.user.name} ${result.user.groups.join(' ')}` : result.type;
}

test('a bootstrap token authenticates a user in the bootstrappers group', async () => {
  const user = 'system:bootstrap:abcdef system:bootstrappers system:bootstrappers:a system:bootstrappers:workers';
  assert.equal(await userOf(TOKEN, GOOD), user);
  assert.equal(await userOf(TOKEN, { ...GOOD, expiration: at(1_000) }), user);
  assert.equal(await userOf(TOKEN, GOOD, { audiences: ['api', 'other'] }), user);
  const { 'auth-extra-groups': _, ...plain } = GOOD;
  assert.equal(await userOf(TOKEN, plain), 'system:bootstrap:abcdef system:bootstrappers');
});

test('a mismatch authenticates no user', async () => {
  const rows: readonly (readonly [string, Parameters<typeof userOf>])[] = [
    ['no such Secret', ['aaaaaa.0123456789abcdef', GOOD]],
    ['another secret', ['abcdef.0123456789abcdee', GOOD]],
    ['no bootstrap token', ['abcdef', GOOD]],
    ['upper case', [TOKEN.toUpperCase(), GOOD]],
    ['more behind it', [`${TOKEN}0`, GOOD]],
    ['another id in the Secret', [TOKEN, { ...GOOD, 'token-id': 'abcdee' }]],
    ['past', [TOKEN, { ...GOOD, expiration: at(0) }]],
    ['a day that its month does not have', [TOKEN, { ...GOOD, expiration: '2099-02-31T00:00:00Z' }]],
    ['a time that is none', [TOKEN, { ...GOOD, expiration: '2099' }]],
    ['not for authentication', [TOKEN, { ...GOOD, 'usage-bootstrap-authentication': 'True' }]],
    ['a group of others', [TOKEN, { ...GOOD, 'auth-extra-groups': 'system:masters' }]],
    ['another type', [TOKEN, GOOD, { type: 'Opaque' }]],
    ['being deleted', [TOKEN, GOOD, { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }]],
    ['for another audience', [TOKEN, GOOD, { audiences: ['other'] }]],
  ];
  for (const [why, args] of rows) assert.equal(await userOf(...args), 'none', why);
});
