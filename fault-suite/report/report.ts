import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { counted } from '../../base/counted.ts';
import type { Finding } from '../finding.ts';
import { SUITE_LIMITS } from '../limits.ts';
import { replayText } from '../replay-file.ts';
import type { Evidence, Outcome } from '../verdict.ts';
import { junitOf, type Verdict } from './junit.ts';
import { describeFinding, describeOmissions, quote, type SavedFinding, summarize } from './text.ts';

export interface ReportOptions {
  readonly folder: string;
  /** The start of the names of logs and replay files. */
  readonly prefix: string;
  readonly replayCommand: (file: string) => string;
  /** Prints a finding at once. */
  readonly print: (text: string) => void;
  /** Called once for each finding. */
  readonly annotate: (finding: SavedFinding) => void;
}

export interface SuiteReport {
  readonly outcome: Outcome;
  readonly text: string;
  /** For `-o json`. */
  readonly data: object;
}

const OLDER_BUG =
  'Note:    The bug may be older than the change. To check that, replay it without the change; --skip leaves it out.';

/** Writes the files of one command, and composes what it prints. */
export class Report {
  readonly #options: ReportOptions;
  readonly #saved = new Map<Finding, SavedFinding>();

  constructor(options: ReportOptions) {
    this.#options = options;
  }

  /** Saves and prints a confirmed finding, so that it is not lost if the job is canceled later. */
  announce(finding: Finding): void {
    this.#options.print(describeFinding(this.#save(finding)).join('\n'));
  }

  /** Saves the other findings and the JUnit file, and returns what is left to print. */
  finish(evidence: Evidence, verdict: Omit<Verdict, 'summary' | 'details'>): SuiteReport {
    const { outcome, durationMs } = verdict;
    const rest = evidence.findings.filter((finding) => !this.#saved.has(finding));
    const unprinted = rest.map((finding) => this.#save(finding));
    const findings = [...this.#saved.values()];
    const problems = evidence.problems.map(({ text, log = [] }) => ({
      text,
      output: log.slice(-SUITE_LIMITS.quotedLines),
    }));
    const summary = summarize(evidence, durationMs);
    const hidden = unprinted.length - SUITE_LIMITS.shownFindings;
    const details = [
      ...evidence.notes.map((note) => `Note:    ${note}`),
      ...problems.flatMap(({ text, output }) => [`Problem: ${text}`, ...output.map(quote)]),
      ...(evidence.leftOut === undefined ? [] : describeOmissions(evidence.leftOut)),
      ...(evidence.leftOut !== undefined && outcome === 'failed' ? [OLDER_BUG] : []),
    ];
    const junit = this.#write('junit.xml', junitOf(findings, evidence.survivors, { ...verdict, summary, details }));
    const lines = [
      ...unprinted.slice(0, SUITE_LIMITS.shownFindings).flatMap(describeFinding),
      ...(hidden > 0 ? [`Note:    -o json lists ${counted(hidden, 'more test')}`] : []),
      ...details,
      `${outcome.toUpperCase()}: ${summary}`,
    ];
    const data = { outcome, summary, durationMs, ...evidence, findings, problems, files: { junit } };
    return { outcome, text: lines.join('\n'), data };
  }

  #save(finding: Finding): SavedFinding {
    const { prefix, replayCommand, annotate } = this.#options;
    const { suite, test, cause, faults, message } = finding;
    const name = `${prefix}-${this.#saved.size + 1}`;
    const log = this.#write(`${name}.log`, `${finding.log.join('\n')}\n`);
    const replay = faults.length === 0 ? undefined : replayCommand(this.#write(`${name}.json`, replayText(finding)));
    const saved = { suite, test: test.name, cause, faults, message, log, replay };
    this.#saved.set(finding, saved);
    annotate(saved);
    return saved;
  }

  #write(name: string, text: string): string {
    const path = join(this.#options.folder, name);
    mkdirSync(this.#options.folder, { recursive: true });
    writeFileSync(path, text);
    return path;
  }
}
