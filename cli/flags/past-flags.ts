import { section } from '../../config/setting.ts';

/** The flags with which `history`, `diff`, `undelete` and `revert` read an archive. Each of them selects that. */
export const PAST_ARCHIVE_FLAGS = section({ group: 'Read the past from an archive' }, {
  'backup-url': { type: 'text', value: 'URL', help: 'read this archive: file:///DIR or s3://BUCKET/PREFIX' },
  'backup-key-file': { type: 'file', help: 'keys that encrypt the archive' },
  'from-archive': {
    type: 'switch',
    help: 'read the archive of the master, of KEELSON_BACKUP_URL or of the configuration file',
  },
  'etcd-prefix': {
    type: 'text',
    value: 'PREFIX',
    help: 'key prefix of the objects (default: as archived, or /registry)',
  },
  'encryption-provider-config': {
    type: 'file',
    help: "the API servers' EncryptionConfiguration (default: the archived keys of masters)",
  },
} as const);
