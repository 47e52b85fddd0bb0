import { KEY_TYPES } from '../../pki/keys.ts';
import { ALLOW_DATA_LOSS, PLAN_FLAGS } from '../recovery-flags.ts';
import { cluster, machine, settingsSection } from '../setting.ts';

/** The settings with which `keelson server` runs as a master that manages its own membership and certificates. */
export const MASTER_SETTINGS = settingsSection(
  { modes: ['server', 'master'], group: 'Creating and joining a cluster' },
  {
    init: machine({
      type: 'switch',
      help: 'create a cluster with its CAs at the first start, and print the command that joins it',
    }),
    restore: machine({
      type: 'text',
      value: 'POINT',
      help: 'like --init, but with the data, CAs and keys in --backup-url as of: latest, a time or a revision',
    }),
    'restore-timeline': machine({
      type: 'integer',
      min: 1,
      help: 'the timeline that --restore uses, if several have the point',
    }),
    'pause-controllers': machine({
      type: 'switch',
      help: 'at the first start after a restore, pause the controllers until keelson controllers resume',
      modes: ['master'],
    }),
    'allow-rerun': machine({
      type: 'switch',
      help: `at the first start after a restore, ${PLAN_FLAGS['allow-rerun'].help}`,
      modes: ['master'],
    }),
    'allow-deleted-tokens': machine({
      type: 'switch',
      help: `at the first start after a restore, ${PLAN_FLAGS['allow-deleted-tokens'].help}`,
      modes: ['master'],
    }),
    'allow-data-loss': machine({
      type: 'switch',
      help: `with --restore: ${ALLOW_DATA_LOSS['allow-data-loss'].help}`,
      modes: ['master'],
    }),
    'give-up-lost-keys': machine({
      type: 'switch',
      help: 'at the first start after a restore, delete the objects whose key is unavailable, and replace a lost KMS with a local key',
      modes: ['master'],
    }),
    adopt: machine({
      type: 'directory',
      help: 'replace the kubeadm master whose files are in this directory, such as /etc/kubernetes',
    }),
    'accept-differences': machine({
      type: 'list',
      value: 'NAMES',
      help: 'findings of keelson adopt --check that do not prevent the adoption',
    }),
    join: machine({
      type: 'list',
      value: 'URLS',
      help: 'masters to join at the first start; with a pre-shared token, blank ones form a cluster',
    }),
    token: machine({
      type: 'text',
      value: 'TOKEN',
      help: 'the token for --join, or one from keelson token generate',
      derived: 'KEELSON_TOKEN',
      secret: true,
    }),
    'token-file': machine({ type: 'file', help: 'a file with that token', secret: true }),
    'token-never-expires': machine({
      type: 'switch',
      help: 'let a pre-shared token give full control for longer than 24 hours',
    }),
    'apiserver-workers': machine({
      type: 'text',
      value: 'N',
      modes: ['master'],
      group: 'Serving',
      help: "number of the API server's processes, up to 16; auto suits the machine's cores and memory",
      default: 'auto',
      derived: { master: 'auto, or 1 in a directory that Keelson 0.7.0 or earlier created' },
      choices: ['auto', ...Array.from({ length: 16 }, (_, i) => String(i + 1))],
    }),
    'dual-stack': machine({
      type: 'switch',
      help: 'on a machine with IPv4 and IPv6, listen on both, and give a new cluster a Service range of each',
      modes: ['master'],
    }),
    'key-type': machine({
      type: 'text',
      value: 'TYPE',
      help: "type of a new cluster's keys; keelson certs rotate --ca changes it later",
      default: 'ECDSA-P256',
      choices: KEY_TYPES,
      normalize: (text: string) => text.toUpperCase(),
      modes: ['master'],
    }),
    'local-snapshot-interval': cluster('backup', {
      type: 'period',
      help: 'until the cluster has an encrypted archive, how often each master saves a local snapshot; 0 disables this',
      default: '0',
      modes: ['master'],
    }),
    'secrets-encryption': cluster('encryption', {
      type: 'switch',
      onRestore: 'newest',
      help: 'encrypt Secrets in the store, with a key that the masters manage',
      derived: "the cluster's, or true for a new one",
      modes: ['master'],
    }),
  },
);
