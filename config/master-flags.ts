import { type Flag, FlagReader, type Given } from './flag.ts';
import { MASTER_DIRECTORY } from './table/modes.ts';

/** The flag by which the commands that manage a master find it. */
export const MASTER_DIRECTORY_FLAG: Flag = {
  name: 'data-dir',
  value: 'DIR',
  help: 'the data directory of a master on this machine',
  default: MASTER_DIRECTORY,
};

/** The data directory flag for commands that also work on a local cluster. */
export const INSTALLATION_FLAG: Flag = {
  name: 'data-dir',
  value: 'DIR',
  help: `the data directory of a master or of keelson up (default: ${MASTER_DIRECTORY}, then ./keelson-data)`,
};

/** Returns the absolute --data-dir of a master. Errors: UsageError. */
export const masterDirectory = (given: Given): string =>
  new FlagReader([MASTER_DIRECTORY_FLAG], given).directory('data-dir');

/** Returns the absolute --data-dir, if it is given. Errors: UsageError. */
export const givenDirectory = (given: Given): string | undefined =>
  given.has('data-dir') ? masterDirectory(given) : undefined;
