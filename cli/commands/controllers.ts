import { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { printLine } from './output.ts';

/** `keelson controllers`: the end of --pause-controllers. */
export function controllersCommand(): Command {
  const resume = leafCommand('controllers resume')
    .summary('end the pause of --pause-controllers')
    .description(
      'Lets the controllers and the scheduler act on the restored objects. Run it on any master, when you have acted on the plan of the restore.',
    );
  const given = addSettings(resume, MASTER_DIRECTORY_FLAG);
  resume.allowExcessArguments(false).action(async () => {
    const { resumeControllers } = await import('../../server/master/recovery/pause.ts');
    printLine(await resumeControllers(await localMachine(masterDirectory(given))));
  });
  return new Command('controllers').summary('resume the controllers after a restore').addCommand(resume);
}
