import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Settings } from '../../config/settings.ts';
import { type Placement, startParts } from '../../server/start.ts';

const settings = Settings.of('master');

/** Returns a placement of the parts a, b and c, which calls `onStep` within each start and stop. */
function threeParts(steps: string[], onStep: (step: string) => void = () => undefined): Placement<object> {
  const take = async (step: string): Promise<void> => {
    onStep(step);
    await nextTurn();
    steps.push(step);
  };
  return async (_, parts) => {
    for (const name of 'abc')
      await parts.start(
        () => take(`+${name}`),
        () => take(`-${name}`),
      );
    return {};
  };
}

test('parts stop once, in the reverse order', async () => {
  const steps: string[] = [];
  const master = await startParts(settings, { placement: threeParts(steps) });
  await Promise.all([master.stop(), master.stop()]);
  assert.equal(steps.join(' '), '+a +b +c -c -b -a');
});

test('a failed start stops the earlier parts, even if one of them fails to stop', async () => {
  const steps: string[] = [];
  const placement = threeParts(steps, (step) => assert.ok(step !== '+c' && step !== '-b', step));
  await assert.rejects(startParts(settings, { placement }), { message: '+c' });
  assert.equal(steps.join(' '), '+a +b -a');
});

test('an interrupted start also stops the part that was starting, and starts no other', async () => {
  const steps: string[] = [];
  const interruption = new AbortController();
  const placement = threeParts(steps, (step) => step === '+b' && interruption.abort());
  await assert.rejects(startParts(settings, { placement, signal: interruption.signal }), { name: 'AbortError' });
  assert.equal(steps.join(' '), '+a +b -b -a');
});
