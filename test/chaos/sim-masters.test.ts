import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  checkKeys,
  checkMembership,
  checkOutcome,
  checkRestarts,
  checkSettings,
  type MasterEvent,
  type MastersOutcome,
} from '../../chaos/checkers/masters.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';

const OPTIONS = { profile: 'masters', durationMs: 60_000 } as const;

test('masters join, leave, rotate keys and change settings under faults, and a seed replays', {
  timeout: 240_000,
}, async () => {
  let missing = ['joining as', 'rotated keys', "applying the cluster's settings"];
  const onLine = ({ text }: { readonly text: string }): void => {
    missing = missing.filter((step) => !text.includes(step));
  };
  for (let seed = 3; missing.length > 0; seed++) {
    assert.ok(seed < 15, `no run reached: ${missing}`);
    const { findings, trace } = await runSeed(seed, { ...OPTIONS, onLine });
    assert.deepEqual(findings, [], `seed ${seed}`);
    if (missing.length === 0) assert.equal((await runSeed(seed, { ...OPTIONS, hashed: true })).trace, trace);
  }
});

test('the checkers of the history report each violation, and nothing else', () => {
  const master = 'a';
  const start = (clusterId: string): MasterEvent => ({ type: 'started', master, clusterId });
  const serve = (name: string, uses: string, accepts: string): MasterEvent => ({
    type: 'serving',
    master: name,
    uses: [uses],
    accepts: [...accepts],
  });
  const restart = (name: string, ...expired: string[]): MasterEvent => ({ type: 'restarting', master: name, expired });
  const adopt = (value: string, ...unable: string[]): MasterEvent => ({
    type: 'adopted',
    master,
    version: 1,
    value,
    unable,
  });
  const rows: readonly (readonly [readonly MasterEvent[], RegExp])[] = [
    [[start('1'), start('1')], /^$/],
    [[start('1'), start('2')], /second cluster/],
    [[{ type: 'discarded', master, memberId: '1', voters: ['2'] }], /^$/],
    [[{ type: 'discarded', master, memberId: '1', voters: ['1'] }], /data of a voter/],
    [[{ type: 'removed', master, wasRequested: false }], /without a request/],
    [[{ type: 'removalReported', master, isMember: true }], /but is a member/],
    [[serve('a', '1', '12'), serve('b', '2', '12')], /^$/],
    [[serve('a', '1', '1'), serve('b', '2', '12')], /b uses 2, which a rejects/],
    [[serve('a', '1', '1'), { type: 'stopped', master }, serve('b', '2', '2')], /^$/],
    [[restart('a'), serve('a', '1', '1'), restart('b')], /^$/],
    [[restart('a'), restart('b', 'a')], /^$/],
    [[restart('a'), restart('b')], /at the same time/],
    [[adopt('x'), { type: 'changeReported', master, value: 'x' }], /^$/],
    [[adopt('x'), { type: 'changeReported', master, value: 'y' }], /no master adopted/],
    [[adopt('x'), adopt('y')], /but was x/],
    [[adopt('x', 'b')], /b cannot start/],
  ];
  for (const [events, expected] of rows)
    assert.match(
      [checkMembership, checkKeys, checkRestarts, checkSettings].flatMap((check) => check(events)).join(),
      expected,
    );
});

test('the checker of the outcome reports each violation, and nothing else', () => {
  const machines = (...all: (string | undefined)[]) => all.map((runs, i) => ({ master: `m${i}`, runs }));
  const settled = {
    unfinished: [],
    learners: [],
    voters: ['m0', 'm1'],
    machines: machines('x', 'x'),
    staleSecrets: [],
  };
  const rows: readonly (readonly [Partial<MastersOutcome>, RegExp])[] = [
    [{}, /^$/],
    [{ unfinished: ['a join'] }, /a join has not finished/],
    [{ learners: ['m2'] }, /left behind/],
    [{ voters: ['m0'] }, /not a voter/],
    [{ machines: machines('x', undefined) }, /m1 does not serve/],
    [{ machines: machines('x', 'y') }, /differ/],
    [{ staleSecrets: ['s'] }, /current key/],
  ];
  for (const [change, expected] of rows) assert.match(checkOutcome({ ...settled, ...change }).join(), expected);
});
