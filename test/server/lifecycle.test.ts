import assert from 'node:assert/strict';
import { it } from 'node:test';
import { simulatePool } from '../../chaos/sim/process-pool.ts';

const RUNS = 200;
const FIRST_SEED = RUNS * Number(process.env['KEELSON_SEED'] ?? 1);

it('API-server processes start, are replaced and stop under faults, and each failure is named', async () => {
  const outcomes = new Set<string>();
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++)
    for (const outcome of await simulatePool(seed).catch((error) => assert.fail(`seed ${seed}: ${error}`)))
      outcomes.add(outcome);
  assert.deepEqual([...outcomes].sort(), [
    'none',
    'replaced',
    'the API server exited: Error: ENOMEM',
    'the API server exited: SIGKILL',
    'the API server exited: bad settings',
    'the API server exited: exit code 0',
    'the API server exited: it stopped responding',
    'the API server is not ready after 120 s: it is starting',
    'the API server is not ready after 30 s: a check fails',
    'the API server is stopping',
  ]);
});
