import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Given, givenOf } from '../config/flag.ts';
import { invalidValue } from '../config/usage-error.ts';
import { type Flags, parseFlags } from '../config/values.ts';
import { conclude } from './conclusion.ts';
import { CannotTest, FINDING_KINDS } from './finding.ts';
import { CHAOS_SEARCH_FLAGS, CHAOS_SESSION_FLAGS, CHAOS_TEST_FLAGS } from './flags.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { Oracle } from './oracle.ts';
import { readReplay } from './replay-file.ts';
import { writeReports } from './report/of-run.ts';
import type { Report } from './report/publish.ts';
import { Search, type SearchOptions } from './search.ts';
import { createReportFolder, positiveMs, progress, startDeadlines, TIMED_OUT } from './session.ts';
import { type Settings, settingsOf, type TestDefinition } from './settings.ts';
import { withShortDelays } from './simulation.ts';
import { glob } from './state/ignore.ts';
import { Timeline } from './timeline.ts';
import type { Verdict } from './verdict.ts';
import { FAULT_GROUPS, FAULT_KINDS, parseSelectors } from './vocabulary.ts';

/** Runs `keelson chaos run`. `flags` has the search's and the session's flags. Errors: UsageError. */
export function chaosRun(test: TestDefinition, flags: Given): Promise<Report> {
  const options = searchOptions(parseFlags(CHAOS_SEARCH_FLAGS, givenOf(CHAOS_SEARCH_FLAGS, flags)));
  // Checks run only at the end, when one kind of fault may have hidden the effect of another.
  const mixesKinds = !test.flags.has('check');
  return session({ command: 'run', test }, flags, (search) => search.explore({ ...options, mixesKinds }));
}

/** Runs `keelson chaos replay`. A `program` that is not empty replaces the file's. Errors: UsageError. */
export function chaosReplay(path: string, program: readonly string[], flags: Given): Promise<Report> {
  const { test, faults } = readReplay(path, program);
  if (test.directory !== process.cwd()) progress(`running in ${test.directory}`);
  const overridden = { ...test, flags: new Map([...test.flags, ...givenOf(CHAOS_TEST_FLAGS, flags)]) };
  return session({ command: 'replay', test: overridden }, flags, (search) => search.replay(faults));
}

function searchOptions(flags: Flags<typeof CHAOS_SEARCH_FLAGS>): SearchOptions {
  return {
    runs: flags.get('runs'),
    selectors: parseSelectors(flags.has('faults') ? flags.get('faults') : undefined, [...FAULT_GROUPS, ...FAULT_KINDS]),
    seed: flags.get('seed'),
    keepsGoing: flags.get('keep-going'),
    shard: parseShard(flags.get('shard')),
    accept: flags.get('accept').map(parseAccepted),
  };
}

function parseShard(text: string): SearchOptions['shard'] {
  const [, index = 0, count = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(text)?.map(Number) ?? [];
  if (index < 1 || index > count) throw invalidValue('shard', text, 'must be I/N with I from 1 to N, such as 2/4');
  return { index, count };
}

function parseAccepted(text: string): string {
  if (!/^[a-z*-]+: \S/.test(text))
    throw invalidValue('accept', text, "must be KIND: SUBJECT, such as 'leaked: Secret default/db-*'");
  const pattern = glob(text.replace(/:.*/s, ''));
  if (!FINDING_KINDS.some((kind) => pattern.test(kind)))
    progress(`note: --accept '${text}' has no effect; the kinds of findings are ${FINDING_KINDS.join(', ')}`);
  return text;
}

/** Parallel runs would share the state that commands keep outside the cluster, and a Deployment's fixed ports. */
function defaultJobs({ setup, check, deploy }: Settings): number {
  if (check.length > 0 || (deploy === undefined ? setup.length > 0 : deploy.isolation !== 'full')) return 1;
  return Math.min(RUNNER_LIMITS.jobsPerCore * availableParallelism(), RUNNER_LIMITS.defaultJobs);
}

/** Runs a search until it ends, its time is up or a signal arrives, and writes the reports in each case. */
async function session(
  what: Pick<Verdict, 'command' | 'test'>,
  given: Given,
  work: (search: Search) => Promise<void>,
): Promise<Report> {
  const flags = parseFlags(CHAOS_SESSION_FLAGS, givenOf(CHAOS_SESSION_FLAGS, given));
  const [settings, timeoutMs] = [settingsOf(what.test), positiveMs(flags.get('timeout'), 'timeout')];
  await settings.deploy?.release();
  createReportFolder(flags.get('report-dir'));
  const deadlines = startDeadlines({ timeoutMs });
  const deadlineMs = performance.now() + timeoutMs;
  const options = { jobs: flags.get('jobs') ?? defaultJobs(settings), signal: deadlines.session, deadlineMs };
  try {
    const found = await withShortDelays(settings, (quick) => conduct(quick, work, options));
    // The report names its files as the user named the folder.
    return await writeReports(
      { ...what, ...found, requiresComplete: flags.get('require-complete') },
      given.get('report-dir') ?? CHAOS_SESSION_FLAGS['report-dir'].default,
    );
  } finally {
    deadlines.close();
  }
}

async function conduct(
  settings: Settings,
  work: (search: Search) => Promise<void>,
  { jobs, signal, deadlineMs }: { readonly jobs: number; readonly signal: AbortSignal; readonly deadlineMs: number },
): Promise<Omit<Verdict, 'command' | 'test' | 'requiresComplete'>> {
  const startMs = performance.now();
  const oracle = new Oracle(settings, { jobs, report: progress, signal });
  const search = new Search(oracle, progress, deadlineMs);
  const abandoned = once(signal, 'abort')
    .then(() => sleep(RUNNER_LIMITS.stopMs))
    .then(() => signal.throwIfAborted());
  const error = await Promise.race([work(search), abandoned]).then(
    () => undefined,
    (thrown: unknown): unknown => (signal.aborted ? signal.reason : thrown),
  );
  await oracle.close();
  const { undecided, unconfirmed, failures, warnings, ...results } = search.results;
  // With --strict, only baseline runs still have warnings.
  const findings = settings.isStrict ? warnings.map(({ finding }) => finding) : [];
  const faultFree = { run: 0, step: 0, faults: [], findings, isReproduced: false, timeline: new Timeline() };
  const found = {
    output: error instanceof CannotTest ? error.output : [],
    ...results,
    failures: findings.length > 0 ? [...failures, faultFree] : failures,
    warnings: settings.isStrict ? [] : warnings,
    unconfirmed: [...unconfirmed, ...undecided],
    baseline: oracle.steps,
    notCompared: oracle.notCompared,
    durationMs: performance.now() - startMs,
  };
  const planned = search.plan?.size ?? RUNNER_LIMITS.attempts;
  const runsLeft = error === TIMED_OUT || search.isOutOfTime ? planned - found.runs.length : 0;
  return { ...found, ...conclude(found, { error, undecided, runsLeft }) };
}
