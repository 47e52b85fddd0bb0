import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shell } from '../../base/shell-word.ts';
import { writePrivate } from '../../pki/store.ts';
import { describeFault, type Fault, labelOf } from '../fault.ts';
import { nameOf } from '../finding.ts';
import { replayText } from '../replay-file.ts';
import type { Failure, RunRecord, Verdict } from '../verdict.ts';
import { describeCause } from './causes.ts';
import { hintFor } from './hints.ts';
import { reportHtml } from './html.ts';
import { publish, type Report } from './publish.ts';
import { excerpt, NOT_REPRODUCED, remarksOf } from './remarks.ts';
import type { Incident, Result, TestCase } from './result.ts';
import { incidentText } from './text.ts';

/** Writes the HTML page, the JUnit file and, for `run`, a replay file per failure. Errors: system errors. */
export async function writeReports(verdict: Verdict, directory: string): Promise<Report> {
  const { command, failures, unconfirmed, test } = verdict;
  const files = { html: join(directory, 'report.html'), junit: join(directory, 'junit.xml') };
  const all = [...failures, ...unconfirmed];
  const paths = (name: string, list: readonly unknown[]): readonly string[] =>
    list.map((_, i) => join(directory, i === 0 ? `${name}.json` : `${name}-${i + 1}.json`));
  const replays = command === 'run' ? [...paths('replay', failures), ...paths('unconfirmed', unconfirmed)] : [];
  // The reports quote the test's variables, and the objects of a fork.
  const isPrivate = ['env', 'fork', 'fork-flag'].some((name) => test.flags.has(name));
  const write = isPrivate ? writePrivate : writeFile;
  const result = resultOf(verdict, replays, files);
  await Promise.all([
    write(files.html, reportHtml(verdict, result)),
    ...all.flatMap((failure, i) =>
      replays[i] === undefined ? [] : write(replays[i], replayText(test, failure, replays[i])),
    ),
  ]);
  return publish(result, { write });
}

/** Returns the result of a verdict. `replays` has the files of its failures, and then of its unconfirmed findings. */
export function resultOf(verdict: Verdict, replays: readonly string[], files: Result['files']): Result {
  const { failures, unconfirmed, runs } = verdict;
  const textOf = (run: number): string =>
    failures.flatMap((one, i) => (one.run === run ? incidentText(incidentOf(one, replays[i])) : [])).join('\n');
  const faultFree = failures.find(({ run }) => run === 0);
  const undisturbed: TestCase = {
    name: 'undisturbed',
    result: faultFree && { type: 'failure', message: faultFree.findings[0]?.text ?? '' },
    text: textOf(0),
  };
  return {
    ...verdict,
    output: excerpt(verdict.output),
    failures: failures.map((one, i) => incidentOf(one, replays[i])),
    unconfirmed: unconfirmed.map((one, i) => ({
      ...incidentOf(one, replays[failures.length + i]),
      heading: `Unconfirmed: run ${one.run}. ${NOT_REPRODUCED}`,
      accept: undefined,
    })),
    remarks: remarksOf(verdict),
    coverage: verdict.coverage.map(({ untried, ...rest }) => ({
      ...rest,
      untried: untried.map(({ fault, reason }) => ({ fault: labelOf(fault), reason })),
    })),
    cases: [undisturbed, ...runs.map((run) => caseOf(run, textOf(run.number)))],
    files,
    details: detailsOf(verdict),
  };
}

function incidentOf(failure: Failure, replayFile: string | undefined): Incident {
  const { run, step, isReproduced, faults, findings } = failure;
  const accept = [...new Set(findings.map(nameOf))].flatMap((name) => ['--accept', name]);
  return {
    summary: `run ${run}: ${findings[0]?.text}${findings.length > 1 ? ` (and ${findings.length - 1} more)` : ''}`,
    cause: describeCause(failure),
    faults: faults.map(faultData),
    findings: findings.map(({ kind, text, output = [] }) => ({ kind, text, output: excerpt(output) })),
    hint: hintFor(failure),
    replayFile,
    replay: replayFile && shell`keelson chaos replay ${replayFile}`,
    accept: replayFile && shell`${accept}`,
    details: { run, step, reproduced: isReproduced, findings },
  };
}

function caseOf({ number, faults, durationMs, result, text }: RunRecord, details: string): TestCase {
  const run = { name: `run ${number}: ${faults.map(describeFault).join('; ') || 'no fault occurred'}`, durationMs };
  if (result === 'passed') return run;
  if (result === 'repaired') return { ...run, text: `repaired ${text}` };
  if (result === 'failed') return { ...run, result: { type: 'failure', message: text }, text: details };
  return { ...run, result: { type: 'skipped', message: `${result}: ${text}` }, text: details };
}

const detailsOf = ({ output, warnings, repaired, accepted, baseline, runs, notCompared }: Verdict): object => ({
  ...(output.length > 0 && { output }),
  warnings: warnings.map(({ finding, faults }) => ({ ...finding, faults: faults.map(faultData) })),
  repaired: repaired.map((repair) => ({
    ...repair,
    afterMs: Math.round(repair.afterMs),
    faults: repair.faults.map(faultData),
  })),
  accepted,
  baseline,
  runs: runs.map(({ isSystematic, ...run }) => ({
    ...run,
    systematic: isSystematic,
    faults: run.faults.map(labelOf),
    durationMs: Math.round(run.durationMs),
  })),
  notCompared,
});

const faultData = (fault: Fault) => ({ ...fault, text: labelOf(fault) });
