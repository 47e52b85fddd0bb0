import { stringify } from 'yaml';
import { counted } from '../../base/counted.ts';
import { shell } from '../../base/shell-word.ts';
import { adviceOn } from '../exercise.ts';
import { CHAOS_TEST_FLAGS } from '../flags.ts';
import { namespaceOf, targetsOf } from '../pod/manifests.ts';
import { valueAt } from '../state/entry.ts';
import { flawOf } from './baseline.ts';
import type { GeneratedWorkload } from './generate.ts';
import { INIT_LIMITS } from './limits.ts';
import type { Project } from './project.ts';
import { describeVariation, type Variation } from './variations.ts';
import { type Environment, nodesFor, type Scenario, setupOf } from './workload.ts';

/** The contents of a test file. */
export interface Draft {
  readonly program: readonly string[];
  readonly env: readonly string[];
  readonly environment: Environment;
  readonly scenarios: readonly Scenario[];
  /** The program's longest pause. */
  readonly gapMs: number;
  /** What was tried, and what was not. */
  readonly remarks: readonly string[];
}

/** Returns the text of a test file. */
export function testFileOf(draft: Draft): string {
  const parts = [programLines(draft.environment.project, draft.program), workloadLines(draft), closingLines(draft)];
  return `${parts.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

/** Returns the lines that say what the probe runs have covered. */
export function remarksOf(generated: GeneratedWorkload): readonly string[] {
  const { baseline, rejected, tried, dropped, unreached, surplus, repairs, unverified } = generated;
  const flaw = flawOf(baseline);
  const countOf = (all: readonly Variation[]): number => all.reduce((sum, one) => sum + 1 + countOf(one.inner()), 0);
  const { shownFields, shownLength } = INIT_LIMITS;
  const listed = (lines: readonly string[]): readonly string[] =>
    [...lines.slice(0, shownFields), ...(lines.length > shownFields ? ['and others'] : [])].map((line) => `  ${line}`);
  const section = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [title, ...listed(lines)];
  const drifts = (result: false | undefined): readonly string[] =>
    [...repairs].flatMap(([{ title }, one]) => (one === result ? title : []));
  const reasons = dropped
    .toSorted((a, b) => Number(b.problem.type === 'exited') - Number(a.problem.type === 'exited'))
    .map(({ variation, problem }) =>
      `${describeVariation(variation)} (${problem.type}): ${problem.text}`.slice(0, shownLength),
    );
  return [
    `Tried ${counted(tried, 'variation')} with the program.`,
    ...(flaw === undefined ? [] : [`Even with the unchanged sample, ${flaw}`, ...listed(adviceOn(flaw))]),
    ...section('Other samples:', rejected),
    ...section(`Dropped ${dropped.length}, with the fields within them:`, reasons),
    ...section('Left out, because the program does not undo them:', drifts(false)),
    ...section('Did not reach these steps on children (--timeout):', drifts(undefined)),
    ...section('Left out to keep the test short, although they have an effect:', surplus.map(describeVariation)),
    ...section(`Did not reach ${countOf(unreached)} (--timeout):`, [...new Set(unreached.map(describeVariation))]),
    ...(unverified === undefined
      ? []
      : [`The steps have not yet passed in this order: ${unverified.slice(0, shownLength)}`]),
  ];
}

/** Returns a value as one line of YAML, which is quoted only if necessary. */
function inline(value: string | readonly string[]): string {
  if (typeof value !== 'string')
    return `[${value.map((word) => (/[,[\]{}]/.test(word) ? JSON.stringify(word) : inline(word))).join(', ')}]`;
  return stringify(value, { version: '1.1', lineWidth: 0, blockQuote: false }).trimEnd();
}

const item = (text: string): string => `- ${inline(text)}`;

function programLines({ deploy, objects }: Project, program: readonly string[]): readonly string[] {
  const [target] = targetsOf(objects);
  const replicas = Number(valueAt(target?.deployment, 'spec', 'replicas')) > 1 ? 2 : 1;
  return [
    '# The test of `keelson chaos run`. Every key but `program` is one of its flags. Paths are relative to this file.',
    '',
    "# The local program replaces the Deployment's container, and gets its arguments, variables, files and RBAC.",
    `program: ${inline(program)}`,
    `deploy: ${inline(deploy)}`,
    target
      ? `deployment: ${inline(target.id)}`
      : '# These manifests have no Deployment, so the program is an administrator.',
    `replicas: ${replicas} # 2 tests leader election`,
  ];
}

function workloadLines({ environment, env, scenarios, remarks }: Draft): readonly string[] {
  const { project, sample } = environment;
  const namespace = namespaceOf(targetsOf(project.objects)[0]?.deployment);
  const items = (texts: readonly string[]): readonly string[] => texts.map((text) => `  ${item(text)}`);
  return [
    `nodes: ${nodesFor(sample)}`,
    'env:',
    ...items([`SAMPLE=${sample.file.path}`, ...env]),
    '',
    `# Commands that create what the operator or the sample needs, such as: ${shell`kubectl create secret generic -n ${namespace}`} ...`,
    'setup:',
    ...items(setupOf(environment)),
    '',
    ...remarks.map(comment),
    '# After each step, the state is compared with that of baseline runs.',
    'workload:',
    ...scenarios.flatMap(({ title, commands }) => [`  ${comment(`${title}.`)}`, ...items(commands)]),
  ];
}

const comment = (text: string): string => `# ${text.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')}`;

function closingLines({ environment: { isUnready, exec }, scenarios, gapMs }: Draft): readonly string[] {
  const recoverySeconds = Math.ceil(gapMs / 1000) + 3;
  const steps = scenarios.flatMap(({ commands }) => commands).length;
  return [
    '# No server runs in a Pod. Pods with these images never become ready, so the operator does not connect to them.',
    `unready: ${inline(isUnready ? ['*'] : [])}`,
    '',
    '# The script that responds to pods/exec. "$@" is the command.',
    exec === '' ? 'exec:' : `exec: ${inline(exec)}`,
    '',
    '# Fields that may differ after a fault, such as Database:status.attempts.',
    'ignore:',
    '',
    ...(recoverySeconds > USUAL_RECOVERY_SECONDS
      ? [
          '# The operator pauses for almost this long.',
          `recovery-time: ${recoverySeconds}s`,
          `step-timeout: ${3 * recoverySeconds}s`,
          '',
        ]
      : []),
    '# Report every distinct failure that is found in this time.',
    'keep-going: true',
    // The baseline runs take a fifth of it at most.
    `timeout: ${Math.max(20, Math.ceil((5 * steps * Math.max(recoverySeconds, USUAL_RECOVERY_SECONDS)) / 60))}m`,
    '',
    '# Known findings that do not fail the test, as the report prints them.',
    'accept:',
  ];
}

const USUAL_RECOVERY_SECONDS = Number.parseInt(CHAOS_TEST_FLAGS['recovery-time'].default, 10);
