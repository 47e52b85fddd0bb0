import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { EXIT } from '../../config/usage-error.ts';
import { reportJunit } from './junit.ts';
import type { Incident, Outcome, Result } from './result.ts';
import { reportText } from './text.ts';

/** What a command prints, and its exit code. */
export interface Report {
  readonly outcome: Outcome;
  readonly exitCode: number;
  readonly text: string;
  /** For `-o json`. */
  readonly data: unknown;
}

interface PublishOptions {
  readonly write?: (path: string, text: string) => Promise<void>;
  /** The incidents that the command has printed already. */
  readonly printed?: ReadonlySet<Incident>;
}

/** 130 is what a shell reports for a command that SIGINT ended. */
const EXIT_CODES: Readonly<Record<Outcome, number>> = {
  passed: EXIT.ok,
  incomplete: EXIT.ok,
  failed: EXIT.failure,
  error: EXIT.usage,
  interrupted: 130,
};

/** Writes the JUnit file of a result, and returns its other forms. Errors: system errors. */
export async function publish(result: Result, { write = writeFile, printed }: PublishOptions): Promise<Report> {
  const { outcome, requiresComplete, summary, coverage, files } = result;
  await mkdir(dirname(files.junit), { recursive: true });
  await write(files.junit, reportJunit(result));
  const data = {
    outcome,
    summary,
    durationMs: Math.round(result.durationMs),
    failures: result.failures.map(incidentData),
    unconfirmed: result.unconfirmed.map(incidentData),
    coverage,
    ...result.details,
    files,
  };
  const exitCode = EXIT_CODES[outcome === 'incomplete' && requiresComplete ? 'error' : outcome];
  return { outcome, exitCode, text: reportText(result, printed), data };
}

const incidentData = ({ heading: _, details, ...common }: Incident): object => ({ ...common, ...details });
