import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { apiServerFlagsPage } from './flags-page.ts';

const PAGE = join(process.cwd(), 'docs', 'operating', 'apiserver-flags.md');

test('the page of API server flags matches the tables; after a change: KEELSON_REWRITE=1 npm test -- cli/flags-page', () => {
  if (process.env['KEELSON_REWRITE'] === '1') writeFileSync(PAGE, apiServerFlagsPage());
  assert.equal(readFileSync(PAGE, 'utf8'), apiServerFlagsPage());
});
