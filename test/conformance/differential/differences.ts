import { ETCD_CLUSTER_VERSION, ETCD_SERVER_VERSION } from '../../../etcd-client/etcd-version.ts';
import type { Answer } from './answer.ts';

/** An intended difference from the etcd that we are compared with. */
export interface Difference {
  readonly id: string;
  readonly area: Area;
  readonly etcd: string;
  readonly keelson: string;
  readonly why: string;
  /**
   * The answer that Keelson must give, from etcd's answer; `is` is Keelson's answer, where a part of it may be
   * anything.
   */
  readonly ours: (theirs: Answer, is: Answer) => Answer;
  /** The request would crash the etcd that we are compared with, so it is not sent there. */
  readonly endsEtcd?: true;
}

/** The parts of the page, in its order. */
export const AREAS = [
  'Version',
  'KV',
  'Watch',
  'Lease',
  'Cluster',
  'Maintenance',
  'Locks and elections',
  'Wire',
] as const;

export type Area = (typeof AREAS)[number];

/** A rejection with no other content. */
const rejects = (code: number, text: string) => (): Answer => ({ code, text, messages: [] });

export const INVALID_SORT: Difference = {
  id: 'invalid-sort',
  area: 'KV',
  etcd: '3.5 accepts a sort order that does not exist (`sort_order: 3`), and treats it as `NONE`.',
  keelson: 'InvalidArgument, `etcdserver: invalid sort option`.',
  why: 'etcd 3.6 and later do the same.',
  ours: rejects(3, 'etcdserver: invalid sort option'),
};

export const INVALID_SORT_TARGET: Difference = {
  id: 'invalid-sort-target',
  area: 'KV',
  etcd: '3.5 crashes with a segmentation fault on a sort target that does not exist (`sort_target: 5`), sent by any client.',
  keelson: 'InvalidArgument, `etcdserver: invalid sort option`.',
  why: 'etcd 3.6 and later do the same.',
  ours: rejects(3, 'etcdserver: invalid sort option'),
  endsEtcd: true,
};

export const NEGATIVE_WATCH: Difference = {
  id: 'negative-watch-revision',
  area: 'Watch',
  etcd: '3.5 creates a watcher from a negative revision, and cancels it a moment later if the store has ever been compacted.',
  keelson:
    'Always rejects a negative revision, with one response that has both `created` and `canceled`, the watch id -1 and the reason `etcdserver: mvcc: required revision has been compacted`.',
  why: 'etcd 3.6 and later do the same.',
  ours: (theirs) => {
    const [created] = theirs.messages as readonly { readonly header: object }[];
    const cancelReason = 'etcdserver: mvcc: required revision has been compacted';
    return { ...theirs, messages: [{ ...created, watchId: -1, canceled: true, cancelReason }] };
  },
};

export const MALFORMED: Difference = {
  id: 'malformed-words',
  area: 'Wire',
  etcd: 'Names the Go field or message in which a request is malformed (`proto: wrong wireType = 0 for field Key`).',
  keelson: 'The gRPC status code is the same. The error message is the same up to `proto: `, and differs after that.',
  why: 'The text comes from a protobuf library and differs between etcd 3.6 and 3.7. No client can act on it.',
  ours: (theirs, is) => {
    const beginning = theirs.text.slice(0, theirs.text.indexOf('proto: '));
    return is.text.startsWith(`${beginning}proto: `) ? { ...theirs, text: is.text } : theirs;
  },
};

export const FIELD_NUMBER: Difference = {
  id: 'field-number',
  area: 'Wire',
  etcd: '3.5 skips fields whose number protobuf does not allow (2^29 and above).',
  keelson: 'Rejects a request with such a field number (Internal).',
  why: 'The protobuf library of etcd 3.7 rejects them, as the format says.',
  ours: rejects(13, 'grpc: error unmarshalling request: proto: illegal tag: field number too large'),
};

export const UTF8: Difference = {
  id: 'utf-8',
  area: 'Wire',
  etcd: '3.5 accepts any bytes for a `string`.',
  keelson: 'Rejects a request with a `string` that is not UTF-8 (Internal).',
  why: 'The protobuf library of etcd 3.7 rejects what is not UTF-8. Keys and values are `bytes` and may be anything.',
  ours: rejects(13, 'grpc: error unmarshalling request: string field contains invalid UTF-8'),
};

export const CLIENT_VERSION: Difference = {
  id: 'client-version',
  area: 'Wire',
  etcd: '3.5.16 exits with a panic on metadata `client-api-version` that is not UTF-8, sent by any client.',
  keelson: 'InvalidArgument, `etcdserver: invalid client api version`.',
  why: 'Later releases of etcd reject it too.',
  ours: rejects(3, 'etcdserver: invalid client api version'),
  endsEtcd: true,
};

/** The first message with other fields. */
function but(theirs: Answer, fields: (message: Fields) => Fields): Answer {
  const [first, ...rest] = theirs.messages as readonly Fields[];
  return first === undefined ? theirs : { ...theirs, messages: [{ ...first, ...fields(first) }, ...rest] };
}

type Fields = Readonly<Record<string, unknown>>;

