import type { Command } from 'commander';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { ExitError, UsageError } from '../../config/usage-error.ts';
import { causeOf, endingOf } from '../../server/process/ending.ts';
import { pathOf } from '../commands/leaf.ts';
import { type Place, placeOf } from './commands.ts';
import { isForbidden } from './files.ts';
import { directoryOf, flagOf } from './paths.ts';

/** These do not become the owner, but read this machine's master unless a flag names another store. */
const STORE_READERS = ['snapshot save', 'check-store'];

/**
 * Returns a failed command's error, with the advice to use sudo if this user may not read the directory that the command
 * works on. It does not check beforehand, because some commands succeed without that directory.
 */
export function adviseSudo(command: Command, error: unknown): unknown {
  const directory = findDirectory(command);
  if (directory === undefined || !isForbidden(directory)) return error;
  const { message, reason } = causeOf(error);
  const detail = error instanceof UsageError && reason === 'no-master' ? '' : ` (${message})`;
  return new ExitError(endingOf(error).code, `this user may not read ${directory}; run the command with sudo${detail}`);
}

function findDirectory(command: Command): string | undefined {
  const name = pathOf(command);
  const readsMaster = STORE_READERS.includes(name) && !['endpoints', 'snapshot'].some((flag) => flagOf(command, flag));
  const place: Place = readsMaster ? 'master' : placeOf(name);
  // A server usually runs as a service, whose directory needs another owner instead.
  if (place === 'server') return undefined;
  try {
    return directoryOf(command, place, defaultMasterDirectory);
  } catch {
    return undefined; // The command's own error reports a malformed file or URL.
  }
}
