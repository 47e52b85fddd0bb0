import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { kindsPage } from './kinds-page.ts';

const PAGE = join(process.cwd(), 'docs', 'reference', 'kinds.md');

test('the page of API kinds matches the server; after a change: KEELSON_REWRITE=1 npm test -- apiserver/kinds', () => {
  if (process.env['KEELSON_REWRITE'] === '1') writeFileSync(PAGE, kindsPage());
  assert.equal(readFileSync(PAGE, 'utf8'), kindsPage());
});
