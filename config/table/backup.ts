import { pathToFileURL } from 'node:url';
import { cluster, settingsSection } from '../setting.ts';

/** The settings that name an archive. Members write it, and API servers read it for history, diff and undelete. */
export const ARCHIVE_SETTINGS = settingsSection(
  { group: 'Continuous backup', modes: ['member', 'apiserver', 'server', 'master', 'up'] },
  {
    'backup-url': cluster('backup', {
      type: 'text',
      onRestore: 'detached',
      value: 'URL',
      help: 'the archive of continuous backup: file:///DIR or s3://BUCKET/PREFIX',
      normalize: (url: string) => url.trim().replace(/^file:\/\/(?=\.\.?\/)/i, () => pathToFileURL('./').href),
    }),
    'backup-key-file': cluster('backup', {
      type: 'file',
      onRestore: 'detached',
      secret: true,
      help: 'keys that encrypt the archive (openssl rand -base64 32)',
    }),
  },
);

/** The setting with which the writer of an archive declines a key. */
export const ARCHIVE_ENCRYPTION = settingsSection(
  { group: 'Continuous backup', modes: ['member', 'server', 'master', 'up'] },
  {
    'backup-encryption': cluster('backup', {
      type: 'switch',
      onRestore: 'detached',
      help: 'false allows a new archive without --backup-key-file, from which masters cannot be restored',
      default: 'true',
    }),
  },
);

/** How much of the archive its writer keeps. */
export const KEEP_SETTINGS = settingsSection(
  { group: 'Continuous backup', modes: ['member', 'server', 'master', 'up'] },
  {
    'backup-keep-all': cluster('backup', {
      type: 'period',
      help: 'how long every point stays restorable, such as 7d; without it, nothing is deleted',
    }),
    'backup-keep-daily': cluster('backup', {
      type: 'integer',
      min: 0,
      help: 'before that, the number of days that keep one base',
      default: '30',
    }),
    'backup-keep-monthly': cluster('backup', {
      type: 'integer',
      min: 0,
      help: 'before that, the number of months that keep one base',
      default: '12',
    }),
  },
);

/** The same, and how often masters prove the archive. */
export const RETENTION_SETTINGS = settingsSection(
  { group: 'Continuous backup', modes: ['member', 'server', 'master', 'up'] },
  {
    ...KEEP_SETTINGS,
    'backup-proof-interval': cluster('backup', {
      type: 'period',
      help: 'how often one of the masters tries a restore; 0 disables this',
      default: '6h',
      modes: ['master'],
    }),
  },
);
