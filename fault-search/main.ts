import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { counted } from '../base/counted.ts';
import { messageOf } from '../base/error-message.ts';
import { type Given, givenOf } from '../config/flag.ts';
import { invalidValue, UsageError } from '../config/usage-error.ts';
import { type Flags, parseFlags } from '../config/values.ts';
import { FAULT_GROUPS } from './explore.ts';
import { CannotTest, FINDING_KINDS } from './finding.ts';
import { CHAOS_SEARCH_FLAGS, CHAOS_SESSION_FLAGS, CHAOS_TEST_FLAGS } from './flags.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { Oracle } from './oracle.ts';
import { readReplay } from './replay-file.ts';
import { type SearchReport, writeReports } from './report/files.ts';
import { Search, type SearchOptions } from './search.ts';
import { positiveMs, type Settings, settingsOf, type TestDefinition } from './settings.ts';
import { withShortDelays } from './simulation.ts';
import { glob } from './state/ignore.ts';
import { Timeline } from './timeline.ts';
import { seconds, type Verdict } from './verdict.ts';

/** Runs `keelson chaos run`. `flags` has the search's and the session's flags. Errors: UsageError. */
export function chaosRun(test: TestDefinition, flags: Given): Promise<SearchReport> {
  const options = searchOptions(parseFlags(CHAOS_SEARCH_FLAGS, givenOf(CHAOS_SEARCH_FLAGS, flags)));
  return session({ command: 'run', test }, flags, (search) => search.explore(options));
}

/** Runs `keelson chaos replay`. A `program` that is not empty replaces the file's. Errors: UsageError. */
export function chaosReplay(path: string, program: readonly string[], flags: Given): Promise<SearchReport> {
  const { test, faults } = readReplay(path, program);
  if (test.directory !== process.cwd()) progress(`running in ${test.directory}`);
  const overridden = { ...test, flags: new Map([...test.flags, ...givenOf(CHAOS_TEST_FLAGS, flags)]) };
  return session({ command: 'replay', test: overridden }, flags, (search) => search.replay(faults));
}

function searchOptions(flags: Flags<typeof CHAOS_SEARCH_FLAGS>): SearchOptions {
  const names = flags.has('faults') ? flags.get('faults').map((name) => name.toLowerCase()) : FAULT_GROUPS;
  const groups = FAULT_GROUPS.filter((group) => names.includes(group));
  if (groups.length === 0 || groups.length < new Set(names).size)
    throw new UsageError(
      `invalid value "${flags.get('faults')}" for --faults: must be some of ${FAULT_GROUPS.join(', ')}`,
    );
  return {
    runs: flags.get('runs'),
    groups,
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

const progress = (line: string): void => void process.stderr.write(`${line}\n`);

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const [INTERRUPTED, TIMED_OUT] = [new Error('interrupted'), new Error('timed out')];

/** Runs a search until it ends, its time is up or a signal arrives, and writes the reports in each case. */
async function session(
  what: Pick<Verdict, 'command' | 'test'>,
  given: Given,
  work: (search: Search) => Promise<void>,
): Promise<SearchReport> {
  const flags = parseFlags(CHAOS_SESSION_FLAGS, givenOf(CHAOS_SESSION_FLAGS, given));
  const [settings, timeoutMs] = [settingsOf(what.test), positiveMs(flags.get('timeout'), 'timeout')];
  await settings.deploy?.release();
  createDirectory(flags.get('report-dir'));
  const cancel = new AbortController();
  const interrupt = (): void => cancel.abort(INTERRUPTED);
  for (const signal of SIGNALS) process.on(signal, interrupt);
  const timer = setTimeout(() => cancel.abort(TIMED_OUT), timeoutMs);
  const deadlineMs = performance.now() + timeoutMs;
  const options = { jobs: flags.get('jobs') ?? defaultJobs(settings), signal: cancel.signal, deadlineMs };
  try {
    const found = await withShortDelays(settings, (quick) => conduct(quick, work, options));
    // The report names its files as the user named the folder.
    return await writeReports(
      { ...what, ...found },
      given.get('report-dir') ?? CHAOS_SESSION_FLAGS['report-dir'].default,
    );
  } finally {
    clearTimeout(timer);
    for (const signal of SIGNALS) process.off(signal, interrupt);
  }
}

async function conduct(
  settings: Settings,
  work: (search: Search) => Promise<void>,
  { jobs, signal, deadlineMs }: { readonly jobs: number; readonly signal: AbortSignal; readonly deadlineMs: number },
): Promise<Omit<Verdict, 'command' | 'test'>> {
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
    coverage: search.plan?.coverage() ?? [],
    notCompared: oracle.notCompared,
    durationMs: performance.now() - startMs,
  };
  return { ...found, ...conclusion(search, error, found) };
}

function createDirectory(path: string): void {
  try {
    mkdirSync(path, { recursive: true });
  } catch (error) {
    throw new UsageError(`--report-dir: cannot create ${path}: ${messageOf(error).split(', ')[0]}`);
  }
}

function conclusion(
  { results, plan, isOutOfTime }: Search,
  error: unknown,
  found: Omit<Verdict, 'command' | 'test' | 'outcome' | 'summary'>,
): Pick<Verdict, 'outcome' | 'summary'> {
  const { runs, failures, warnings, unconfirmed, accepted, durationMs, coverage, repaired } = found;
  const unclear = runs.filter(({ result }) => result === 'inconclusive');
  const done = `${counted(runs.length, 'run')} with ${counted(runs.flatMap(({ faults }) => faults).length, 'fault')} in ${seconds(durationMs)}`;
  if (failures.length > 0)
    return { outcome: 'failed', summary: `${counted(failures.length, 'failure')} after ${done}` };
  if (error === INTERRUPTED) return { outcome: 'interrupted', summary: `no failure in ${done}` };
  if (error !== undefined && error !== TIMED_OUT) return { outcome: 'error', summary: messageOf(error) };
  const [suspect] = results.undecided;
  if (suspect !== undefined)
    return {
      outcome: 'error',
      summary: `--timeout passed before a finding was repaired or confirmed: ${suspect.findings[0]?.text}`,
    };
  if (unclear.length === runs.length && (error === TIMED_OUT || runs.length > 0))
    return {
      outcome: 'error',
      summary:
        unclear[0] === undefined
          ? '--timeout passed before the first run with faults was complete'
          : `every run was inconclusive: ${unclear[0].text}`,
    };
  const tried = coverage.reduce((sum, group) => sum + group.tried, 0);
  const all = tried + coverage.flatMap(({ untried }) => untried).length;
  const planned = plan?.size ?? RUNNER_LIMITS.attempts;
  const remarks = [
    ...(all > 0 ? [`${tried} of ${counted(all, 'systematic fault')} tried`] : []),
    ...(repaired[0] ? [`${repaired.length} repaired after up to ${seconds(repaired[0].afterMs)}`] : []),
    ...(unconfirmed.length > 0 ? [`${unconfirmed.length} unconfirmed`] : []),
    ...(warnings.length > 0 ? [counted(warnings.length, 'warning')] : []),
    ...(accepted.length > 0 ? [counted(accepted.length, 'accepted finding')] : []),
    ...(unclear.length > 0 ? [`${unclear.length} inconclusive`] : []),
    ...(error === TIMED_OUT || (isOutOfTime && planned > runs.length)
      ? [`--timeout left ${counted(planned - runs.length, 'run')} untried`]
      : []),
  ];
  return { outcome: 'passed', summary: [`no failure in ${done}`, ...remarks].join('; ') };
}
