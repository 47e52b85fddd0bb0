import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '../../base/brand.ts';
import { Prng } from '../../base/prng.ts';
import { Fitness } from '../../member/background/fitness.ts';

/** The conditions of the members 0, 1 and 2. Member 0 leads at first. */
interface Conditions {
  readonly stallMs?: (member: number, now: { readonly leader: number; readonly round: number }) => number;
  readonly rates?: readonly number[];
  readonly offsetsMs?: readonly number[];
  readonly roundTripMs?: () => number;
  readonly unheard?: readonly number[];
  readonly avoiding?: readonly number[];
}

/** Runs rounds of probes. Returns the successive leaders and the clock faults at the end. */
async function run(conditions: Conditions, rounds = 100): Promise<string> {
  const { stallMs, rates, offsetsMs, roundTripMs, unheard, avoiding } = conditions;
  const voters = [0n, 1n, 2n] as MemberId[];
  let [nowMs, leader, leaders] = [0, 0, '0'];
  const members = voters.map(
    (_, i) =>
      new Fitness({
        clock: { nowMs: () => nowMs * (rates?.[i] ?? 1), wallMs: () => nowMs + (offsetsMs?.[i] ?? 0) },
        electionMs: 1000,
        diskMs: () => 0,
        voters: () => voters,
        isLeader: () => leader === i,
        avoidsLeading: () => avoiding?.includes(i) === true,
        moveLeader: async (to) => {
          leader = Number(to);
          leaders += to;
        },
        onEvent: () => undefined,
      }),
  );
  for (let round = 0; round < rounds; round++) {
    nowMs += 1000;
    const probes = members.map((own, i) => ({ own, sent: own.startRound(stallMs?.(i, { leader, round }) ?? 0) }));
    const reports = members.map((member, i) => (unheard?.includes(i) ? undefined : member.report()));
    nowMs += roundTripMs?.() ?? 1;
    for (const { own, sent } of probes)
      for (const [i, id] of voters.entries()) if (members[i] !== own) own.heard(id, { sent, report: reports[i] });
    await Promise.resolve();
  }
  const faults = members.flatMap(({ clockFault, hasWrongDate }, i) =>
    clockFault ? `${i} ${hasWrongDate ? 'far ' : ''}${clockFault}` : [],
  );
  return [leaders, ...faults].join(', ');
}

const prng = new Prng(1);
const DEGRADED: Conditions = { stallMs: (member) => (member === 0 ? 300 : 0) };
const BUSY: Conditions = { stallMs: (member, { leader }) => (member === leader ? 300 : 0) };

const CASES: readonly (readonly [string, Conditions, string])[] = [
  ['a slow leader hands over', DEGRADED, '01'],
  ['not to a member without a report', { ...DEGRADED, unheard: [1] }, '02'],
  ['not to members that avoid leading', { ...DEGRADED, avoiding: [1, 2] }, '0'],
  ['not for rare stalls', { stallMs: (member, { round }) => (member === 0 && round % 5 === 0 ? 900 : 0) }, '0'],
  ['not if all are slow', { stallMs: () => 2000 * prng.unit() ** 3 }, '0'],
  ['not back, if leading is what makes a member slow', BUSY, '012'],
  ['a fast clock hands over', { rates: [2, 1, 1] }, '01, 0 fast'],
  ['a slow clock hands over', { rates: [0.5, 1, 1] }, '01, 0 slow'],
  ["a follower's clock is no verdict on the leader", { rates: [1, 0.5, 1] }, '0, 1 slow'],
  ['one witness is not enough', { rates: [1, 0.5, 1], unheard: [2] }, '0'],
  ['a wrong date does not matter to the store', { offsetsMs: [60_000, 0, -60_000] }, '0, 0 ahead, 2 behind'],
  ['the median date is never far off', { offsetsMs: [61_000, 0, -61_000] }, '0, 0 far ahead, 2 far behind'],
  ['delays do not look like a wrong clock', { roundTripMs: () => 30_000 * prng.unit() }, '0'],
];

for (const [name, conditions, expected] of CASES)
  test(`fitness: ${name}`, async () => assert.equal(await run(conditions), expected));

test('fitness: hand-overs that do not help become ever rarer', async () => {
  // Up to three at the start, after 10 minutes and after 30.
  assert.match(await run(BUSY, 3600), /^\d{4,10}$/);
});
