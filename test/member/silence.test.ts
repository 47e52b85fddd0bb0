import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '../../base/brand.ts';
import { Silence } from '../../member/background/silence.ts';

/** Member 1 of the voters 1 to 3, with the learner 4. */
function observe(electionMs = 1000) {
  const state = { isLeader: true, verdicts: [] as string[] };
  const traffic = [2n, 3n, 4n].map((id) => ({ id: id as MemberId, receivedBytes: 0, answers: 0 }));
  const silence = new Silence({
    times: { tickMs: 100, electionMs },
    voters: () => [1n, 2n, 3n] as MemberId[],
    isLeader: () => state.isLeader,
    onChange: (silent) => state.verdicts.push(silent.join()),
  });
  const pass = (
    ticks: number,
    heard: readonly bigint[],
    by: 'receivedBytes' | 'answers' = 'receivedBytes',
  ): readonly string[] => {
    for (let i = 0; i < ticks; i++) {
      for (const peer of traffic) peer[by] += Number(heard.includes(peer.id));
      silence.tick(traffic);
    }
    return state.verdicts;
  };
  pass(1, []);
  return { state, silence, pass };
}

for (const [electionMs, ticks] of [
  [500, 15],
  [1000, 15],
  [4000, 60],
] as const)
  test(`with elections of ${electionMs} ms, a voter is silent after ${ticks} ticks, until its next byte`, () => {
    const { pass } = observe(electionMs);
    assert.deepEqual(pass(ticks - 1, [2n]), []);
    assert.deepEqual(pass(1, [2n]), ['3']);
    assert.deepEqual(pass(1, [3n]), ['3', '']);
  });

test('a voter that only confirms what it receives is not silent', () => {
  const { pass } = observe();
  assert.deepEqual(pass(30, [2n], 'answers'), ['3']);
});

test('a leader that hears no majority reports nobody', () => {
  assert.deepEqual(observe().pass(30, [4n]), []);
});

test('only a leader reports, from the moment of its election', () => {
  const { state, silence, pass } = observe();
  state.isLeader = false;
  assert.deepEqual(pass(20, [2n]), []);
  for (const isLeader of [true, false]) {
    state.isLeader = isLeader;
    silence.judge();
  }
  assert.deepEqual(state.verdicts, ['3', '']);
});
