import assert from 'node:assert/strict';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MUTATIONS } from '../../chaos/mutations/catalogue.ts';
import { edited } from '../../chaos/mutations/tree.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { type RunResult, run } from '../kit/process.ts';

/** Checks that chaos runs on processes can fail: a known bug is planted in a copy of the build, and must be found. */

const COMPILED = join(import.meta.dirname, '..', '..');
const BUG = 'applied-index-ahead';
const KILLS = ['--fault', 'kill', '--every', '4', '--minutes', '0.35', '--workload', 'registers', '--seed', '1'];
const FOUND = /FOUND (?:cluster|same history|registers): /;
/** The bug shows only if the lost entry changed a key, and a busy machine makes few writes between its kills. */
const MAX_RUNS = 3;

test('kills find a member that loses an entry when it starts again', async (t) => {
  const mutation = MUTATIONS.find(({ name }) => name === BUG);
  assert.ok(mutation !== undefined);
  const folder = await temporaryFolder();
  try {
    const tree = join(folder.path, 'dist');
    // Leave out the bundle, which does not have the bug.
    cpSync(COMPILED, tree, { recursive: true, filter: (path) => path !== join(COMPILED, 'bundle') });
    symlinkSync(join(COMPILED, '..', 'node_modules'), join(folder.path, 'node_modules'));
    writeFileSync(join(folder.path, 'package.json'), '{"type":"module"}');
    for (const edit of mutation.edits) {
      const target = join(tree, edit.file);
      writeFileSync(target, edited(readFileSync(target, 'utf8'), edit));
    }
    const main = join(tree, 'chaos', 'cluster', 'main.js');
    const search = async (): Promise<RunResult> => {
      const outcome = await run(process.execPath, [main, ...KILLS], { cwd: folder.path, timeoutMs: 300_000 });
      t.diagnostic(outcome.stdout + outcome.stderr);
      return outcome;
    };
    let result = await search();
    for (let runs = 1; runs < MAX_RUNS && result.code === 0; runs++) result = await search();
    assert.equal(result.code, 1, result.stderr);
    assert.match(result.stdout, FOUND);
    assert.match(result.stdout, /again: npm run chaos -- --fault kill /);
  } finally {
    await folder.remove();
  }
});
