import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { BUGS } from '../../chaos/controllers/bugs.ts';
import { generate } from '../../chaos/controllers/generate.ts';
import { search } from '../../chaos/controllers/search.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { variants } from '../kit/variants.ts';

/** A sample of `npm run compare -- verdicts`, with short waits. Each class gets the faults that show its bugs. */

const SEED = 1;
const BRIEF = { runs: '2', jobs: '2', 'recovery-time': '2s', patience: '3s' };
const GROUPS = { 'intermediate state': 'kill', 'stale state': 'stale', 'unobserved state': 'watch' } as const;

describe('keelson chaos run on generated controllers', { concurrency: 6 }, async () => {
  const folder = await temporaryFolder();
  after(() => folder.remove());

  for (const { traits: drawn, bug } of variants(generate(SEED, 3))) {
    const traits = { ...drawn, backoffMs: 5, reconnectMs: 50 };
    const flagsOf = (name: string) => ({
      ...BRIEF,
      faults: GROUPS[BUGS[bug].class],
      'report-dir': join(folder.path, name),
    });

    it(`finds the bug ${bug}`, async () => {
      const { outcome, summary, failures } = await search({ traits, bug, flags: flagsOf(bug) });
      assert.equal(outcome, 'failed', summary);
      assert.equal(failures[0]?.faults.length, 1);
    });

    it(`passes the same controller without ${bug}`, async () => {
      const { outcome, summary, failures } = await search({ traits, bug: undefined, flags: flagsOf(`no-${bug}`) });
      assert.deepEqual(failures, []);
      assert.equal(outcome, 'passed', summary);
    });
  }
});
