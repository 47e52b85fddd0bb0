import { ALLOW_DATA_LOSS } from './recovery-flags.ts';

/** etcdctl's flags for TLS and authentication. */
export const CREDENTIAL_FLAGS = {
  cacert: { type: 'file', help: "CA bundle that verifies the member's certificate" },
  cert: { type: 'file', help: 'client certificate' },
  key: { type: 'file', help: 'private key for --cert' },
  'insecure-skip-tls-verify': { type: 'switch', help: "do not verify the member's certificate" },
  user: { type: 'text', value: 'NAME:PASSWORD', secret: true, help: 'credentials, if authentication is enabled' },
} as const;

/** The flags of `keelson snapshot save`, with etcdctl's names. */
export const SAVE_FLAGS = {
  endpoints: {
    type: 'list',
    value: 'URL',
    help: 'client URL of the Keelson or etcd member to save; the first URL in ETCDCTL_ENDPOINTS works too',
    default: 'http://127.0.0.1:2379',
  },
  ...CREDENTIAL_FLAGS,
} as const;

/** The default amount that a restore adds to the revision. It exceeds the number of revisions between two backups. */
export const DEFAULT_BUMP = '1000000000';

/** The flags that describe a restored member. */
export const NEW_MEMBER_FLAGS = {
  name: { type: 'text', value: 'NAME', help: 'name of the new member', default: 'default' },
  'data-dir': {
    type: 'directory',
    keywords: [''],
    help: 'data directory to create; must be empty or not exist (default: NAME.etcd)',
  },
  'initial-advertise-peer-urls': {
    type: 'urls',
    lastWins: true,
    help: "the member's peer URLs, as listed in --initial-cluster",
    default: 'http://localhost:2380',
  },
  'initial-cluster': {
    type: 'text',
    value: 'NAME=URL,...',
    help: 'names and peer URLs of all members of the new cluster (default: this member only)',
  },
  'initial-cluster-token': {
    type: 'text',
    help: 'token that makes the cluster and member IDs unique',
    default: 'etcd-cluster',
  },
} as const;

/** The flags of `keelson snapshot restore`, with etcdutl's names. */
export const RESTORE_FLAGS = {
  ...NEW_MEMBER_FLAGS,
  pki: { type: 'directory', help: "a copy of a master's pki/; creates the directory of a master, not of a member" },
  'dry-run': { type: 'switch', help: 'with --pki: print the plan, and change nothing' },
  ...ALLOW_DATA_LOSS,
  'skip-hash-check': {
    type: 'switch',
    help: 'accept a file without a SHA-256, such as a database copied from a data directory',
  },
  'bump-revision': {
    type: 'integer',
    min: 0,
    help: 'amount to add to the latest revision; 0 preserves the revisions and their history, except on a master',
    default: DEFAULT_BUMP,
  },
  'mark-compacted': {
    type: 'switch',
    help: 'compact the history up to the increased revision; always on unless --bump-revision is 0',
  },
  'drop-auth': { type: 'switch', help: 'omit users and roles; the new cluster accepts every client' },
  'wal-dir': { type: 'directory', only: [] },
  'initial-memory-map-size': { type: 'text', value: 'BYTES', ignored: true },
} as const;

/** The flags of `keelson snapshot import`: the restore flags that apply when no data is lost. */
export const IMPORT_FLAGS = {
  from: { type: 'directory', help: 'data directory of a stopped etcd; it is not modified' },
  'from-wal-dir': { type: 'directory', help: "etcd's log directory, if it was started with --wal-dir" },
  ...NEW_MEMBER_FLAGS,
  'drop-auth': RESTORE_FLAGS['drop-auth'],
  'bump-revision': { type: 'integer', min: 0, help: 'amount to add to the latest revision', default: '0' },
} as const;
