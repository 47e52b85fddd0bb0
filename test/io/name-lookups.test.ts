import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IO_LIMITS } from '../../io/limits.ts';
import { NameLookups } from '../../io/name-lookups.ts';
import { ManualClock } from '../apiserver/kit/manual-clock.ts';

/** Returns lookups whose answers the test gives. */
function setUp() {
  const clock = new ManualClock(0);
  const asked: { name: string; settle(answer: readonly string[] | Error): void }[] = [];
  const lookUp = (name: string): Promise<readonly string[]> =>
    new Promise((resolve, reject) => {
      asked.push({ name, settle: (answer) => (answer instanceof Error ? reject(answer) : resolve(answer)) });
    });
  /** Answers all running lookups, and returns their names. */
  const answer = async (records: readonly string[] | Error): Promise<readonly string[]> => {
    await clock.advance(1);
    const running = asked.splice(0);
    for (const { settle } of running) settle(records);
    await clock.advance(1);
    return running.map(({ name }) => name);
  };
  return { clock, answer, lookups: new NameLookups(lookUp, clock) };
}

test('callers share a lookup, and names that have failed take turns', async () => {
  const { lookups, answer } = setUp();
  const ask = (...names: string[]) => void Promise.allSettled(names.map((name) => lookups.current(name)));
  ask('a', 'b', 'a');
  assert.deepEqual(await answer(new Error('timeout')), ['a', 'b']);
  ask('a', 'b', 'c', 'b');
  assert.deepEqual(await answer(['1']), ['a', 'c']);
  assert.deepEqual(await answer(['1']), ['b']);
  ask('a', 'b');
  assert.deepEqual(await answer(['1']), ['a', 'b']);
});

test('the last records replace a late or failed answer, but not a denial', async () => {
  const { lookups, answer, clock } = setUp();
  const resultOf = async (step: () => Promise<unknown>) => (await Promise.all([lookups.currentOrLast('a'), step()]))[0];
  assert.deepEqual(await resultOf(() => answer(['1'])), ['1']);
  assert.deepEqual(await resultOf(() => clock.advance(IO_LIMITS.freshLookupMs)), ['1']);
  await answer(['2']);
  assert.deepEqual(await resultOf(() => answer(new Error('timeout'))), ['2']);
  await Promise.all([assert.rejects(lookups.current('a'), /timeout/), answer(new Error('timeout'))]);
  assert.deepEqual(await resultOf(() => answer([])), []);
});
