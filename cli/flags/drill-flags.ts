import { BACKUP_VERIFY_FLAGS } from '../../config/backup-flags.ts';
import { STORED_DATA_FLAGS } from './check-store-flags.ts';

/** The flags of `keelson backup drill`. */
export const DRILL_FLAGS = {
  ...BACKUP_VERIFY_FLAGS,
  'data-dir': {
    type: 'directory',
    help: "a master's directory, whose settings name the archive and its key (default: this machine's, without --backup-url)",
  },
  at: {
    type: 'text',
    value: 'POINT',
    help: 'latest, a revision, or a time: 2026-03-01T14:30:00Z, "2026-03-01 14:30" (local time) or "10m ago"',
    default: 'latest',
  },
  keep: { type: 'switch', help: 'serve the restored cluster read-only on loopback until interrupted' },
  'temp-dir': { type: 'directory', help: 'directory for the temporary copy (default: TMPDIR)' },
  'etcd-prefix': {
    type: 'text',
    value: 'PREFIX',
    help: 'key prefix of the objects (default: as archived, or /registry)',
  },
  'encryption-provider-config': STORED_DATA_FLAGS['encryption-provider-config'],
} as const;
