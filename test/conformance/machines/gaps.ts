import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { readManual } from '../doc-steps.ts';
import type { Gaps } from './application.ts';

/** The rows of the manual's table, which has the only copy of the bounds. */
const ROWS = {
  service: "a master's service fails",
  machine: 'a machine with Pods fails',
  upgrade: 'Keelson is upgraded',
};

/** Prints the gaps beside their published bounds. Only a release run, which has the machine to itself, asserts them. */
export function reportGaps(t: TestContext, { callSeconds, endpointSeconds }: Gaps, event: keyof typeof ROWS): void {
  const row = new RegExp(String.raw`^\| ${ROWS[event]} \|.*\| (\d+) s \| (\d+) s \|$`, 'm');
  const [, calls, endpoints] =
    row.exec(readManual('reference/availability.md#An application')) ?? assert.fail(`the manual has no row ${row}`);
  const text = `gaps: ${callSeconds.toFixed(1)} of ${calls} s in calls, ${endpointSeconds.toFixed(1)} of ${endpoints} s in new endpoints`;
  t.diagnostic(text);
  if (IS_RELEASE_RUN) assert.ok(callSeconds <= Number(calls) && endpointSeconds <= Number(endpoints), text);
}
