import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describeDisturbance } from '../disturbance.ts';
import { replayText } from '../replay-file.ts';
import type { Verdict } from '../verdict.ts';
import { reportHtml } from './html.ts';
import { reportJunit } from './junit.ts';
import { reportText } from './text.ts';

/** What the command prints and returns. */
export interface Report {
  readonly outcome: Verdict['outcome'];
  readonly text: string;
  /** For `-o json`. */
  readonly data: unknown;
}

/** Writes the HTML page, the JUnit file and, for `run`, a replay file per failure. Errors: system errors. */
export async function writeReports(verdict: Verdict, directory: string): Promise<Report> {
  const { command, outcome, summary, failures, test, notCompared, output } = verdict;
  const [html, junit] = [join(directory, 'report.html'), join(directory, 'junit.xml')];
  const replays =
    command === 'run' ? failures.map((_, i) => join(directory, i === 0 ? 'replay.json' : `replay-${i + 1}.json`)) : [];
  await Promise.all([
    writeFile(html, reportHtml(verdict, replays)),
    writeFile(junit, reportJunit(verdict, replays)),
    ...failures.flatMap((failure, i) =>
      replays[i] === undefined ? [] : writeFile(replays[i], replayText(test, failure)),
    ),
  ]);
  const data = {
    outcome,
    summary,
    ...(output.length > 0 && { output }),
    durationMs: Math.round(verdict.durationMs),
    failures: failures.map(({ run, step, isReproduced, faults, findings }, i) => ({
      run,
      step,
      reproduced: isReproduced,
      faults: faults.map((fault) => ({ ...fault, text: describeDisturbance(fault) })),
      findings,
      replayFile: replays[i],
    })),
    runs: verdict.runs.map((run) => ({
      ...run,
      faults: run.faults.map(describeDisturbance),
      durationMs: Math.round(run.durationMs),
    })),
    notCompared,
    files: { html, junit },
  };
  return { outcome, text: reportText(verdict, { replays, html }), data };
}
