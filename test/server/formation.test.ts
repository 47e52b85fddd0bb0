import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Settings } from '../../config/settings.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeHost } from '../../server/host/node.ts';
import { answerChallenge, createChallenge, verifyAnswer } from '../../server/master/membership/discovery.ts';
import { decideFormation, type ObservedMachine } from '../../server/master/membership/formation.ts';
import { readJoinInput } from '../../server/master/membership/input.ts';
import { parsePresharedToken } from '../../server/master/membership/preshared-token.ts';

const URLS = ['a', 'b', 'c'];
const empty = (instance: string, { urls = URLS, localAddress = '10.0.0.9' } = {}): ObservedMachine => ({
  type: 'blank',
  instance,
  urls,
  localAddress,
});
const [SELF, B, C] = [empty('self', { localAddress: '10.0.0.1' }), empty('b'), empty('c')];
const MASTER: ObservedMachine = { type: 'master', caHash: '', localAddress: '10.0.0.9' };
const DOWN: ObservedMachine = { type: 'unknown', reason: 'down' };
const REJECTS: ObservedMachine = { type: 'rejected', reason: 'wrong token' };

/** Returns the decision or the error. The last round repeats, an hour apart. */
function decide(rounds: readonly (readonly ObservedMachine[])[]): Promise<string> {
  let round = 0;
  const urls = URLS.slice(0, rounds[0]?.length);
  const clock = {
    ...nodeClock,
    nowMs: () => round * 3_600_000,
    after: (_delayMs: number, fire: () => void) => {
      round++;
      return nodeClock.after(0, fire);
    },
  };
  const exchange = async (url: string): Promise<ObservedMachine> =>
    (rounds[round] ?? rounds.at(-1))?.[urls.indexOf(url)] ?? DOWN;
  return decideFormation({ type: 'blank', instance: 'self', urls }, { clock, exchange, print: () => undefined }).then(
    (how) => `${how.action === 'join' ? `join ${how.urls.join()}` : 'found'} as ${how.address}`,
    (error: Error) => `${error.message} after ${round} h`,
  );
}

const ROWS = [
  [
    'the first founds when all are blank',
    [
      [SELF, DOWN, C],
      [SELF, B, C],
    ],
    /^found as 10.0.0.1$/,
  ],
  ['no other founds', [[B, SELF, C]], /waiting for a to create the cluster/],
  ['a silent machine may have the data', [[SELF, B, DOWN]], /waiting for c \(down\)/],
  ['the first joins a running master', [[SELF, DOWN, MASTER]], /^join c as 10.0.0.1$/],
  ['an unlisted machine joins', [[MASTER, MASTER, DOWN]], /^join a,b as 10.0.0.9$/],
  [
    'one round does not suffice to found',
    [
      [SELF, B, C],
      [SELF, MASTER, C],
    ],
    /^join b/,
  ],
  ['lists must be equal', [[SELF, B, empty('c', { urls: ['c', 'a'] })]], /its --join differs: c,a/],
  ['a machine counts once', [[SELF, B, SELF]], /c \(it is the same machine as a\)/],
  ['a single URL never founds', [[empty('self', { urls: ['a'] })]], /start a sole master with --init/],
  ['an own name on loopback is not advertised', [[empty('self', { localAddress: '127.0.0.1' }), B, C]], /as 10.0.0.9$/],
  ['a lasting rejection ends the wait', [[SELF, REJECTS, C]], /wrong token.* after 1 h$/],
  [
    'a brief rejection does not',
    [
      [REJECTS, SELF, C],
      [MASTER, SELF, C],
    ],
    /^join a/,
  ],
] as const;
for (const [rule, rounds, expected] of ROWS) it(rule, async () => assert.match(await decide(rounds), expected));

it('a state is given only for a proof of the token, and is believed only with one', () => {
  const token = { id: '0a1b2c3d', secret: '', proofKey: 'key' };
  const state = { type: 'master', caHash: 'ours' } as const;
  const challenge = createChallenge(token, '1'.repeat(32));
  const answer = answerChallenge(challenge, 'key', state) ?? '';
  assert.deepEqual(verifyAnswer(challenge, 'key', answer), state);
  assert.equal(answerChallenge(challenge, 'other', state), undefined);
  assert.equal(answerChallenge('', 'key', state), undefined);
  assert.equal(verifyAnswer(createChallenge(token, '2'.repeat(32)), 'key', answer), undefined);
  for (const text of [answer.replace('ours', 'theirs'), '', 'é'.repeat(99)])
    assert.equal(verifyAnswer(challenge, 'key', text), undefined);
});

it('--init ignores a KEELSON_TOKEN without the prefix, and --join takes names and addresses', () => {
  const read = (flags: Readonly<Record<string, string>>, KEELSON_TOKEN = '') =>
    readJoinInput(Settings.of('master', flags), {
      host: { ...nodeHost, environment: { KEELSON_TOKEN } },
      hasStarted: false,
    });
  for (const text of ['x', '0123456789abcdef'.repeat(2), `keelson1.${'a'.repeat(64)}.0a1b2c3d.${'b'.repeat(32)}`])
    assert.deepEqual(read({ init: 'true' }, text), { urls: [] });
  assert.deepEqual(read({ join: 'm1,fd00::1,[fd00::2]:1,https://m1:6443/' }).urls, [
    'https://m1:6443',
    'https://[fd00::1]:6443',
    'https://[fd00::2]:1',
  ]);
  assert.throws(() => read({ token: 'x' }), /--token needs --join or --init/);
});

it('a token needs no prefix, except where it may be a placeholder', () => {
  const settings = Settings.of('master', { join: 'm1', token: '0123456789abcdef'.repeat(2) });
  const isPreshared = (hasStarted: boolean): boolean =>
    'preshared' in readJoinInput(settings, { host: { ...nodeHost, environment: {} }, hasStarted });
  assert.deepEqual([false, true].map(isPreshared), [true, false]);
});

it('a weak token is rejected, and a strong one has the same id in every version', () => {
  for (const weak of ['0123456789abcdef', 'ab'.repeat(32), 'correct horse battery staple and more'])
    assert.throws(
      () => parsePresharedToken(`keelson2.${weak}`, '--token', nodeHost),
      /--token must have at least 32 random/,
    );
  assert.equal(
    parsePresharedToken(`keelson2.${'0123456789abcdef'.repeat(2)}\r\n`, '--token', nodeHost)?.id,
    '4e320311',
  );
});
