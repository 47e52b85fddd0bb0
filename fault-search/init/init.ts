import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { relative, resolve } from 'node:path';
import type { Given } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { onInterrupt } from '../../io/node/signals.ts';
import { CannotTest } from '../finding.ts';
import { COMMAND_SEPARATOR, TEST_FILE } from '../flags.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import { positiveMs } from '../session.ts';
import { isUsable } from './baseline.ts';
import { CHAOS_INIT_FLAGS } from './flags.ts';
import { generateWorkload } from './generate.ts';
import { INIT_LIMITS } from './limits.ts';
import { guessProgram } from './program.ts';
import { companionsOf, readProject, type Sample } from './project.ts';
import { sessionOf, type Test } from './session.ts';
import { type Draft, remarksOf, testFileOf } from './text.ts';
import { type Environment, likelyUses, scenariosOf } from './workload.ts';

/** Runs `keelson chaos init` in a project's directory, and returns the text to print. Errors: UsageError. */
export async function chaosInit(
  directory: string,
  given: { readonly program: readonly string[]; readonly flags: Given },
): Promise<string> {
  const path = resolve(directory, TEST_FILE);
  const flags = parseFlags(CHAOS_INIT_FLAGS, given.flags);
  const timeoutMs = positiveMs(flags.get('timeout'), 'timeout');
  if (!flags.get('force') && existsSync(path)) throw new UsageError(`${TEST_FILE} exists already; --force replaces it`);
  const each = (name: string): readonly string[] => given.flags.get(name)?.split(COMMAND_SEPARATOR) ?? [];
  const pathsOf = (name: string): readonly string[] =>
    each(name).map((one) => relative(directory, resolve(directory, one)) || '.');
  for (const name of ['deploy', 'sample'])
    for (const one of each(name))
      if (!existsSync(resolve(directory, one))) throw new UsageError(`--${name}: ${one} does not exist`);
  const project = await readProject(directory, { deploy: pathsOf('deploy'), sample: pathsOf('sample')[0] });
  const environmentOf = (sample: Sample): Environment => {
    const companions = companionsOf(sample, project).slice(0, INIT_LIMITS.companions);
    return { project, sample, companions, setup: each('setup'), isUnready: false, exec: '' };
  };
  const [best, ...others] = project.samples;
  const program = given.program.length > 0 ? given.program : await guessProgram(directory);
  const test = { directory, program, env: each('env'), podWaitMs: flags.get('pod-wait'), timeoutMs };
  const draft = await draftOf(
    [environmentOf(best), ...others.slice(0, INIT_LIMITS.otherSamples).map(environmentOf)],
    test,
  );
  await writeFile(path, testFileOf(draft)).catch((error: Error) => {
    throw new UsageError(`cannot write ${TEST_FILE}: ${error.message}`);
  });
  return [
    `Wrote ${TEST_FILE} from ${project.deploy.join(', ')} and ${draft.environment.sample.file.path}:`,
    ...draft.scenarios.map(({ title }) => `  ${title}`),
    ...draft.remarks,
    draft.next,
  ].join('\n');
}

/** Tries the program until the time is up or a signal arrives. If it does not start, the schema alone decides. */
async function draftOf(
  environments: readonly [Environment, ...Environment[]],
  test: Test,
): Promise<Draft & { readonly next: string }> {
  const cancel = new AbortController();
  const stopListening = onInterrupt(() => cancel.abort(new CannotTest('init was interrupted')));
  try {
    const generated = await generateWorkload(environments, sessionOf(environments[0], test, cancel.signal));
    return {
      ...test,
      ...generated.baseline,
      scenarios: generated.scenarios,
      remarks: remarksOf(generated),
      next: isUsable(generated.baseline)
        ? 'Next: keelson chaos run'
        : 'Found no sample that works. Add what it needs with --setup, or name another with --sample, and repeat with --force.',
    };
  } catch (error) {
    if (!(error instanceof CannotTest || error instanceof UsageError)) throw error;
    const [environment] = environments;
    const output = error instanceof CannotTest ? error.output.slice(-RUNNER_LIMITS.shownOutputLines) : [];
    const remarks = [
      `The steps are untried, and reach few of the operator's switches: ${error.message}`,
      ...output.map((line) => `  ${line.slice(0, INIT_LIMITS.shownLength)}`),
    ];
    const next = 'Once that is corrected, repeat: keelson chaos init --force -- PROGRAM [ARGUMENT...]';
    const scenarios = scenariosOf(environment, { uses: likelyUses(environment.sample), drifts: [], canDelete: true });
    return { ...test, environment, scenarios, gapMs: 0, remarks, next };
  } finally {
    stopListening();
  }
}
