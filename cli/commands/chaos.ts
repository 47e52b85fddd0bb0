import { Command } from 'commander';
import { chaosInitCommand, chaosReplayCommand, chaosRunCommand } from './chaos-run.ts';
import { chaosTestCommand } from './chaos-test.ts';

/** `keelson chaos`: tests of a user's own program under faults. */
export function chaosCommand(exit: (code: number) => void): Command {
  return new Command('chaos')
    .summary('test your own program under faults')
    .addCommand(chaosTestCommand(exit))
    .addCommand(chaosInitCommand(exit))
    .addCommand(chaosRunCommand(exit))
    .addCommand(chaosReplayCommand(exit));
}
