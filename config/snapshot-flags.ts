import type { Flag } from './flag.ts';

/** The flags of `keelson snapshot save`, with etcdctl's names. */
export const SAVE_FLAGS: readonly Flag[] = [
  {
    name: 'endpoints',
    value: 'URL',
    help: 'client URL of the Keelson or etcd member to save',
    default: 'http://127.0.0.1:2379',
  },
  { name: 'cacert', value: 'FILE', help: "CA bundle that verifies the member's certificate" },
  { name: 'cert', value: 'FILE', help: 'client certificate' },
  { name: 'key', value: 'FILE', help: 'private key for --cert' },
  { name: 'insecure-skip-tls-verify', help: "do not verify the member's certificate" },
  { name: 'user', value: 'NAME:PASSWORD', help: 'credentials, if authentication is enabled' },
];

/** The default amount that a restore adds to the revision. It exceeds the number of revisions between two backups. */
export const DEFAULT_BUMP = '1000000000';

/** The flags of `keelson snapshot restore`, with etcdutl's names. */
export const RESTORE_FLAGS: readonly Flag[] = [
  { name: 'name', value: 'NAME', help: 'name of the new member', default: 'default' },
  {
    name: 'data-dir',
    value: 'DIR',
    help: 'data directory to create; must be empty or not exist (default: NAME.etcd)',
  },
  {
    name: 'initial-advertise-peer-urls',
    value: 'URLS',
    help: "the member's peer URLs, as listed in --initial-cluster",
    default: 'http://localhost:2380',
  },
  {
    name: 'initial-cluster',
    value: 'NAME=URL,...',
    help: 'names and peer URLs of all members of the new cluster (default: this member only)',
  },
  {
    name: 'initial-cluster-token',
    value: 'TEXT',
    help: 'token that makes the cluster and member IDs unique',
    default: 'etcd-cluster',
  },
  { name: 'skip-hash-check', help: 'accept a file without a SHA-256, such as a database copied from a data directory' },
  {
    name: 'bump-revision',
    value: 'N',
    help: 'amount to add to the latest revision; 0 preserves the revisions and their history',
    default: DEFAULT_BUMP,
  },
  {
    name: 'mark-compacted',
    help: 'compact the history up to the increased revision; always on unless --bump-revision is 0',
  },
  { name: 'drop-auth', help: 'omit users and roles; the new cluster accepts every client' },
  { name: 'wal-dir', value: 'DIR', help: '', only: [] },
  { name: 'initial-memory-map-size', value: 'BYTES', help: '', idle: true },
];

/** The flags of `keelson snapshot import`: the restore flags that apply when no data is lost. */
export const IMPORT_FLAGS: readonly Flag[] = [
  { name: 'from', value: 'DIR', help: 'data directory of a stopped etcd; it is not modified' },
  { name: 'from-wal-dir', value: 'DIR', help: "etcd's log directory, if it was started with --wal-dir" },
  ...RESTORE_FLAGS.filter(({ name }) =>
    [
      'name',
      'data-dir',
      'initial-advertise-peer-urls',
      'initial-cluster',
      'initial-cluster-token',
      'drop-auth',
    ].includes(name),
  ),
  { name: 'bump-revision', value: 'N', help: 'amount to add to the latest revision', default: '0' },
];
