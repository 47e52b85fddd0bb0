import { failed } from '../server/process/ending.ts';
import { runMemberCommand } from './commands/member.ts';

/**
 * Runs `keelson member` (or `etcd`) and returns the exit code. It is a separate program, because it starts faster
 * without the other commands.
 */
export async function main(args: readonly string[], calledAs = 'keelson'): Promise<number> {
  try {
    return calledAs === 'etcd'
      ? await runMemberCommand('etcd', args)
      : await runMemberCommand('keelson member', args.slice(1));
  } catch (error) {
    return failed(error);
  }
}
