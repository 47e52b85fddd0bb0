import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MISSING_FEATURES } from '../../../apiserver/api/gates/missing.ts';
import { ALL_GATES, isOnByDefault } from '../../../apiserver/scheme/gates.ts';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { WORKLOAD_CONTROLLERS } from '../../../workloads/names.ts';
import { GATE_BEHAVIOR } from './gate-behavior.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../../../..', path), 'utf8');

test('each gate that is on in a served release has exactly one row', () => {
  const on = [...ALL_GATES].filter(([, facts]) => RELEASES.some((release) => isOnByDefault(facts, release)));
  assert.deepEqual(GATE_BEHAVIOR.map(([gate]) => gate).sort(), on.map(([gate]) => gate).sort());
});

test('the tests that the rows name exist', () => {
  const lost = GATE_BEHAVIOR.filter(
    ([, row]) => typeof row === 'object' && !read(`test/${row.file}`).includes(row.text),
  );
  assert.deepEqual(lost, []);
});

test('a missing feature names a controller that exists', () => {
  for (const [name, { use }] of Object.entries(MISSING_FEATURES))
    assert.ok(use === undefined || WORKLOAD_CONTROLLERS.some((one) => one === use.controller), name);
});

test('the manual lists exactly the missing features', () => {
  const [, section = ''] = read('docs/reference/feature-gates.md').replaceAll('`', '').split('## Missing features');
  assert.deepEqual(
    section.match(/^\| [A-Z].*/gm),
    Object.entries(MISSING_FEATURES).map(([name, { effect }]) => `| ${name} | ${effect} |`),
  );
});
