import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shell } from '../../base/shell-word.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Flags } from '../../config/values.ts';
import { formerNamesOf, renamed } from '../../fault-injection/former-names.ts';
import { removeTree } from '../../io/node/remove-tree.ts';
import type { CHAOS_SUITE_FLAGS } from '../flags.ts';
import type { Report } from '../report/publish.ts';
import { createReportFolder, INTERRUPTED, progress, SEARCH_ENDED, startDeadlines, TIMED_OUT } from '../session.ts';
import { glob } from '../state/ignore.ts';
import { GROUP_OF, parseSelectors } from '../vocabulary.ts';
import { annotation } from './annotation.ts';
import { captureSuites } from './capture.ts';
import { readChange, repositoryOf } from './change.ts';
import { isolateSession, type Session } from './execute.ts';
import { describeFault, type Fault, SUITE_KINDS } from './fault.ts';
import type { Case } from './finding.ts';
import { timeLimitsOf } from './limits.ts';
import { replay } from './replay.ts';
import { readReplay } from './replay-file.ts';
import { Reporter } from './report.ts';
import { search } from './search.ts';
import { shorten } from './source-lines.ts';
import type { Suite } from './suite.ts';
import { type Evidence, outcomeOf, type Problem, type Work } from './verdict.ts';

type SuiteFlags = Flags<typeof CHAOS_SUITE_FLAGS>;
type WorkOf = (suites: readonly Suite[]) => Work;

/** What the command line provides. */
export interface SuiteHost {
  /** The flags that choose the servers, which a replay needs too. */
  readonly serverFlags: readonly string[];
  /** Creates the folder of `keelson envtest`, and returns its path. */
  prepareServers(): Promise<string>;
  /** Prints a finding before the command ends. The report's text does not repeat it. */
  printFinding(text: string): void;
}

/** Runs `keelson chaos test` until it is done, its time is up or a signal arrives. Errors: UsageError. */
export async function chaosTest(command: readonly string[], flags: SuiteFlags, host: SuiteHost): Promise<Report> {
  const startMs = performance.now();
  const given = readReplayFlag(flags);
  const selects = selectionOf(flags);
  const limits = timeLimitsOf({ searchMs: flags.get('search-time'), timeoutMs: flags.get('timeout') });
  const change = flags.has('since') ? await readChange(flags.get('since') ?? '', process.cwd()) : undefined;
  createReportFolder(flags.get('report-dir'));
  const report = await openReport(command, flags, host);
  const folder = mkdtempSync(join(tmpdir(), 'keelson-suite-'));
  const deadlines = startDeadlines(limits);
  try {
    const onConfirmed = report.announce.bind(report);
    const options = { selects, change, progress, onConfirmed, keepsGoing: flags.get('keep-going') };
    const workOf: WorkOf = (suites) =>
      given === undefined ? search(suites, { ...options, signal: deadlines.search }) : replay(suites, given);
    const assets = await host.prepareServers();
    await isolateSession(folder);
    const session = { folder, assets, signal: deadlines.session, wantsStacks: change !== undefined };
    const evidence = change?.functions.length === 0 ? workOf([]).evidence() : await conduct(session, command, workOf);
    const outcome = outcomeOf(evidence);
    return await report.finish(evidence, {
      outcome: deadlines.session.reason === INTERRUPTED && outcome !== 'failed' ? 'interrupted' : outcome,
      requiresComplete: flags.get('require-complete'),
      durationMs: performance.now() - startMs,
    });
  } finally {
    // Members that envtest started may still be removing their own folders in it.
    removeTree(folder);
    deadlines.close();
  }
}

function readReplayFlag(flags: SuiteFlags): Case | undefined {
  if (!flags.has('replay')) return undefined;
  const other = (['since', 'faults', 'skip', 'keep-going', 'search-time'] as const).find((name) => flags.has(name));
  if (other !== undefined) throw new UsageError(`--replay and --${other} exclude each other`);
  return readReplay(flags.get('replay') ?? '');
}

/** Returns the filter of `--faults` and `--skip`. Errors: UsageError. */
export function selectionOf(flags: SuiteFlags): (fault: Fault) => boolean {
  const names = flags.has('faults') ? flags.get('faults').map((name) => renamed('test', name) ?? name) : undefined;
  const selectors = parseSelectors(names, [...SUITE_KINDS, ...SUITE_KINDS.map((kind) => GROUP_OF[kind])]);
  const skipped = flags.get('skip').map((text) => glob(`*${text}*`, 's'));
  const isSkipped = (fault: Fault): boolean => {
    const rest = `${describeFault(fault).slice(fault.kind.length)} in ${fault.test}`;
    const names = [fault.kind, ...formerNamesOf('test', fault.kind)];
    // `error` alone is a common word in the names of tests, so it does not select that kind.
    const isNamed = (pattern: RegExp, name: string): boolean => name !== 'error' || !pattern.test(name);
    return skipped.some((pattern) => names.some((name) => isNamed(pattern, name) && pattern.test(name + rest)));
  };
  return (fault) => (selectors.includes(fault.kind) || selectors.includes(GROUP_OF[fault.kind])) && !isSkipped(fault);
}

async function openReport(command: readonly string[], flags: SuiteFlags, host: SuiteHost): Promise<Reporter> {
  const isOnGitHub = process.env['GITHUB_ACTIONS'] === 'true';
  const root = isOnGitHub ? ((await repositoryOf(process.cwd())).root ?? process.cwd()) : undefined;
  return new Reporter({
    folder: shorten(flags.get('report-dir')),
    prefix: flags.has('replay') ? 'test-replay' : 'test',
    replayCommand: (file) => shell`keelson chaos test ${host.serverFlags} --replay ${file} -- ${command}`,
    print: (text) => host.printFinding(text),
    // The runner reads its commands from both outputs, and standard output may be JSON.
    annotate: (finding, text) => root !== undefined && progress(annotation(finding, text, root)),
  });
}

const SHORTEN = 'raise it, or select fewer tests or --faults';
const ADVICE = new Map<unknown, string>([
  [SEARCH_ENDED, `--search-time passed; ${SHORTEN}`],
  [TIMED_OUT, `--timeout passed; ${SHORTEN}. A shorter --search-time leaves time to investigate a failure.`],
]);

async function conduct(session: Session, command: readonly string[], workOf: WorkOf): Promise<Evidence> {
  const problems: Problem[] = [];
  let work = workOf([]);
  try {
    progress(`collecting the envtest suites of: ${shell`${command}`}`);
    const capture = await captureSuites(session, command);
    problems.push(...capture.problems);
    work = workOf(capture.suites);
    if (capture.suites.length > 0) await work.run();
  } catch (error) {
    const advice = ADVICE.get(error);
    if (advice !== undefined) problems.push({ text: advice });
    else if (error !== INTERRUPTED) throw error;
  }
  const evidence = work.evidence();
  return { ...evidence, problems: [...evidence.problems, ...problems] };
}
