import { resolve } from 'node:path';
import type { Command } from 'commander';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { CHAOS_SUITE_FLAGS } from '../../fault-search/flags.ts';
import { prepareEnvtestFolder } from '../envtest/folder.ts';
import { addSettings } from '../flags/add-flags.ts';
import { SERVER_FLAGS } from '../flags/envtest-flags.ts';
import { addReport } from './chaos-run.ts';
import { leafCommand } from './leaf.ts';
import { printLine } from './output.ts';

interface Options {
  readonly writeOverlay?: string;
  readonly output: string;
}

/** `keelson chaos test`: runs an envtest suite under faults. */
export function chaosTestCommand(exit: (code: number) => void): Command {
  const command = leafCommand('chaos test')
    .summary('run your envtest suites with faults in the requests of their controllers')
    .usage('[options] -- COMMAND [ARGUMENT...]')
    .argument('[COMMAND...]')
    .description(
      "Runs the envtest suites of a command on Keelson, first without faults and then with failed writes, lost responses, conflicts, and late and broken watches. It names the test that fails and the fault that causes it. The exit code is 0 if nothing was found, 1 for a failure, and 2 if no fault could be tried or a test's failure is undecided.",
    )
    .option('--write-overlay <DIR>', 'only write the overlay for go test -c -overlay, and print its path');
  const servers = addSettings(command, SERVER_FLAGS);
  const given = addSettings(command, CHAOS_SUITE_FLAGS);
  const finish = addReport(command, exit);
  command.addHelpText(
    'after',
    `
Examples:
  keelson chaos test -- go test ./...
  keelson chaos test --since origin/main -- go test ./...
  keelson chaos test --faults error,conflict -- make test`,
  );
  return command.action(async (words: readonly string[], options: Options) => {
    if (options.writeOverlay !== undefined) {
      if (words.length + servers.size + given.size > 0)
        throw new UsageError('--write-overlay takes no command and no other flags');
      const { findGo, writeOverlay } = await import('../../fault-search/suite/overlay.ts');
      return printLine(await writeOverlay(resolve(options.writeOverlay), process.cwd(), await findGo()));
    }
    if (words.length === 0)
      throw new UsageError('name the command that runs the tests after --, as in: keelson chaos test -- go test ./...');
    const flags = parseFlags(CHAOS_SUITE_FLAGS, given);
    const { chaosTest } = await import('../../fault-search/suite/main.ts');
    const report = await chaosTest(words, flags, {
      serverFlags: [...servers].map(([name, value]) => `--${name}=${value}`),
      prepareServers: () => prepareEnvtestFolder(new Map([...servers, ['exit-with-test', 'true']])),
      printFinding: (text) => process[options.output === 'json' ? 'stderr' : 'stdout'].write(`${text}\n`),
    });
    await finish(report);
  });
}
