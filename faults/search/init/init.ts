import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { relative, resolve } from 'node:path';
import { stringify } from 'yaml';
import type { Given } from '../../../config/flag.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { parseFlags } from '../../../config/values.ts';
import { CHAOS_INIT_FLAGS, COMMAND_SEPARATOR, TEST_FILE } from '../flags.ts';
import { namespaceOf, targetsOf } from '../pod/manifests.ts';
import { valueAt } from '../state/entry.ts';
import { guessProgram, type Project, readProject } from './project.ts';
import { type Workload, workloadOf } from './workload.ts';

const MAX_OTHER_SAMPLES = 5;

/** Runs `keelson chaos init` in a project's directory, and returns the text to print. Errors: UsageError. */
export async function chaosInit(
  directory: string,
  given: { readonly program: readonly string[]; readonly flags: Given },
): Promise<string> {
  const path = resolve(directory, TEST_FILE);
  if (!parseFlags(CHAOS_INIT_FLAGS, given.flags).get('force') && existsSync(path))
    throw new UsageError(`${TEST_FILE} exists already; --force replaces it`);
  const pathsOf = (name: string): readonly string[] =>
    (given.flags.get(name)?.split(COMMAND_SEPARATOR) ?? []).map(
      (one) => relative(directory, resolve(directory, one)) || '.',
    );
  const project = await readProject(directory, { deploy: pathsOf('deploy'), sample: pathsOf('sample')[0] });
  const [executable = guessProgram(directory), ...args] = given.program;
  const workload = workloadOf(project);
  const lines = [
    ...programLines(project, [executable, ...args]),
    '',
    ...workloadLines(project, workload),
    '',
    ...CLOSING,
  ];
  await writeFile(path, `${lines.join('\n')}\n`).catch((error: Error) => {
    throw new UsageError(`cannot write ${TEST_FILE}: ${error.message}`);
  });
  const isBuilt = !executable.includes('/') || existsSync(resolve(directory, executable));
  return [
    `Wrote ${TEST_FILE} from ${project.deploy.join(', ')} and ${project.samples[0].file.path}:`,
    ...workload.scenarios.filter(({ isActive }) => isActive).map(({ title }) => `  ${title}`),
    isBuilt
      ? 'Next: keelson chaos run'
      : `Next: build ${executable} or correct "program" in the file, then: keelson chaos run`,
  ].join('\n');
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

function workloadLines({ samples, objects }: Project, { setup, scenarios, nodes }: Workload): readonly string[] {
  const [{ file, definition }] = samples;
  const others = new Set(
    samples.filter((one) => one.definition === definition && one.file !== file).map((one) => one.file.path),
  );
  const namespace = namespaceOf(targetsOf(objects)[0]?.deployment);
  return [
    `nodes: ${nodes}`,
    'env:',
    `  ${item(`SAMPLE=${file.path}`)}`,
    ...[...others].slice(0, MAX_OTHER_SAMPLES).map((path) => `  # ${item(`SAMPLE=${path}`)}`),
    '',
    '# Commands that create what the operator or the sample needs.',
    'setup:',
    ...setup.map((command) => `  ${item(command)}`),
    `  # - kubectl create secret generic NAME -n ${namespace} --from-literal KEY=VALUE`,
    '',
    '# After each step, the state is compared with that of undisturbed runs.',
    'workload:',
    ...scenarios.flatMap(({ title, commands, isActive }) => [
      `  # ${title}.`,
      ...commands.map((command) => `  ${isActive ? '' : '# '}${item(command)}`),
    ]),
  ];
}

const CLOSING = [
  '# No server runs in a Pod. If the operator fails because it connects to ready Pods, name their images.',
  '# unready: ["*"]',
  '',
  '# The script that responds to pods/exec. "$@" is the command.',
  '# exec: echo ok',
  '',
  '# Fields that may differ after a fault, such as Database:status.attempts.',
  'ignore:',
  '',
  '# Report every distinct failure that is found in this time.',
  'keep-going: true',
  'timeout: 20m',
  '',
  '# Known findings that do not fail the test, as the report prints them.',
  'accept:',
];
