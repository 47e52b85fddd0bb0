import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROCEDURES } from '../../chaos/life/procedures.ts';
import { drawProcedures } from '../../chaos/life/story.ts';
import { adviseOnLife, KEPT_LIVES } from '../../chaos/seeds/lives.ts';
import { replayOf, requestOf } from '../../chaos/sim/command-line.ts';
import { planOf } from '../../chaos/sim/draw-plan.ts';
import { traceHealthyLife } from './lives.ts';

test('consecutive seeds begin with every ordered pair of procedures', () => {
  const length = Object.keys(PROCEDURES).length ** 2;
  for (const first of [1, 77, 123_456]) {
    const pairs = Array.from({ length }, (_, i) =>
      drawProcedures(first + i)
        .slice(0, 2)
        .join(),
    );
    assert.equal(new Set(pairs).size, length);
  }
});

test('the command that a failed life prints repeats it', async () => {
  const advice = adviseOnLife(planOf(4, { profile: 'life' }));
  const request = requestOf(advice.split(/\s+/));
  assert.ok(request?.plan.procedures, advice);
  assert.equal(await traceHealthyLife(request.first, request.plan), await traceHealthyLife(4));
});

test('masters with two API-server processes replace them in a rollout', async () => {
  await traceHealthyLife(1, { processes: 2, script: 'lost-file-in-rollout' });
});

for (const { seed, steps, story, situation } of KEPT_LIVES)
  test(`a kept life: ${story}`, async () => {
    const trace = await traceHealthyLife(seed, steps);
    const replay = replayOf(seed, { plan: { profile: 'life', ...steps } });
    assert.ok(
      situation.test(trace),
      `the life no longer reaches ${situation}; see chaos/life/README.md, and ${replay}`,
    );
  });
