import { machine, settingsSection } from '../setting.ts';

/** The settings with which plain members found, join and restore their cluster without an operator. */
export const DECLARED_SETTINGS = settingsSection(
  { group: 'Member: containers', modes: ['member'], lastWins: true },
  {
    'declared-members': machine({
      type: 'switch',
      help: 'let a member of --initial-cluster join by itself if it is new, or has lost its data (not in etcd)',
    }),
    'declaration-file': machine({
      type: 'file',
      help: 'YAML file with initial-cluster and the next three settings, which the member rereads without a restart',
    }),
    'restore-to': machine({
      type: 'text',
      value: 'POINT',
      help: 'if all declared members are empty, restore --backup-url once, as of: latest, a date and time, or a revision',
    }),
    'restore-from-timeline': machine({
      type: 'integer',
      min: 1,
      help: 'the timeline that --restore-to uses, if several have the point',
    }),
    'recover-at': machine({
      type: 'integer',
      value: 'REVISION',
      min: 1,
      help: 'if all other declared members are empty, the one that is at this revision continues alone, and they rejoin',
    }),
    'backup-settings-file': machine({
      type: 'file',
      help: 'YAML file that replaces --backup-url, --backup-key-file, --backup-encryption and --backup-keep-* while an empty member waits',
    }),
    'root-password-file': machine({
      type: 'file',
      secret: true,
      help: 'file with the password of the user root; a declared member enables authentication before it serves clients',
    }),
  },
);
