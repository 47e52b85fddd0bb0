import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writePrivate } from '../../pki/store.ts';
import { describeFault, type Fault } from '../fault.ts';
import { replayText } from '../replay-file.ts';
import type { Failure, Verdict } from '../verdict.ts';
import { describeCause } from './causes.ts';
import { reportHtml } from './html.ts';
import { reportJunit } from './junit.ts';
import { reportText } from './text.ts';

/** What the command prints and returns. */
export interface SearchReport {
  readonly outcome: Verdict['outcome'];
  readonly requiresComplete: boolean;
  readonly text: string;
  /** For `-o json`. */
  readonly data: unknown;
}

/** Writes the HTML page, the JUnit file and, for `run`, a replay file per failure. Errors: system errors. */
export async function writeReports(verdict: Verdict, directory: string): Promise<SearchReport> {
  const { command, outcome, summary, failures, unconfirmed, accepted, baseline, test, notCompared, output } = verdict;
  const [html, junit] = [join(directory, 'report.html'), join(directory, 'junit.xml')];
  const all = [...failures, ...unconfirmed];
  const paths = (name: string, list: readonly unknown[]): readonly string[] =>
    list.map((_, i) => join(directory, i === 0 ? `${name}.json` : `${name}-${i + 1}.json`));
  const replays = command === 'run' ? [...paths('replay', failures), ...paths('unconfirmed', unconfirmed)] : [];
  // The reports quote the test's variables, and the objects of a fork.
  const isPrivate = ['env', 'fork', 'fork-flag'].some((name) => test.flags.has(name));
  const write = isPrivate ? writePrivate : writeFile;
  await Promise.all([
    write(html, reportHtml(verdict, replays)),
    write(junit, reportJunit(verdict, replays)),
    ...all.flatMap((failure, i) =>
      replays[i] === undefined ? [] : write(replays[i], replayText(test, failure, replays[i])),
    ),
  ]);
  const data = {
    outcome,
    summary,
    ...(output.length > 0 && { output }),
    durationMs: Math.round(verdict.durationMs),
    failures: failures.map((failure, i) => failureData(failure, replays[i])),
    unconfirmed: unconfirmed.map((failure, i) => failureData(failure, replays[failures.length + i])),
    warnings: verdict.warnings.map(({ finding, faults }) => ({ ...finding, faults: faults.map(faultData) })),
    repaired: verdict.repaired.map((repair) => ({
      ...repair,
      afterMs: Math.round(repair.afterMs),
      faults: repair.faults.map(faultData),
    })),
    accepted,
    baseline,
    coverage: verdict.coverage.map(({ untried, ...rest }) => ({
      ...rest,
      untried: untried.map(({ fault, reason }) => ({ fault: describeFault(fault), reason })),
    })),
    runs: verdict.runs.map(({ isSystematic, ...run }) => ({
      ...run,
      systematic: isSystematic,
      faults: run.faults.map(describeFault),
      durationMs: Math.round(run.durationMs),
    })),
    notCompared,
    files: { html, junit },
  };
  return { outcome, requiresComplete: verdict.requiresComplete, text: reportText(verdict, { replays, html }), data };
}

const faultData = (fault: Fault) => ({ ...fault, text: describeFault(fault) });

const failureData = (failure: Failure, replayFile: string | undefined) => ({
  run: failure.run,
  step: failure.step,
  reproduced: failure.isReproduced,
  cause: describeCause(failure),
  faults: failure.faults.map(faultData),
  findings: failure.findings,
  replayFile,
});
