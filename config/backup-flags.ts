import { CREDENTIAL_FLAGS, NEW_MEMBER_FLAGS, RESTORE_FLAGS } from './snapshot-flags.ts';
import { ARCHIVE_ENCRYPTION, ARCHIVE_SETTINGS, KEEP_SETTINGS } from './table/backup.ts';

const TIMELINE = { timeline: { type: 'integer', min: 1, help: 'use only this timeline' } } as const;
const DRY_RUN = { 'dry-run': { type: 'switch', help: 'report what would be deleted, and delete nothing' } } as const;

export const BACKUP_VERIFY_FLAGS = { ...ARCHIVE_SETTINGS, ...TIMELINE } as const;

export const BACKUP_PRUNE_FLAGS = {
  ...ARCHIVE_SETTINGS,
  'keep-all': { type: 'period', help: "how long every point stays restorable (default: the masters' backup-keep-all)" },
  'keep-daily': {
    type: 'integer',
    min: 0,
    help: "before that, the number of days that keep one base (default: the masters' backup-keep-daily, or 30)",
  },
  'keep-monthly': {
    type: 'integer',
    min: 0,
    help: "before that, the number of months that keep one base (default: the masters' backup-keep-monthly, or 12)",
  },
  'allow-data-loss': { type: 'switch', help: "delete points that the masters' retention keeps, without asking" },
  ...TIMELINE,
  ...DRY_RUN,
} as const;

export const BACKUP_REMOVE_FLAGS = {
  ...ARCHIVE_SETTINGS,
  timeline: { type: 'integer', min: 1, help: 'the timeline to delete' },
  ...DRY_RUN,
} as const;

export const BACKUP_REPAIR_FLAGS = {
  ...ARCHIVE_SETTINGS,
  timeline: { type: 'integer', min: 1, help: 'repair only this timeline' },
  'dry-run': { ...DRY_RUN['dry-run'], help: 'only show the histories' },
} as const;

/** The flags of `keelson backup follow` for a Kubernetes cluster. */
export const RECORDING_FLAGS = {
  kubeconfig: { type: 'file', help: 'record the Kubernetes cluster of this kubeconfig; it is only read' },
  context: { type: 'text', value: 'NAME', help: 'context of the kubeconfig (default: its current context)' },
  'in-cluster': { type: 'switch', help: "record the cluster of this Pod, as the Pod's ServiceAccount" },
  'omit-namespaces': { type: 'list', value: 'NAMES', help: 'do not record the objects in these namespaces' },
  'omit-resources': {
    type: 'list',
    value: 'NAMES',
    help: 'do not record these resources, such as pods or *.cilium.io',
  },
  'omit-secret-values': { type: 'switch', help: "record Secrets and Helm's releases without their values" },
} as const;

export const BACKUP_FOLLOW_FLAGS = {
  ...ARCHIVE_SETTINGS,
  ...ARCHIVE_ENCRYPTION,
  ...KEEP_SETTINGS,
  ...RECORDING_FLAGS,
  endpoints: { type: 'list', value: 'URLS', help: 'back up the etcd cluster with these members' },
  ...CREDENTIAL_FLAGS,
  'data-dir': { type: 'directory', help: 'where a copy of the cluster is kept', default: './keelson-follow' },
  'listen-metrics-urls': { type: 'urls', help: 'http URLs that serve /metrics and /health' },
  'after-timeline': {
    type: 'integer',
    min: 1,
    help: 'accept a cluster that shares no history with the archive, if this is its newest timeline',
  },
} as const;

export const BACKUP_RESTORE_FLAGS = {
  ...ARCHIVE_SETTINGS,
  latest: { type: 'switch', help: 'restore the newest point' },
  'to-time': {
    type: 'text',
    value: 'TIME',
    help: 'restore the state at a time: 2026-03-01T14:30:00Z, "2026-03-01 14:30" (local time) or "10m ago"',
  },
  'to-revision': { type: 'integer', min: 1, help: 'restore the state at a revision' },
  ...TIMELINE,
  'snapshot-file': { type: 'output', help: 'write an etcd snapshot file instead of a data directory' },
  ...NEW_MEMBER_FLAGS,
  'bump-revision': RESTORE_FLAGS['bump-revision'],
  'drop-auth': RESTORE_FLAGS['drop-auth'],
  'allow-data-loss': RESTORE_FLAGS['allow-data-loss'],
  'cert-dir': {
    type: 'directory',
    help: 'where to write archived certificates and keys (default: where `keelson server` looks for them)',
  },
} as const;
