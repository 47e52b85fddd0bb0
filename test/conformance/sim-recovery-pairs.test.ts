import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RECOVERIES } from '../../chaos/life/recovery-pairs.ts';
import { completionOf } from '../../chaos/life/story.ts';
import { traceHealthyLife } from '../chaos/lives.ts';

test('a cluster is healthy after every ordered pair of recoveries', async () => {
  const trace = await traceHealthyLife(1, { script: 'recovery-pairs' });
  const names = Object.keys(RECOVERIES);
  const pairs = names.flatMap((first) => names.map((second) => `${second} after ${first}`));
  const missing = pairs.filter((pair) => !trace.includes(completionOf(pair)));
  assert.deepEqual(missing, []);
});
