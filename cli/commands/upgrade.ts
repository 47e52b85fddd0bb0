import type { Command } from 'commander';
import { NEWEST_RELEASE, RELEASES } from '../../apiserver/scheme/releases.ts';
import { printable } from '../../base/printable.ts';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { RELEASE_ROW } from '../../config/table/release.ts';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { Upgrade } from '../../server/master/settings/upgrade/change.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { addOutput, printLine } from './output.ts';

const FLAGS = {
  to: {
    type: 'text',
    value: 'RELEASE',
    help: 'the next or the previous Kubernetes release',
    choices: RELEASES,
    normalize: RELEASE_ROW.normalize,
  },
  'dry-run': { type: 'switch', help: 'list what stands in the way, and change nothing' },
  ...MASTER_DIRECTORY_FLAG,
} as const;

/** `keelson upgrade`: the Kubernetes release that the masters serve. */
export function upgradeCommand(exit: (code: number) => void): Command {
  const command = leafCommand('upgrade')
    .summary('change the Kubernetes release that the masters serve')
    .description(
      'Raises or lowers the Kubernetes release by one, on one master at a time. It can be repeated after an interruption, and exits with 1 if it finds a blocker.',
    )
    .addHelpText(
      'after',
      `\nExamples:\n  keelson upgrade --to ${NEWEST_RELEASE} --dry-run\n  keelson upgrade --to ${NEWEST_RELEASE}`,
    );
  const given = addSettings(command, FLAGS);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(FLAGS, given);
    const to = flags.given('to');
    if (to === undefined) throw new UsageError('--to is required; keelson status shows the current release');
    const { upgrade } = await import('../../server/master/settings/upgrade/command.ts');
    const progress =
      command.opts()['output'] === 'json' ? (line: string) => void process.stderr.write(`${line}\n`) : printLine;
    const result = await upgrade(await localMachine(masterDirectory(given)), {
      to,
      isDryRun: flags.get('dry-run'),
      print: progress,
    });
    const lines = result.findings.map(({ severity, subject, message }) => `${severity}: ${subject}: ${message}`);
    print(result, [...lines.map(printable), verdictOf(result)].join('\n'));
    exit(result.outcome === 'blocked' || result.outcome === 'returned' ? EXIT.failure : EXIT.ok);
  });
}

function verdictOf({ from, to, outcome }: Upgrade): string {
  switch (outcome) {
    case 'unchanged':
      return `The cluster serves Kubernetes ${to} already.`;
    case 'blocked':
      return `The cluster cannot change ${from === to ? 'now' : `from Kubernetes ${from} to ${to}`}. Nothing was changed.`;
    case 'possible':
      return `The cluster can change from Kubernetes ${from} to ${to}.`;
    case 'changed':
      return `The cluster serves Kubernetes ${to}.`;
    case 'returned':
      return `The cluster cannot stay at Kubernetes ${to}, and serves ${from} again.`;
  }
}
