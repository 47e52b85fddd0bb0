import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scheduleOf } from '../../../workloads/controllers/batch/schedule.ts';

/** A Wednesday. */
const START = '2025-01-01T00:00';

for (const [schedule, expected] of [
  // A stepped day of month is a restriction, so odd days and Mondays both match.
  ['0 0 */2 * 1', ['01-03T00:00', '01-05T00:00', '01-06T00:00', '01-07T00:00']],
  ['0 0 3 * */4', ['01-02T00:00', '01-03T00:00', '01-05T00:00', '01-09T00:00']],
  // A wildcard anywhere in one day field leaves the choice to the other.
  ['0 0 */1 * 1', ['01-06T00:00', '01-13T00:00']],
  ['0 0 2,* * MON', ['01-06T00:00', '01-13T00:00']],
  ['0 0 */2 * ?', ['01-03T00:00', '01-05T00:00']],
  ['5,,7 1 * * *', ['01-01T01:05', '01-01T01:07', '01-02T01:05']],
  ['50/5 0 1 feb *', ['02-01T00:50', '02-01T00:55']],
  ['*-3 0 * * *', ['01-01T00:01', '01-01T00:02', '01-01T00:03', '01-01T00:04']],
  ['@weekly', ['01-05T00:00', '01-12T00:00']],
  ['@every 1.5h', ['01-01T01:30', '01-01T03:00']],
  ['TZ=Asia/Kolkata 0 6 * * *', ['01-01T00:30', '01-02T00:30']],
] as const) {
  test(`the times of ${schedule}`, () => {
    const times = scheduleOf(schedule);
    let atMs = Date.parse(`${START}Z`);
    const actual = expected.map(() => {
      atMs = times.next(atMs) ?? 0;
      return new Date(atMs).toISOString().slice(5, 16);
    });
    assert.deepEqual(actual, expected);
  });
}
