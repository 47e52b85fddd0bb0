import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Accounts } from '../../../apiserver/accounts/accounts.ts';
import { Authors } from '../../../apiserver/accounts/authors.ts';
import { RequestCharge } from '../../../apiserver/accounts/charge.ts';
import { ACCOUNT_LIMITS, SHORTAGE_LIMITS } from '../../../apiserver/accounts/limits.ts';
import { sumStoredBytes } from '../../../apiserver/accounts/stored-bytes.ts';
import { deployments } from '../../../apiserver/api/apps/deployment.ts';
import { OTHER_ROW } from '../../../base/usage-report.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const NOTHING = sumStoredBytes(new Map(), new Authors(0));
const userNamed = (name: string) => ({ name, uid: '', groups: [], extra: {} });

function serve(accounts: Accounts, name: string, { isWatch = false } = {}): RequestCharge {
  const charge = new RequestCharge(accounts, userNamed(name), {
    queue: 'requests',
    definition: undefined,
    verb: 'get',
  });
  charge.answer(200, { isWatch });
  if (!isWatch) charge.close();
  return charge;
}

it("a user's memory grows with the machine, whatever the number of processes", () => {
  for (const workers of [1, 4]) {
    const { maxHeldBytes, maxUnsentBytes, maxBodyBytes } = new Accounts(new ManualClock(0), {
      limitBytes: 2 ** 33,
      workers,
    });
    assert.deepEqual([maxHeldBytes, maxUnsentBytes, maxBodyBytes], [2 ** 30, 2 ** 30, 2 ** 24]);
  }
});

it('any number of users gives a bounded report, with the heaviest by name and the right totals', () => {
  const accounts = new Accounts(new ManualClock(0));
  const count = 2 * ACCOUNT_LIMITS.maxRows;
  for (let i = 0; i < count; i++) serve(accounts, `user-${i}`);
  for (let i = 0; i < 5; i++) serve(accounts, 'user-9000');
  const { users } = accounts.report(NOTHING);
  assert.equal(users.length, ACCOUNT_LIMITS.reportedRows + 1);
  assert.deepEqual([users[0]?.name, users[0]?.requests, users.at(-1)?.name], ['user-9000', 6, OTHER_ROW]);
  assert.equal(
    users.reduce((sum, { requests }) => sum + requests, 0),
    count + 5,
  );
});

it('a caller of a kind is remembered for a day, and all kubelets are one', async () => {
  const clock = new ManualClock(0);
  const accounts = new Accounts(clock);
  const user = (name: string, ...groups: string[]) => ({ name, uid: '', groups, extra: {} });
  for (const caller of [user('Jo Doe'), user('n1', 'system:nodes'), user('n2', 'system:nodes')])
    accounts.noteCaller(caller, deployments);
  await clock.advance(ACCOUNT_LIMITS.callersPeriodMs);
  assert.deepEqual(accounts.report(NOTHING).callers, [
    { user: 'Jo Doe', resource: 'deployments.v1.apps' },
    { user: 'system:nodes', resource: 'deployments.v1.apps' },
  ]);
  await clock.advance(ACCOUNT_LIMITS.callersPeriodMs);
  assert.deepEqual(accounts.report(NOTHING).callers, []);
});

it('an idle user is forgotten, unless it has a watch', async () => {
  const clock = new ManualClock(0);
  const accounts = new Accounts(clock);
  const [gone, watching] = [serve(accounts, 'a'.repeat(1_000)), serve(accounts, 'watching', { isWatch: true })];
  const read = () =>
    accounts.report(NOTHING).users.map(({ name, requests, watches }) => [name.length, requests, watches]);
  await clock.advance(ACCOUNT_LIMITS.periodMs);
  assert.deepEqual(read(), [
    [ACCOUNT_LIMITS.maxNameChars, 1, 0],
    [8, 1, 1],
  ]);
  await clock.advance(ACCOUNT_LIMITS.periodMs);
  assert.deepEqual(read(), [[8, 0, 1]]);
  assert.notEqual(accounts.accountOf(userNamed('a'.repeat(1_000))), gone.account);
  assert.equal(accounts.accountOf(userNamed('watching')), watching.account);
});

it('the service accounts of a namespace share an account, except those of the controllers', () => {
  const accounts = new Accounts(new ManualClock(0));
  const of = (name: string) => accounts.accountOf(userNamed(`system:serviceaccount:${name}`));
  assert.equal(of('shop:a'), of('shop:b'));
  assert.notEqual(of('shop:a'), of('shop2:a'));
  assert.notEqual(of('kube-system:a'), of('kube-system:b'));
});

const secrets = (author: string, sizeBytes: number) => ({ author, resource: 'secrets', namespace: 'shop', sizeBytes });

it('many light authors do not displace a heavy one, whose bytes age', () => {
  const authors = new Authors(0);
  authors.add(secrets('heavy', 1e9));
  for (let i = 0; i < 3 * ACCOUNT_LIMITS.maxRows; i++) authors.add(secrets(`light-${i}`, 1));
  assert.ok(authors.totals.size <= ACCOUNT_LIMITS.maxRows);
  authors.settle(new Map(), SHORTAGE_LIMITS.halfLifeMs);
  assert.deepEqual([...authors.totals], [['heavy', 5e8]]);
});

it('authors weigh no more than what is stored, whoever has deleted the rest', () => {
  const authors = new Authors(0);
  for (const tally of [secrets('a', 3_000), secrets('b', 1_000), { ...secrets('b', 7), resource: 'events' }])
    authors.add(tally);
  for (const [storedBytes, a, b] of [
    [9_000, 3_000, 1_007],
    [2_000, 1_500, 507],
    [0, undefined, 7],
  ] as const) {
    authors.settle(new Map([['secrets', new Map([['shop', storedBytes]])]]), 0);
    assert.deepEqual([authors.totals.get('a'), authors.totals.get('b')], [a, b]);
  }
});
