import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TOKEN_USERS } from '../../apiserver/access/fixtures.ts';
import { describeCell, isHole, runMatrix } from '../../apiserver/access/matrix.ts';
import { KUBE_APISERVER } from './kit.ts';

/** Fewer than the methods, so the sample has every path with some method for each user. */
const STEP = 5;

test('Keelson allows no request that kube-apiserver rejects', {
  skip: KUBE_APISERVER === undefined,
  timeout: 600_000,
}, async () => {
  const cells = await runMatrix(STEP);
  assert.deepEqual(cells.filter(isHole).map(describeCell), []);
  // A matrix in which everything is denied would prove nothing.
  const served = new Set(cells.filter(({ ours, real }) => ours < 300 && real < 300).map(({ user }) => user));
  for (const user of [...Object.keys(TOKEN_USERS), 'service-account']) assert.ok(served.has(user), user);
});
