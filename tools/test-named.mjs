// The node:test reporter for `--name`: `spec` without the tests that do not match. It fails the run if none matches.
import process from 'node:process';
import { Readable } from 'node:stream';
import { spec } from 'node:test/reporters';

/** The name of a skipped test that every pattern selects (see `runGroup` in test-group.mjs). */
export const PLACEHOLDER = 'placeholder of the test runner';

/** @param {AsyncIterable<import('node:test/reporters').TestEvent>} events */
// biome-ignore lint/style/noDefaultExport: node:test loads a reporter by its default export.
export default async function* named(events) {
  yield* Readable.from(matching(events)).pipe(new spec());
}

/** @param {AsyncIterable<import('node:test/reporters').TestEvent>} events */
async function* matching(events) {
  /** The starts of the tests and suites of which nothing has been reported yet. */
  const held = [];
  let hasMatch = false;
  for await (const event of events) {
    if (event.type === 'test:start') held.push(event);
    else if (event.type !== 'test:pass' && event.type !== 'test:fail') yield event;
    else if (event.type === 'test:pass' && held.length > 0 && isEmpty(event.data)) held.pop();
    else {
      hasMatch = true;
      yield* [...held.splice(0), event];
    }
  }
  if (hasMatch) return;
  process.exitCode = 1;
  process.stderr.write('keelson: no test has that name\n');
}

/** Reports whether a result without reported children ran no test. @param {import('node:test').EventData.TestPass} data */
const isEmpty = ({ name, skip, details }) =>
  name === PLACEHOLDER || name.endsWith('.mjs') || details.type === 'suite' || /match pattern/.test(String(skip));
