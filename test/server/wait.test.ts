import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreError } from '../../base/store-error.ts';
import { type Pending, pending, storeRetries, type Wait, waitFor } from '../../server/host/wait.ts';
import { ManualClock } from '../apiserver/kit/manual-clock.ts';

type Step = string | Pending | Error | undefined;

/** Runs a wait whose attempts take the `steps` in order and then repeat the last. Returns its result and its end. */
async function play(wait: Partial<Wait<string>>, steps: readonly Step[]): Promise<string> {
  const clock = new ManualClock(0);
  let count = 0;
  const outcome = waitFor({ timeoutMs: 300, pauseMs: 100, ...wait, clock }, () => {
    const step = steps[Math.min(count++, steps.length - 1)];
    if (step instanceof Error) throw step;
    return step;
  })
    .catch((error: Error) => `${error.name}: ${error.message}`)
    .then((result) => `${result} at ${clock.nowMs()}`);
  await clock.advance(1_000);
  return outcome;
}

const { isTransient = () => false } = storeRetries(new ManualClock(0), (code) => code === 'TIMEOUT');
const isProgress = ({ reason }: Pending): boolean => reason === 'b';

for (const [name, wait, steps, expected] of [
  ['undefined is a result', {}, [pending(), undefined], 'undefined at 100'],
  ['the timeout fails with the last reason', {}, [pending('a'), pending('b')], 'ExitError: b at 300'],
  ['the timeout can have a result', { onTimeout: () => 'late' }, [pending()], 'late at 300'],
  ['an error ends the wait', { isTransient }, [new StoreError('STOPPED'), 'done'], 'StoreError: STOPPED at 0'],
  ['a transient error does not', { isTransient }, [new StoreError('TIMEOUT'), 'done'], 'done at 100'],
  ['the last transient error is thrown', { isTransient }, [new StoreError('TIMEOUT')], 'StoreError: TIMEOUT at 300'],
  ['attempts can be limited', { maxAttempts: 2 }, [pending('a')], 'ExitError: a at 100'],
  ['progress restarts the timeout', { isProgress }, [pending('a'), pending('b'), pending('c')], 'ExitError: c at 400'],
] as const)
  test(`waitFor: ${name}`, async () => assert.equal(await play(wait, steps), expected));

test('waitFor reports each change of the reason once', async () => {
  const reasons: string[] = [];
  const steps = [pending('a'), pending('a'), pending('b'), 'done'];
  await play({ onPending: ({ reason }) => void reasons.push(reason) }, steps);
  assert.deepEqual(reasons, ['a', 'b']);
});