export const STATUS_FIELDS: Difference = {
  id: 'status-fields',
  area: 'Version',
  etcd: 'In 3.5.16, Status lacks the fields for the storage version, the quota and the state of a downgrade.',
  keelson:
    'Status has these three fields. Its `version` is the etcd release that Keelson is compatible with. StatusResponse also has `dataBytes`, the size of the live data, and `dataLimitBytes`, its limit (protobuf fields 1000 and 1001).',
  why: 'etcd 3.6 and later have these fields, except 1000 and 1001. API servers need those two to reject growth before the store is full.',
  ours: (theirs, is) =>
    but(theirs, () => ({
      dataBytes: (is.messages[0] as Fields | undefined)?.['dataBytes'],
      dataLimitBytes: (is.messages[0] as Fields | undefined)?.['dataLimitBytes'],
      version: ETCD_SERVER_VERSION,
      storageVersion: ETCD_CLUSTER_VERSION,
      dbSizeQuota: 2 ** 31,
      downgradeInfo: { enabled: false, targetVersion: '' },
    })),
};

export const HASH_REVISION: Difference = {
  id: 'hash-revision',
  area: 'Maintenance',
  etcd: '3.5 does not report the revision of a HashKV.',
  keelson: '`hash_revision` reports it.',
  why: 'A field of etcd 3.6.',
  ours: (theirs, is) => but(theirs, () => ({ hashRevision: (is.messages[0] as Fields | undefined)?.['hashRevision'] })),
};

export const STORED_HASH: Difference = {
  id: 'stored-hash',
  area: 'Maintenance',
  etcd: 'For a HashKV of revision 0 or less, 3.5 can return an outdated hash, which it stored at its first compaction.',
  keelson: 'Hashes the newest revision for 0, and an empty set of keys for a negative revision.',
  why: 'etcd 3.6 and later do the same.',
  ours: (_theirs, is) => is,
};

export const FILE_HASH: Difference = {
  id: 'file-hash',
  area: 'Maintenance',
  etcd: 'The call `Hash` covers the whole database, including the member list and the storage version.',
  keelson:
    'Behaves the same. The row exists only because the two compared clusters have different members, and so different hashes.',
  why: 'The two clusters in the comparison have different members, and the hash includes them.',
  ours: (theirs, is) => but(theirs, () => ({ hash: (is.messages[0] as Fields | undefined)?.['hash'] })),
};

export const ALARM_ACTION: Difference = {
  id: 'alarm-action',
  area: 'Maintenance',
  etcd: 'Exits with a panic on an alarm action that does not exist (3.5 to 3.7).',
  keelson: 'Unknown, `etcdserver: unknown method`.',
  why: 'etcd returns this code and message for a downgrade action that does not exist.',
  ours: rejects(2, 'etcdserver: unknown method'),
  endsEtcd: true,
};

export const DOWNGRADE: Difference = {
  id: 'downgrade',
  area: 'Maintenance',
  etcd: 'Can be downgraded to the minor version before its own.',
  keelson:
    'InvalidArgument, `etcdserver: invalid downgrade target version`, for every version. Use a snapshot to move to etcd.',
  why: 'No version of etcd can read the data directory. To return to etcd, use a snapshot.',
  ours: rejects(3, 'etcdserver: invalid downgrade target version'),
};

export const TXN_ERRORS: Difference = {
  id: 'txn-errors',
  area: 'KV',
  etcd: 'If several operations of a transaction are invalid, 3.5 checks the puts first, and then the revisions of the reads.',
  keelson: 'The error is that of the first invalid operation.',
  why: 'etcd 3.6 and later check in this order.',
  ours: (theirs, is) => (OF_READS.test(is.text) && OF_PUTS.test(theirs.text) ? is : theirs),
};

const OF_READS = /required revision (is a future revision|has been compacted)/;
const OF_PUTS = /(key|lease) not found/;

export const UPDATE_URL: Difference = {
  id: 'update-url',
  area: 'Cluster',
  etcd: 'MemberUpdate accepts any text for a URL, and every other member exits with a panic when it applies it (3.5 to 3.7).',
  keelson: 'InvalidArgument, `etcdserver: given member URLs are invalid`.',
  why: 'As for MemberAdd.',
  ours: rejects(3, 'etcdserver: given member URLs are invalid'),
  endsEtcd: true,
};

export const UPDATED_LEARNER: Difference = {
  id: 'updated-learner',
  area: 'Cluster',
  etcd: '3.5 forgets that a member is a learner when its URLs are updated, in its list of members though not in Raft.',
  keelson: 'It stays a learner.',
  why: 'A bug of etcd.',
  ours: (theirs) =>
    but(theirs, ({ members }) => ({
      members: (members as readonly Fields[]).map((member) =>
        member['ID'] === '(id 4)' ? { ...member, isLearner: true } : member,
      ),
    })),
};

export const FUTURE_PROGRESS: Difference = {
  id: 'future-progress',
  area: 'Watch',
  etcd: '3.5 responds to a progress request at once, even if a watcher of the stream starts at a future revision.',
  keelson: 'Delays the response until the store has reached that revision.',
  why: 'etcd 3.6 and later do the same: no watcher gets a revision before its start revision.',
  ours: (theirs) => ({ ...theirs, messages: theirs.messages.slice(0, 1) }),
};

/** Every difference. A step that names one must show it, and every one must be shown by a step. */
export const DIFFERENCES: readonly Difference[] = [
  INVALID_SORT,
  INVALID_SORT_TARGET,
  TXN_ERRORS,
  NEGATIVE_WATCH,
  FUTURE_PROGRESS,
  MALFORMED,
  FIELD_NUMBER,
  UTF8,
  CLIENT_VERSION,
  STATUS_FIELDS,
  HASH_REVISION,
  STORED_HASH,
  FILE_HASH,
  ALARM_ACTION,
  DOWNGRADE,
  UPDATE_URL,
  UPDATED_LEARNER,
];
