import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** Matches prom-client's own metrics. They depend on the platform, so the manual does not list them. */
export const OF_NODE = /^(?:process|nodejs)_/;

/** Asserts that the reference has every metric of a scrape. */
export function assertDocumented(scraped: string): void {
  const page = readFileSync('docs/reference/metrics.md', 'utf8');
  const names = scraped.match(/(?<=^# TYPE )\S+/gm) ?? assert.fail('the scrape has no metrics');
  const missing = names.filter((name) => !OF_NODE.test(name) && !page.includes(`| \`${name}\` |`));
  assert.deepEqual(missing, [], `test/reference/metrics.ts does not collect ${missing.join(', ')}`);
}
