import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { messageOf } from '../../../base/error-message.ts';
import { parseOptions, USAGE } from './options.ts';

/** Runs `npm run chaos -- masters` in new network and mount namespaces, and returns the exit code. */
export async function runMastersCommand(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(USAGE);
    return 0;
  }
  try {
    parseOptions(args);
    if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new Error('masters need root on Linux');
  } catch (error) {
    process.stderr.write(`keelson chaos: ${messageOf(error)} (see masters --help)\n`);
    return 2;
  }
  const command = ['--net', '--mount', process.execPath, join(import.meta.dirname, 'run.js'), ...args];
  // Ctrl-C ends only this process, and the child then cleans up.
  const child = spawn('unshare', command, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'], detached: true });
  await once(child, 'exit');
  return child.exitCode ?? 1;
}
