import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { CHAOS_SEARCH_FLAGS, CHAOS_SESSION_FLAGS, CHAOS_TEST_FLAGS, TEST_FILE } from '../../fault-search/flags.ts';
import { CHAOS_INIT_FLAGS } from '../../fault-search/init/flags.ts';
import type { Report } from '../../fault-search/report/publish.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { addOutput } from './output.ts';

type Exit = (code: number) => void;

/** `keelson chaos init`: writes the test file of an operator's project. */
export function chaosInitCommand(exit: Exit): Command {
  const command = leafCommand('chaos init')
    .summary('write a test for the operator in this directory')
    .usage('[options] [-- PROGRAM [ARGUMENT...]]')
    .argument('[PROGRAM...]')
    .description(
      `Finds the operator's manifests and samples, runs the program with the variations that the project's examples and schema suggest, and writes those that make it do something new to ${TEST_FILE} for keelson chaos run. The default program is bin/manager, or kopf with the project's handlers.`,
    );
  const flags = addSettings(command, CHAOS_INIT_FLAGS);
  return command.action(async (program: readonly string[]) => {
    const { chaosInit } = await import('../../fault-search/init/init.ts');
    process.stdout.write(`${await chaosInit(process.cwd(), { program, flags })}\n`);
    exit(EXIT.ok);
  });
}

/** `keelson chaos run`: tests a program under faults. */
export function chaosRunCommand(exit: Exit): Command {
  const command = leafCommand('chaos run')
    .summary('test an operator or an etcd client under faults')
    .usage('[options] [-- PROGRAM [ARGUMENT...]]')
    .argument('[PROGRAM...]')
    .description(
      'Runs the program and the workload on a new cluster, first without faults and then many times with them, and compares the states that they reach. The program gets KUBECONFIG and ETCD_ENDPOINTS; {kubeconfig}, {etcd}, {replica} and {port} in its arguments are replaced. The exit code is 0 if nothing was found, 1 for a failure, and 2 if the test could not run.',
    );
  command
    .optionsGroup('The test:')
    .option('-f, --file <FILE>', `test file with the program and flags (default: ${TEST_FILE})`);
  const test = addSettings(command, CHAOS_TEST_FLAGS);
  command.optionsGroup('The test:').option('--no-program', "test the cluster's own controllers instead of a program");
  const flags = addSettings(command, { ...CHAOS_SEARCH_FLAGS, ...CHAOS_SESSION_FLAGS });
  const finish = addReport(command, exit);
  command.addHelpText(
    'after',
    `
Examples:
  keelson chaos init && keelson chaos run
  keelson chaos run --manifests config/crd \\
    --workload 'kubectl apply -k config/samples' \\
    --workload 'kubectl delete -k config/samples' \\
    -- bin/manager --health-probe-bind-address=:{port}`,
  );
  return command.action(
    async (words: readonly string[], options: { readonly program: boolean; readonly file?: string }) => {
      const { file = existsSync(TEST_FILE) ? TEST_FILE : undefined } = options;
      const { readTestFile } = await import('../../fault-search/test-file.ts');
      const read =
        file === undefined
          ? { test: { directory: process.cwd(), program: [], flags: test }, flags }
          : readTestFile(file, new Map([...test, ...flags]));
      const program = options.program && words.length === 0 ? read.test.program : words;
      if (options.program && program.length === 0)
        throw new UsageError(
          file === undefined
            ? `name the program after --, as in: keelson chaos run --workload CMD -- ./my-operator; or run in a directory with the ${TEST_FILE} of keelson chaos init`
            : `${file}: "program" is required`,
        );
      if (!options.program && program.length > 0) throw new UsageError('--no-program and a program exclude each other');
      const { chaosRun } = await import('../../fault-search/main.ts');
      await finish(await chaosRun({ ...read.test, program }, read.flags));
    },
  );
}

/** `keelson chaos replay`: runs the faults of a failure again. */
export function chaosReplayCommand(exit: Exit): Command {
  const command = leafCommand('chaos replay')
    .summary('run the faults of a failure again')
    .usage('[options] FILE [-- PROGRAM [ARGUMENT...]]')
    .argument('<FILE>')
    .argument('[PROGRAM...]')
    .description(
      'Runs the commands and faults of a replay file that keelson chaos run wrote, with another program if one is given. The exit code is 1 if the faults cause a failure, 0 if they cause none in three runs, and 2 if the test could not run.',
    );
  const flags = addSettings(command, { strict: CHAOS_TEST_FLAGS.strict, ...CHAOS_SESSION_FLAGS });
  const finish = addReport(command, exit);
  return command.action(async (file: string, program: readonly string[]) => {
    const { chaosReplay } = await import('../../fault-search/main.ts');
    await finish(await chaosReplay(file, program, flags));
  });
}

/** Adds `--output`, and returns the function that prints a report and exits with its code. */
export function addReport(command: Command, exit: Exit): (report: Report) => Promise<void> {
  const print = addOutput(command.optionsGroup('Results:'));
  return async ({ outcome, exitCode, text, data }) => {
    if (outcome === 'error') process.stderr.write(`${text}\n`);
    if (outcome !== 'error' || command.opts()['output'] === 'json') print(data, text);
    // The process exits next, which would cut off a long report on its way into a pipe.
    await new Promise((resolve) => process.stdout.write('', resolve));
    exit(exitCode);
  };
}
