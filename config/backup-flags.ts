import type { Flag } from './flag.ts';
import { RESTORE_FLAGS, SAVE_FLAGS } from './snapshot-flags.ts';

/** The flags that name an archive, on members and on every `keelson backup` command. */
export const ARCHIVE_FLAGS: readonly Flag[] = [
  { name: 'backup-url', value: 'URL', help: 'the archive of continuous backup: file:///DIR or s3://BUCKET/PREFIX' },
  { name: 'backup-key-file', value: 'FILE', help: 'keys that encrypt the archive (openssl rand -base64 32)' },
];

const TIMELINE: Flag = { name: 'timeline', value: 'N', help: 'use only this timeline' };

export const BACKUP_VERIFY_FLAGS: readonly Flag[] = [...ARCHIVE_FLAGS, TIMELINE];

export const BACKUP_PRUNE_FLAGS: readonly Flag[] = [
  ...ARCHIVE_FLAGS,
  { name: 'keep-all', value: 'DURATION', help: 'how long every point stays restorable', default: '7d' },
  { name: 'keep-daily', value: 'N', help: 'before that, the number of days that keep one base', default: '30' },
  { name: 'keep-monthly', value: 'N', help: 'before that, the number of months that keep one base', default: '12' },
  { name: 'dry-run', help: 'report what would be deleted, and delete nothing' },
];

export const BACKUP_FOLLOW_FLAGS: readonly Flag[] = [
  ...ARCHIVE_FLAGS,
  { name: 'endpoints', value: 'URLS', help: 'members of the etcd cluster to back up' },
  ...SAVE_FLAGS.filter(({ name }) => name !== 'endpoints'),
  { name: 'data-dir', value: 'DIR', help: 'where a copy of the store is kept', default: './keelson-follow' },
];

/** The flags that describe the new member, which a snapshot file does not have. */
export const NEW_MEMBER_FLAGS = [
  'name',
  'data-dir',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'initial-cluster-token',
];

export const BACKUP_RESTORE_FLAGS: readonly Flag[] = [
  ...ARCHIVE_FLAGS,
  { name: 'latest', help: 'restore the newest point' },
  {
    name: 'to-time',
    value: 'TIME',
    help: 'restore the state at a time: 2026-03-01T14:30:00Z, "2026-03-01 14:30" (local time) or "10m ago"',
  },
  { name: 'to-revision', value: 'N', help: 'restore the state at a revision' },
  TIMELINE,
  { name: 'snapshot-file', value: 'FILE', help: 'write an etcd snapshot file instead of a data directory' },
  ...RESTORE_FLAGS.filter(({ name }) => [...NEW_MEMBER_FLAGS, 'bump-revision', 'drop-auth'].includes(name)),
  {
    name: 'cert-dir',
    value: 'DIR',
    help: 'where to write archived certificates and keys (default: where `keelson server` looks for them)',
  },
];
