import { type Flag, FlagReader, type Given } from './flag.ts';

/** The default of --data-dir for a master and for the commands that manage one. */
export const MASTER_DIRECTORY = './keelson-server';

const group = 'Creating and joining a cluster';

/** The flags with which `keelson server` runs as a master that manages its own membership and certificates. */
export const MASTER_FLAGS: readonly Flag[] = [
  {
    name: 'init',
    group,
    help: 'create a cluster with its CAs at the first start, and print the command that joins it',
  },
  {
    name: 'restore',
    group,
    value: 'POINT',
    help: 'like --init, but with the data, CAs and keys in --backup-url as of: latest, a time or a revision',
  },
  { name: 'join', group, value: 'URL', help: 'join the cluster of the master at this URL at the first start' },
  { name: 'token', group, value: 'TOKEN', help: 'the token for --join (default: KEELSON_TOKEN)' },
  { name: 'token-file', group, value: 'FILE', help: 'a file with that token' },
];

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
