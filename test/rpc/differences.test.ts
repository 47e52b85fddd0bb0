import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { differencesPage } from '../conformance/differential/page.ts';

const PAGE = join(process.cwd(), 'docs', 'replacing', 'etcd-differences.md');

test('the page of differences from etcd matches the comparison with etcd', () => {
  if (process.env['KEELSON_REWRITE'] === '1') writeFileSync(PAGE, differencesPage());
  assert.equal(readFileSync(PAGE, 'utf8'), differencesPage());
});
