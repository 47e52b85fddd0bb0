import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execute, type Session } from './execute.ts';
import { UNTOUCHED } from './injector.ts';
import { findGo, writeOverlay } from './overlay.ts';
import { CAPTURE, type Invocation, TestBinary } from './test-binary.ts';
import { TestOutput } from './test-output.ts';
import { type Problem, serverProblems } from './verdict.ts';

export interface Capture {
  readonly suites: readonly TestBinary[];
  /** Why the command may have more suites than these. */
  readonly problems: readonly Problem[];
}

const WITHOUT_SUITE = 'the command ran no Go test package of this module that imports envtest';
const WITHOUT_HOOK =
  "a test binary without Keelson's hook ran, and got no faults. Start in its module, and let the command build it " +
  'without replacing GOFLAGS or -overlay, or build it with: go test -c -overlay "$(keelson chaos test --write-overlay DIR)"';

/**
 * Runs the user's command once. Its envtest binaries save themselves instead of running their tests, so later runs need
 * neither the command nor a build. Errors: UsageError, and the reason of the session's end.
 */
export async function captureSuites(session: Session, command: readonly string[]): Promise<Capture> {
  const folder = join(session.folder, 'suites');
  mkdirSync(folder);
  const cwd = process.cwd();
  const go = await findGo(session.signal);
  const overlay = await writeOverlay(join(session.folder, 'overlay'), cwd, go);
  const output = new TestOutput();
  const exit = await execute(session, command, {
    cwd,
    // Go compares an overlay's paths with $PWD, which may pass through a link. -count=1 turns its test cache off.
    env: { ...process.env, PWD: cwd, GOFLAGS: `${go.flags} -count=1 "-overlay=${overlay}"`, [CAPTURE]: folder },
    onLine: (line) => output.note(line),
    linkOf: () => ({ begin: () => UNTOUCHED }),
  });
  session.signal.throwIfAborted();
  const suites = readSuites(session, folder);
  if (exit.hasServer) return { suites, problems: [{ text: WITHOUT_HOOK }] };
  if (exit.isSuccess && suites.length > 0) return { suites, problems: [] };
  const text = exit.isSuccess ? WITHOUT_SUITE : `the command ${exit.text}`;
  return { suites, problems: [{ text, log: output.log }, ...serverProblems(exit.serverErrors)] };
}

function readSuites(session: Session, folder: string): TestBinary[] {
  const files = readdirSync(folder).filter((name) => name.endsWith('.json'));
  const invocations = files.map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')) as Invocation);
  const suites = invocations.map((invocation) => new TestBinary(session, invocation));
  // `ginkgo -p` starts one binary several times.
  const distinct = new Map(suites.map((suite) => [suite.identity, suite]));
  return [...distinct.values()].sort((a, b) => a.identity.localeCompare(b.identity));
}
