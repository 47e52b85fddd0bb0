import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Outcome } from './outcome.ts';

/** The folder of the cases among the sources, also when this file is compiled. */
const SOURCES = join(import.meta.dirname.replace(/([\\/])dist([\\/]test[\\/]apiserver[\\/]cases)$/, '$2'));

/** The releases with recordings. The first has its files beside the cases; a later one has a folder with its changes. */
export const RECORDED_RELEASES = ['1.36', '1.37'] as const;
export type RecordedRelease = (typeof RECORDED_RELEASES)[number];

type Outcomes = ReadonlyMap<string, Outcome>;

const fileOf = (name: string, release: RecordedRelease): string =>
  join(SOURCES, release === RECORDED_RELEASES[0] ? '' : release, `${name}.json`);

/** Returns the responses to the cases of a table that are new or changed in a release. */
export function changedOutcomes(name: string, release: RecordedRelease): Outcomes {
  const path = fileOf(name, release);
  return new Map(existsSync(path) ? Object.entries(JSON.parse(readFileSync(path, 'utf8'))) : []);
}

const merged = (name: string, releases: readonly RecordedRelease[]): Outcomes =>
  new Map(releases.flatMap((release) => [...changedOutcomes(name, release)]));

/** Returns the responses of a release's kube-apiserver to all cases of a table. */
export const recordedOutcomes = (name: string, release: RecordedRelease): Outcomes =>
  merged(name, RECORDED_RELEASES.slice(0, RECORDED_RELEASES.indexOf(release) + 1));

/** Writes the outcomes that differ from those of the previous release, one on each line. */
export function record(name: string, release: RecordedRelease, outcomes: Outcomes): void {
  const earlier = merged(name, RECORDED_RELEASES.slice(0, RECORDED_RELEASES.indexOf(release)));
  const lines = [...outcomes]
    .filter(([title, outcome]) => !isSame(outcome, earlier.get(title)))
    .map(([title, outcome]) => `  ${JSON.stringify(title)}: ${JSON.stringify(outcome)}`);
  const path = fileOf(name, release);
  if (lines.length === 0) rmSync(path, { force: true });
  else {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `{\n${lines.join(',\n')}\n}\n`);
  }
}

/** Returns the cases with another outcome, each with both. */
export function compareOutcomes(expected: Outcomes, found: Outcomes): readonly string[] {
  return [...expected]
    .filter(([title, outcome]) => !isSame(found.get(title), outcome))
    .map(
      ([title, outcome]) => `${title}\n  real: ${JSON.stringify(outcome)}\n  ours: ${JSON.stringify(found.get(title))}`,
    );
}

const isSame = (a: Outcome | undefined, b: Outcome | undefined): boolean =>
  isDeepStrictEqual(JSON.parse(JSON.stringify(a ?? null)), JSON.parse(JSON.stringify(b ?? null)));
