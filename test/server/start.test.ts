import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Settings } from '../../config/settings.ts';
import { type Placement, startComponents } from '../../server/start.ts';

const settings = Settings.of('master');

/** Returns a placement of the components a, b and c, which calls `onStep` within each start and stop. */
function threeParts(steps: string[], onStep: (step: string) => void = () => undefined): Placement<object> {
  const take = async (step: string): Promise<void> => {
    onStep(step);
    await nextTurn();
    steps.push(step);
  };
  return async (_, components) => {
    for (const name of 'abc')
      await components.start(
        () => take(`+${name}`),
        () => take(`-${name}`),
      );
    return {};
  };
}

test('components stop once, in the reverse order', async () => {
  const steps: string[] = [];
  const master = await startComponents(settings, { placement: threeParts(steps) });
  await Promise.all([master.stop(), master.stop()]);
  assert.equal(steps.join(' '), '+a +b +c -c -b -a');
});

test('a failed start stops the earlier components, even if one of them fails to stop', async () => {
  const steps: string[] = [];
  const placement = threeParts(steps, (step) => assert.ok(step !== '+c' && step !== '-b', step));
  await assert.rejects(startComponents(settings, { placement }), { message: '+c' });
  assert.equal(steps.join(' '), '+a +b -a');
});

test('an interrupted start also stops the part that was starting, and starts no other', async () => {
  const steps: string[] = [];
  const interruption = new AbortController();
  const placement = threeParts(steps, (step) => step === '+b' && interruption.abort());
  await assert.rejects(startComponents(settings, { placement, signal: interruption.signal }), { name: 'AbortError' });
  assert.equal(steps.join(' '), '+a +b -b -a');
});
