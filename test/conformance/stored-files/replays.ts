import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Fault } from '../../../fault-search/fault.ts';
import type { Case } from '../../../fault-search/suite/finding.ts';

const at = { step: 1, by: 'program', verb: 'create', resource: 'secrets', nth: 2 } as const;
const faults: readonly Fault[] = [
  { kind: 'kill', at: { ...at, counts: 'changes', isConditional: true, object: 'default/a' } },
  { kind: 'lose-response', at },
  { kind: 'conflict', at },
  { kind: 'expire-watch', resource: 'pods', at, through: { ...at, nth: 3 } },
  { kind: 'control-plane', outage: 'kill', at },
];
const test = { name: 'App creates a Job', goTest: 'TestApp', group: 'App', spec: 'App creates a Job' };
const write = { test: test.name, sender: 'controller', verb: 'create', resource: 'jobs.batch', nth: 1 } as const;

/** What the replay file of `keelson chaos run` describes. */
export const RUN_REPLAY = {
  program: ['node', 'operator.mjs'],
  flags: new Map([
    ['workload', 'kubectl apply -f app.yaml'],
    ['recovery-time', '5s'],
  ]),
  faults,
};

/** What the replay file of `keelson chaos test` describes. */
export const TEST_REPLAY: Case = {
  suite: 'example.com/app',
  test,
  faults: [{ ...write, kind: 'lose-response', site: 'app.go:10', caller: 'reconcile.go:20' }],
  scope: [test],
};

/** Writes both files to `folder`, with the modules of a release's checkout. */
export async function writeReplays(checkout: string, folder: string): Promise<void> {
  const load = (name: string) => import(pathToFileURL(join(checkout, 'dist', name, 'replay-file.js')).href);
  const [ofRun, ofTest] = [await load('fault-search'), await load('fault-search/suite')];
  const path = join(folder, 'run.json');
  const failure = { faults, findings: [{ kind: 'missing', text: 'Secret default/a does not exist' }] };
  await writeFile(path, ofRun.replayText({ ...RUN_REPLAY, directory: folder }, failure, path));
  await writeFile(join(folder, 'test.json'), ofTest.replayText(TEST_REPLAY));
}
