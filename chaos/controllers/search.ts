import { join } from 'node:path';
import { givenOf } from '../../config/flag.ts';
import { CHAOS_TEST_FLAGS, COMMAND_SEPARATOR } from '../../fault-search/flags.ts';
import { chaosRun } from '../../fault-search/main.ts';
import type { TestDefinition } from '../../fault-search/settings.ts';
import type { Verdict } from '../../fault-search/verdict.ts';
import type { Bug } from './bugs.ts';
import type { Traits } from './traits.ts';

/** One search: of the correct variant of a controller, or of the one with the bug. */
export interface Search {
  readonly traits: Traits;
  readonly bug: Bug | undefined;
  /** Flags of `keelson chaos run`. */
  readonly flags: Readonly<Record<string, string>>;
}

/** The part of the command's JSON output that the measurement reads. */
export interface Result {
  readonly outcome: Verdict['outcome'];
  readonly summary: string;
  readonly warnings: readonly { readonly kind: string; readonly text: string }[];
  readonly failures: readonly {
    readonly faults: readonly { readonly text: string }[];
    readonly findings: readonly { readonly text: string }[];
  }[];
}

const SOURCES = join(import.meta.dirname, '../../../chaos/controllers');
const PROGRAM = join(import.meta.dirname, 'program/main.js');

/** Runs `keelson chaos run` in this process. */
export async function search(one: Search): Promise<Result> {
  return (await chaosRun(testOf(one), new Map(Object.entries(one.flags)))).data as Result;
}

/** Returns the test of a search. Only the program's own arguments depend on the bug. */
export function testOf({ traits, bug, flags }: Search): TestDefinition {
  const steps = [
    `create '{"tier":"gold","version":"1","extra":true}'`,
    `change '{"version":"2","extra":false}'`,
    traits.cleanup === 'finalizer' ? 'delete-and-wait' : 'delete',
    `create '{"tier":"silver","version":"3","extra":true}'`,
  ];
  const given = new Map(
    Object.entries({
      manifests: 'crd.yaml',
      workload: steps.map((step) => `exec sh workload.sh ${step}`).join(COMMAND_SEPARATOR),
      replicas: traits.election === undefined ? '1' : '2',
      nodes: String(traits.nodes),
      // Node would parse these certificates at each start, and nothing needs them.
      env: 'NODE_EXTRA_CA_CERTS=',
      ...flags,
    }),
  );
  const program = [
    process.execPath,
    '--v8-pool-size=1',
    PROGRAM,
    JSON.stringify(traits),
    ...(bug === undefined ? [] : [bug]),
  ];
  return { directory: SOURCES, program, flags: givenOf(CHAOS_TEST_FLAGS, given) };
}
