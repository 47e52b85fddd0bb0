import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

interface Selection {
  readonly prefixes: readonly string[];
  readonly conformance: boolean;
  readonly short?: boolean;
}

const { planTests, LONG, SLOW } = (await import(new URL('../../../tools/test-plan.mjs', import.meta.url).href)) as {
  planTests(all: readonly string[], selection: Selection): readonly { readonly groups: readonly string[][] }[];
  readonly LONG: readonly string[];
  readonly SLOW: readonly string[];
};
const ALL = readdirSync(join(import.meta.dirname, '..'), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.test.js'))
  .sort();
const filesOf = (selection: Selection): readonly string[] =>
  planTests(ALL, selection).flatMap(({ groups }) => groups.flat());

test('npm test and the acceptance run together run every file once', () => {
  assert.deepEqual([false, true].flatMap((conformance) => filesOf({ prefixes: [], conformance })).sort(), ALL);
});

test('a prefix selects slow files too, and all of them exist', () => {
  assert.deepEqual([...filesOf({ prefixes: SLOW, conformance: false })].sort(), [...SLOW].sort());
});

test('a short run omits exactly the long files', () => {
  const selection = { prefixes: [], conformance: true };
  assert.deepEqual([...filesOf({ ...selection, short: true }), ...LONG].sort(), [...filesOf(selection)].sort());
});
