import { Command } from 'commander';

/** `keelson chaos`: tests of a user's own program under faults. */
export function chaosCommand(_exit: (code: number) => void): Command {
  return new Command('chaos').summary('test your own program under faults');
}
