import { type Command, Option } from 'commander';
import { addSettings } from '../flags/add-flags.ts';
import { DRILL_FLAGS } from '../flags/drill-flags.ts';
import { leafCommand } from './leaf.ts';

/** `keelson backup drill`: tries a restore, and may serve its result. */
export function drillCommand(exit: (code: number) => void): Command {
  const command = leafCommand('backup drill')
    .summary('try a restore in a temporary place, and optionally browse it with kubectl')
    .description(
      'Restores a point into a temporary directory, checks the state hash and the archived keys, and reads every Kubernetes object. It only reads the archive, and never contacts the cluster. The exit code is 1 if the restore would not work.',
    );
  const given = addSettings(command, DRILL_FLAGS);
  command.addOption(new Option('-o, --output <FORMAT>', 'text or json').choices(['text', 'json']).default('text'));
  command.addHelpText(
    'after',
    `
Examples:
  keelson backup drill --backup-url s3://backups/prod --backup-key-file backup.key
  keelson backup drill --data-dir /var/lib/keelson --at "2026-03-03 14:30" --keep`,
  );
  return command.allowExcessArguments(false).action(async ({ output }: { readonly output: 'text' | 'json' }) => {
    const settings = (await import('../flags/drill-options.ts')).drillSettings(given, Date.now());
    exit(await (await import('../backup/drill.ts')).runDrill(settings, output));
  });
}
