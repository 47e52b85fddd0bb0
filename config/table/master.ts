import { settingsSection } from '../setting.ts';

/** The settings with which `keelson server` runs as a master that manages its own membership and certificates. */
export const MASTER_SETTINGS = settingsSection(
  { modes: ['server', 'master'], group: 'Creating and joining a cluster' },
  {
    init: {
      type: 'switch',
      help: 'create a cluster with its CAs at the first start, and print the command that joins it',
      scope: 'machine',
    },
    restore: {
      type: 'text',
      value: 'POINT',
      help: 'like --init, but with the data, CAs and keys in --backup-url as of: latest, a time or a revision',
      scope: 'machine',
    },
    'restore-timeline': {
      type: 'integer',
      min: 1,
      help: 'the timeline that --restore uses, if several have the point',
      scope: 'machine',
    },
    adopt: {
      type: 'directory',
      help: 'replace the kubeadm master whose files are in this directory, such as /etc/kubernetes',
      scope: 'machine',
    },
    join: {
      type: 'list',
      value: 'URLS',
      help: 'masters to join at the first start; with a pre-shared token, blank ones form a cluster',
      scope: 'machine',
    },
    token: {
      type: 'text',
      value: 'TOKEN',
      help: 'the token for --join, or one from keelson token generate',
      derived: 'KEELSON_TOKEN',
      secret: true,
      scope: 'machine',
    },
    'token-file': { type: 'file', help: 'a file with that token', secret: true, scope: 'machine' },
    'dual-stack': {
      type: 'switch',
      help: 'on a machine with IPv4 and IPv6, listen on both, and give a new cluster a Service range of each',
      modes: ['master'],
      scope: 'machine',
    },
    'secrets-encryption': {
      type: 'switch',
      help: 'encrypt Secrets in the store, with a key that the masters manage',
      modes: ['master'],
      scope: 'encryption',
    },
  },
);
