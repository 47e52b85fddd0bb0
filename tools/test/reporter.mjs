// The node:test reporter of a test process. It sends each result to the runner as a line of JSON.
import { writeFileSync } from 'node:fs';
import { inspect } from 'node:util';

/** The name of a skipped test that every pattern selects (see `runSuites` in process.mjs). */
export const PLACEHOLDER = 'placeholder of the test runner';
const RUNNER_FD = 3;
/** node:test reports an error after a test's end as a diagnostic. */
const LATE_ERROR = /^Error: .* generated asynchronous activity after /;
const NOT_SELECTED = 'test name does not match pattern';
const TOTALS = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

/**
 * `names` has the enclosing suites and the test. `text` is a duration, an error, the reason of a skip, or a diagnostic.
 * The kind `end` shows that the process did not exit before its last test.
 * @typedef {{ kind: 'pass' | 'fail' | 'skip' | 'note' | 'end', names: string[], text: string }} Result
 */

/** @param {AsyncIterable<import('node:test/reporters').TestEvent>} events */
// biome-ignore lint/style/noDefaultExport: node:test loads a reporter by its default export.
export default async function* report(events) {
  /** @type {string[]} */
  let names = [];
  /** @param {Result['kind']} kind @param {string} text */
  const send = (kind, text) => writeFileSync(RUNNER_FD, `${JSON.stringify({ kind, names, text })}\n`);
  for await (const { type, data } of events) {
    if (type === 'test:diagnostic' && !TOTALS.test(data.message))
      send(LATE_ERROR.test(data.message) ? 'fail' : 'note', data.message);
    if (type !== 'test:start' && type !== 'test:pass' && type !== 'test:fail') continue;
    if (data.name === PLACEHOLDER) continue;
    names = [...names.slice(0, data.nesting), data.name];
    if (type === 'test:fail') {
      const { error } = data.details;
      if (Reflect.get(error, 'failureType') !== 'subtestsFailed') send('fail', inspect(error.cause ?? error));
    } else if (type === 'test:pass' && data.skip !== NOT_SELECTED) {
      if (data.skip) send('skip', data.skip === true ? 'no reason given' : data.skip);
      else if (data.todo) send('skip', 'not written yet');
      else if (data.details.type !== 'suite') send('pass', `${(data.details.duration_ms / 1000).toFixed(1)} s`);
    }
  }
  send('end', '');
  yield '';
}
