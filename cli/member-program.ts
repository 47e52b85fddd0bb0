import { runMemberCommand } from './commands/member.ts';

/**
 * Runs `keelson member` (or `etcd`) and returns the exit code. It is a separate program, because it starts faster
 * without the other commands.
 */
export function main(args: readonly string[], calledAs = 'keelson'): Promise<number> {
  return calledAs === 'etcd' ? runMemberCommand('etcd', args) : runMemberCommand('keelson member', args.slice(1));
}
