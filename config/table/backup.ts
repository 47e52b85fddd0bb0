import { pathToFileURL } from 'node:url';
import { settingsSection } from '../setting.ts';

/** The settings that name an archive. Members write it, and API servers read it for history, diff and undelete. */
export const ARCHIVE_SETTINGS = settingsSection(
  { group: 'Continuous backup', modes: ['member', 'apiserver', 'server', 'master', 'up'] },
  {
    'backup-url': {
      type: 'text',
      value: 'URL',
      help: 'the archive of continuous backup: file:///DIR or s3://BUCKET/PREFIX',
      normalize: (url) => url.trim().replace(/^file:\/\/(?=\.\.?\/)/i, () => pathToFileURL('./').href),
      scope: 'backup',
    },
    'backup-key-file': {
      type: 'file',
      secret: true,
      help: 'keys that encrypt the archive (openssl rand -base64 32)',
      scope: 'backup',
    },
  },
);

/** How much of the archive the leader keeps, and how often masters prove it. */
export const RETENTION_SETTINGS = settingsSection(
  { group: 'Continuous backup', modes: ['member', 'server', 'master', 'up'] },
  {
    'backup-keep-all': {
      type: 'period',
      help: 'how long every point stays restorable, such as 7d; without it, nothing is deleted',
      scope: 'backup',
    },
    'backup-keep-daily': {
      type: 'integer',
      min: 0,
      help: 'before that, the number of days that keep one base',
      default: '30',
      scope: 'backup',
    },
    'backup-keep-monthly': {
      type: 'integer',
      min: 0,
      help: 'before that, the number of months that keep one base',
      default: '12',
      scope: 'backup',
    },
    'backup-proof-interval': {
      type: 'period',
      help: 'how often one of the masters tries a restore; 0 disables this',
      default: '6h',
      modes: ['master'],
      scope: 'backup',
    },
  },
);
