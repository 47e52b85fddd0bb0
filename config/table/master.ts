import { section } from '../setting.ts';

/** The settings with which `keelson server` runs as a master that manages its own membership and certificates. */
export const MASTER_SETTINGS = section(
  { modes: ['server', 'master'], group: 'Creating and joining a cluster' },
  {
    init: {
      type: 'switch',
      help: 'create a cluster with its CAs at the first start, and print the command that joins it',
    },
    restore: {
      type: 'text',
      value: 'POINT',
      help: 'like --init, but with the data, CAs and keys in --backup-url as of: latest, a time or a revision',
    },
    join: { type: 'text', value: 'URL', help: 'join the cluster of the master at this URL at the first start' },
    token: { type: 'text', value: 'TOKEN', help: 'the token for --join', derived: 'KEELSON_TOKEN', secret: true },
    'token-file': { type: 'file', help: 'a file with that token', secret: true },
    'secrets-encryption': {
      type: 'switch',
      help: 'encrypt Secrets in the store, with a key that the masters manage',
      cluster: 'encryption',
      modes: ['master'],
    },
  },
);
