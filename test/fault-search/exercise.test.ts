import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkExercised } from '../../fault-search/exercise.ts';
import type { Settings } from '../../fault-search/settings.ts';
import { Timeline } from '../../fault-search/timeline.ts';
import type { TrialResult } from '../../fault-search/trial/types.ts';

describe('a program that only updates the objects of the workload', () => {
  const settings = { replicas: 1, check: [], settleMs: 1000 } as unknown as Settings;
  const POSTPONED = "[ERROR] Handler 'create' failed with an exception and will try again in 60 seconds: KeyError";

  for (const [name, text, timesMs, workMs, isInconclusive] of [
    ['is tested after a single error', 'ERROR once', [100], 200, false],
    ['is not tested if an error repeats', 'ERROR again', [2000, 4000], 200, true],
    ['is not tested if a retry is pending', POSTPONED, [100], 200, true],
    ['is tested if that retry has come', POSTPONED, [100], 5000, false],
  ] as const)
    it(name, () => {
      const timeline = new Timeline();
      for (const atMs of [-1, 0]) timeline.add({ kind: 'step', source: '', text: '' }, atMs);
      for (const atMs of timesMs) timeline.add({ kind: 'output', source: 'replica-1', text }, atMs);
      const writes = ['workload', 'program'].map((by) => ({ step: 1, by, verb: 'patch', resource: 'apps' }));
      const run = { timeline, trace: { writes }, pace: [{ workMs: 0 }, { workMs }] } as unknown as TrialResult;
      const check = (): void => checkExercised(run, settings);
      if (isInconclusive) assert.throws(check, /keeps failing and creates nothing/);
      else assert.doesNotThrow(check);
    });
});
