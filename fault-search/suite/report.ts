import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { counted } from '../../base/counted.ts';
import { publish, type Report } from '../report/publish.ts';
import type { GroupCoverage, Incident, Result, TestCase } from '../report/result.ts';
import { incidentText, quoted } from '../report/text.ts';
import { FAULT_GROUPS, GROUP_OF } from '../vocabulary.ts';
import { describeFault, type Fault } from './fault.ts';
import type { Finding } from './finding.ts';
import { SUITE_LIMITS } from './limits.ts';
import { replayText } from './replay-file.ts';
import { describeOmissions, FINDINGS, HINTS, summarize } from './text.ts';
import type { Evidence } from './verdict.ts';

export interface ReportOptions {
  readonly folder: string;
  /** The start of the names of logs and replay files. */
  readonly prefix: string;
  readonly replayCommand: (file: string) => string;
  /** Prints a finding at once. */
  readonly print: (text: string) => void;
  /** Called once for each finding. */
  readonly annotate: (finding: Finding, text: string) => void;
}

const OLDER_BUG =
  'Note:    The bug may be older than the change. To check that, replay it without the change; --skip leaves it out.';

const UNTRIED = { pending: 'not reached', absent: 'did not occur', abandoned: 'given up' } as const;

/** Saves the findings of `keelson chaos test`, and turns its evidence into a result. */
export class Reporter {
  readonly #options: ReportOptions;
  readonly #saved = new Map<Finding, Incident>();

  constructor(options: ReportOptions) {
    this.#options = options;
  }

  /** Saves and prints a confirmed finding, so that it is not lost if the job is canceled later. */
  announce(finding: Finding): void {
    this.#options.print(`${incidentText(this.#save(finding))}\n`);
  }

  /** Saves the other findings and the JUnit file, and returns what is left to print. Errors: system errors. */
  finish(evidence: Evidence, ending: Pick<Result, 'outcome' | 'requiresComplete' | 'durationMs'>): Promise<Report> {
    const { notes, faults, tests, survivors, leftOut } = evidence;
    const printed = new Set(this.#saved.values());
    for (const finding of evidence.findings) if (!this.#saved.has(finding)) this.#save(finding);
    const saved = [...this.#saved];
    const problems = evidence.problems.map(({ text, log = [] }) => ({
      text,
      output: log.slice(-SUITE_LIMITS.quotedLines),
    }));
    const result: Result = {
      ...ending,
      command: 'test',
      summary: summarize(evidence, ending.durationMs),
      output: [],
      failures: saved.flatMap(([{ cause }, incident]) => (cause === 'fault' ? incident : [])),
      unconfirmed: saved.flatMap(([{ cause }, incident]) => (cause === 'fault' ? [] : incident)),
      remarks: [
        ...notes.map((note) => `Note:    ${note}`),
        ...problems.flatMap(({ text, output }) => [`Problem: ${text}`, ...quoted(output)]),
        ...(leftOut === undefined ? [] : describeOmissions(leftOut)),
        ...(leftOut !== undefined && ending.outcome === 'failed' ? [OLDER_BUG] : []),
      ],
      coverage: coverageOf(evidence),
      cases: [...saved.map(failedCase), ...survivors.map(passedCase)],
      files: { junit: join(this.#options.folder, 'junit.xml') },
      details: { problems, notes, faults, tests, survivors, leftOut },
    };
    return publish(result, { printed });
  }

  #save(finding: Finding): Incident {
    const { prefix, replayCommand, annotate } = this.#options;
    const { suite, test, cause, faults, message } = finding;
    const name = `${prefix}-${this.#saved.size + 1}`;
    const replayFile = faults.length === 0 ? undefined : this.#write(`${name}.json`, replayText(finding));
    const summary = `${test.name}${suite === '.' ? '' : ` (${suite})`}`;
    const textOf = (fault: Fault): string =>
      describeFault(fault) + (fault.test === test.name ? '' : ` in ${fault.test}`);
    const incident: Incident = {
      heading: `Test:    ${summary}`,
      summary,
      cause: faults.map(describeFault).join(', and ') || 'no fault',
      faults: faults.map((fault) => ({ ...fault, text: textOf(fault) })),
      findings: [{ ...FINDINGS[cause], output: message }],
      hint: cause === 'fault' && faults[0] ? HINTS[faults[0].kind] : undefined,
      log: this.#write(`${name}.log`, `${finding.log.join('\n')}\n`),
      replayFile,
      replay: replayFile && replayCommand(replayFile),
      details: { suite, test: test.name },
    };
    this.#saved.set(finding, incident);
    annotate(finding, incidentText(incident));
    return incident;
  }

  #write(name: string, text: string): string {
    const path = join(this.#options.folder, name);
    mkdirSync(this.#options.folder, { recursive: true });
    writeFileSync(path, text);
    return path;
  }
}

function coverageOf({ states }: Evidence): GroupCoverage[] {
  return FAULT_GROUPS.flatMap((group) => {
    const all = states.filter(([{ kind }]) => GROUP_OF[kind] === group);
    const untried = all.flatMap(([fault, state]) =>
      state === 'tried' ? [] : { fault: `${describeFault(fault)} in ${fault.test}`, reason: UNTRIED[state] },
    );
    return all.length === 0 ? [] : { group, tried: all.length - untried.length, untried };
  });
}

const failedCase = ([{ suite, test, cause }, incident]: readonly [Finding, Incident]): TestCase => ({
  classname: suite,
  name: test.name,
  result: {
    type: cause === 'fault' ? 'failure' : 'skipped',
    message: `${FINDINGS[cause].kind}: ${FINDINGS[cause].text}`,
  },
  text: incidentText(incident),
});

const passedCase = ({ suite, test, faults }: Evidence['survivors'][number]): TestCase => ({
  classname: suite,
  name: test,
  text: `passed with ${counted(faults, 'fault')}`,
});
