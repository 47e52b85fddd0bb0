/** The JSON messages between the page and the console's server. */

import type { ResourceNames } from '../../base/object-filter.ts';

/** The signed-in user and the available features. */
export interface SessionInfo {
  readonly user: string;
  /** Whether the store's members can be shown. */
  readonly members: boolean;
  /** Whether the user may see who loads the cluster. */
  readonly usage: boolean;
  /** Whether instances can be killed. If so, the page may also write, to show that writes continue. */
  readonly kill: boolean;
}

export interface StoreState {
  /** The leader's name, or null while no leader responds. */
  readonly leader: string | null;
  readonly term: number;
  readonly revision: number;
  readonly members: readonly MemberState[];
  readonly alarms: readonly string[];
}

/** The backup, in the sentences of `keelson status`. */
export interface BackupState {
  readonly isProven: boolean;
  readonly lines: readonly string[];
  readonly problems: readonly string[];
}

export interface MemberState {
  readonly name: string;
  /** The member ID in hexadecimal. */
  readonly id: string;
  readonly role: 'leader' | 'follower' | 'learner' | 'down';
  /** Also set while the member is down. */
  readonly isLearner?: boolean;
  /** The reason why the member is down. */
  readonly error?: string;
  readonly version?: string;
  /** The index of the last applied log entry. */
  readonly logIndex?: number;
  /** Entries that the leader has applied and this member has not; absent while there is no leader. */
  readonly lag?: number;
  readonly sizeBytes?: number;
  readonly inUseBytes?: number;
}

export interface ApiServerState {
  readonly url: string;
  readonly state: 'ready' | 'not ready' | 'down';
  readonly problem: string;
}

/** Who loads the cluster, in the words and numbers of `keelson top`. */
export interface UsageState {
  /** Shortages, and servers that the tables lack. */
  readonly warnings: readonly string[];
  readonly servers: string;
  readonly columns: readonly { readonly name: string; readonly title: string }[];
  readonly tables: readonly {
    readonly title: string;
    /** The heaviest rows, with one cell for each column. */
    readonly rows: readonly { readonly name: string; readonly cells: readonly string[] }[];
    readonly total: number;
  }[];
}

/** The result of one write through the API, as measured by the console. */
export interface Pulse {
  readonly ms: number;
  /** The reason why the write failed. */
  readonly error?: string;
}

export interface EventLine {
  readonly warning: boolean;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
  /** An ISO 8601 timestamp. */
  readonly lastSeen: string;
  /** The component that reported the event. */
  readonly source: string;
}

/** An object and its dependents. */
export interface TreeNode {
  readonly kind: string;
  /** Such as `deployments.apps`. */
  readonly resource: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly name: string;
  readonly namespace: string;
  /** The object's path in the Kubernetes API. */
  readonly path: string;
  readonly uid: string;
  /** An ISO 8601 timestamp. */
  readonly created: string;
  readonly deleting: boolean;
  /** The columns that `kubectl get` prints, except name and age. */
  readonly columns: readonly { readonly name: string; readonly value: string }[];
  /** The object's events, newest first. */
  readonly events: readonly EventLine[];
  readonly owned: readonly TreeNode[];
}

export interface ObjectTree {
  /** Whether the namespace is known not to exist. */
  readonly isMissing: boolean;
  /** The names of each node's `resource`. */
  readonly resources: Readonly<Record<string, ResourceNames>>;
  readonly roots: readonly TreeNode[];
  /** Resources that the user may not list. */
  readonly forbidden: readonly string[];
  /** Resources whose lists were truncated, with the total count if the server reports it. */
  readonly truncated: readonly { readonly resource: string; readonly shown: number; readonly total?: number }[];
  /** Resources that could not be read, and why. */
  readonly failed: readonly { readonly resource: string; readonly why: string }[];
}

export interface ObjectView {
  readonly kind: string;
  readonly apiVersion: string;
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly yaml: string;
  /** Whether the object is a Secret. Its values are masked unless the request has `reveal=true`. */
  readonly isSecret: boolean;
  readonly status: StatusSummary;
  readonly owners: readonly { readonly kind: string; readonly name: string; readonly path?: string }[];
  readonly events: readonly EventLine[];
}

