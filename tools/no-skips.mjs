// A node:test reporter that fails the run when a test is skipped, so that a missing program cannot hide a test. Only
// tests of recorded data that is not part of the project may be skipped; their reason starts with "no data".
import process from 'node:process';

/** @param {AsyncIterable<import('node:test/reporters').TestEvent>} events */
// biome-ignore lint/style/noDefaultExport: node:test loads a reporter by its default export.
export default async function* noSkips(events) {
  const skipped = [];
  for await (const { type, data } of events)
    if (type === 'test:pass' && data.skip && !String(data.skip).startsWith('no data'))
      skipped.push(`  ${data.name} (${data.skip === true ? 'no reason given' : data.skip})\n`);
  if (skipped.length === 0) return;
  process.exitCode = 1;
  yield `keelson: these tests must not be skipped in CI:\n${skipped.join('')}`;
}
