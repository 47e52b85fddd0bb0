/** The names that Keelson creates in a member's data directory. Every new file needs a row here. */

/**
 * - `store`: its presence shows that the directory has a member.
 * - `state`: belongs to that member, and is moved and deleted with it.
 * - `kept`: outlasts the member.
 */
export type Role = 'store' | 'state' | 'kept';

export type OwnName = { readonly name: RegExp; readonly role: Role } & (
  | {
      readonly type: 'file';
      /** Matches the first bytes of an intact file. One such file proves that Keelson has used the directory. */
      readonly proof?: RegExp;
    }
  | {
      readonly type: 'folder';
      readonly inside: readonly OwnName[];
      /** Keelson can use the folder while it has other files. */
      readonly isShared?: true;
    }
  /** A folder of RocksDB's, which owns everything in it. */
  | { readonly type: 'database' }
  /** A folder that is laid out as a data directory, and needs its own proof. */
  | { readonly type: 'directory'; readonly isShared?: true }
);

const file = (name: RegExp, role: Role, proof?: RegExp): OwnName => ({
  type: 'file',
  name,
  role,
  ...(proof && { proof }),
});

const LOG = [file(/^[0-9a-f]{16}\.wal$/, 'store', /^KEELWAL\n/), file(/^next\.tmp$/, 'state')];
const BACKEND: readonly OwnName[] = [
  file(/^CURRENT$/, 'store', /^\d+ [a-z]+\n$/),
  // 0.7.0 leaves the empty file UPGRADED, which nothing reads.
  file(/^(UPGRADED|DAMAGED)$/, 'state'),
  { type: 'database', name: /^(\d+|incoming|damaged-\d+)$/, role: 'state' },
];
const SNAPSHOTS = [file(/^([0-9a-f]{16}-[0-9a-f]{16}\.snap(\.part)?|incoming\.part)$/, 'state')];

/** In the order of deletion: the log is first, and the records that identify the rest are last. */
export const OWN_NAMES: readonly OwnName[] = [
  { type: 'folder', name: /^wal$/, role: 'state', inside: LOG },
  { type: 'folder', name: /^backend$/, role: 'state', inside: BACKEND },
  { type: 'folder', name: /^snapshots$/, role: 'state', inside: SNAPSHOTS, isShared: true },
  file(/^checkpoint(\.new)?$/, 'state'),
  { type: 'directory', name: /^damaged-\d+$/, role: 'kept', isShared: true },
  { type: 'directory', name: /^(restoring|restored)$/, role: 'kept' },
  file(/^master-spare\.json$/, 'state', /"formatVersion"/),
  file(/^SECEDED\.[0-9a-f]+$/, 'state', /^seceded\n$/),
  file(/^DISPLACED$/, 'state', /^\d+ [\w+/=]{16}/),
  file(/^REMOVED$/, 'store', /^removed\n$/),
  file(/^REJOIN$/, 'store', /^[0-9a-f]{1,16}\n$/),
  file(/^ASIDE$/, 'kept', /^[0-9a-f]{1,16}\ndamaged-\d+\n/),
  file(/^WAL_DIR$/, 'state', /^\/.*\n$/),
  file(/^DEFAULTS$/, 'state', /^defaults \d+\n$/),
  file(/^FORMAT$/, 'state', /^keelson \d+\n?$/),
  file(/^FOUNDING$/, 'state', /^directory [0-9a-f]+\nincarnation /),
];

/** What an interrupted `writeFileAtomically` appends to a name. */
export const TEMPORARY_SUFFIX = /(\.\d+)+\.tmp$/;

/** A folder with one of these is a database. */
export const OF_ROCKSDB =
  /^(CURRENT|IDENTITY|LOCK|LOG|LOG\.old\.\d+|(MANIFEST|OPTIONS)-\d+|\d{6,}\.(sst|log|blob|dbtmp))$/;

/** Files of another store, such as a log or a snapshot. Beside them, a new store would seem to have lost their data. */
export const OF_A_STORE = /^(db|CURRENT)$|\.(db|wal|snap|sst)(\.|$)/;

/** A segment of etcd's log. */
export const ETCD_SEGMENT = /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;

/** etcd's and Keelson's generated certificates. Neither is moved or deleted. */
export const CERTIFICATES = 'fixtures';

/**
 * Reports whether a name is of a file system, a mount or a lock, or is one of Keelson's hidden files (`.etcd-imported`,
 * `.etcd-snapshot`). A directory with only these counts as empty.
 */
export const isIgnoredName = (name: string): boolean => /^(\..*|lost\+found|LOCK(\..*)?)$/.test(name);