export interface StatusSummary {
  readonly fields: readonly { readonly name: string; readonly value: string }[];
  /** The states of a Pod's containers come first. */
  readonly conditions: readonly {
    readonly type: string;
    readonly status: string;
    readonly detail: string;
    readonly isProblem: boolean;
  }[];
}

export interface Version {
  readonly resourceVersion: string;
  readonly writers: readonly Writer[];
  readonly changes: readonly Change[];
  /** The number of changes beyond those listed. */
  readonly moreChanges: number;
  /** Whether only the status or server-managed fields changed. */
  readonly statusOnly: boolean;
}

/** A managedFields entry that this version added or updated. */
export interface Writer {
  readonly manager: string;
  readonly operation: string;
  readonly subresource: string;
  /** An ISO 8601 timestamp in whole seconds. */
  readonly time: string;
}

/** A field that differs from the previous version. Values are short JSON, and are absent if the field was not set. */
export interface Change {
  readonly path: string;
  readonly before?: string;
  readonly after?: string;
}

/** How an object has come into existence. */
export type Origin = 'created' | 'undeleted' | 'created or undeleted';

export interface History {
  /** The versions, newest first. */
  readonly versions: readonly Version[];
  /**
   * Why the list ends. An origin: it includes the object's first version. `compacted`: the store has discarded earlier
   * versions. `more`: older versions can be requested.
   */
  readonly end: Origin | 'compacted' | 'more';
  /** Whether the user may update the object. */
  readonly mayRevert: boolean;
}

export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed' | 'skipped';
  readonly text: string;
}

/** Names a version to return to, or a single change to reverse. */
export type RevertTarget =
  | { readonly path: string; readonly version: string; readonly reveal?: 'true' }
  | (Omit<PastName, 'kind'> & { readonly revision: number });

/** What a revert would change. */
export interface Reversion {
  readonly lines: readonly DiffLine[];
  readonly notes: readonly string[];
  /** Whether the change must not or cannot be reverted. The notes say why. */
  readonly isWithheld: boolean;
  /** Confirms this plan, once. Absent if it writes nothing. */
  readonly offer?: string;
}

export interface Failure {
  readonly message: string;
}

/** The name of an object, as the API server reports it for deleted ones. */
export interface PastName {
  readonly group: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface PastPoint {
  readonly revision: number;
  readonly time?: string;
}

export interface ArchiveEnd {
  readonly time: string;
  /** Whether a running recording would have written since. */
  readonly isStopped: boolean;
}

/** What a list of past writes lacks. */
export interface Coverage {
  readonly notes: readonly string[];
  /** Set if the list comes from an archive alone. */
  readonly archiveEnd?: ArchiveEnd;
}

export interface DeletedObjects extends Coverage {
  /** Newest first. */
  readonly objects: readonly (PastName & { readonly deleted: PastPoint; readonly mayUndelete: boolean })[];
}

/** One write of an object. */
export interface PastChange extends PastName {
  readonly path: string;
  readonly point: PastPoint;
  readonly event: Origin | 'changed' | 'terminating' | 'deleted';
  readonly version: Version;
  readonly lines: readonly DiffLine[];
  /** The action that reverses it, if the user may perform that. */
  readonly action?: 'revert' | 'undelete';
}

export interface Changes extends Coverage {
  /** Newest first. */
  readonly changes: readonly PastChange[];
  /** The `until` of the next request, if the period has older changes. */
  readonly older?: number;
}

/** The result of an undelete or of its dry run. */
export interface Undeletion {
  readonly point: PastPoint;
  /** Whether names that are taken prevent it. */
  readonly blocked: boolean;
  readonly objects: readonly (PastName & {
    readonly outcome: 'restored' | 'exists' | 'conflict' | 'skipped' | 'failed';
    readonly notes: readonly string[];
  })[];
  /** What to do about conflicts. */
  readonly notes: readonly string[];
}
