/** The JSON messages between the page and the console's server. */

/** The signed-in user and the available features. */
export interface SessionInfo {
  readonly user: string;
  /** The store's members can be shown. */
  readonly members: boolean;
  /** Masters can be killed, and the page may write to show that writes go on. */
  readonly kill: boolean;
}

export interface StoreState {
  /** The leader's name; null while none answers. */
  readonly leader: string | null;
  readonly term: number;
  readonly revision: number;
  readonly members: readonly MemberState[];
  readonly alarms: readonly string[];
}

export interface MemberState {
  readonly name: string;
  /** Hexadecimal. */
  readonly id: string;
  readonly role: 'leader' | 'follower' | 'learner' | 'down';
  /** Also known while it is down. */
  readonly isLearner?: boolean;
  /** Why it is down. */
  readonly error?: string;
  readonly version?: string;
  /** The newest log entry that it has applied. */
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

/** One write through the API, from the console's view. */
export interface Pulse {
  readonly ms: number;
  /** Why it did not succeed. */
  readonly error?: string;
}

export interface EventLine {
  readonly warning: boolean;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
  /** ISO 8601. */
  readonly lastSeen: string;
  /** The component that reported it. */
  readonly source: string;
}

/** An object with those that it owns. */
export interface TreeNode {
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  /** Its path in the Kubernetes API. */
  readonly path: string;
  readonly uid: string;
  /** ISO 8601. */
  readonly created: string;
  readonly deleting: boolean;
  /** What `kubectl get` prints of it, but for name and age. */
  readonly columns: readonly { readonly name: string; readonly value: string }[];
  /** The newest first. */
  readonly events: readonly EventLine[];
  readonly owned: readonly TreeNode[];
}

export interface ObjectTree {
  readonly roots: readonly TreeNode[];
  /** Resources that the user may not list. */
  readonly forbidden: readonly string[];
  /** Resources of which only the first objects are here, and how many there are, if the server reports it. */
  readonly truncated: readonly { readonly resource: string; readonly shown: number; readonly total?: number }[];
  /** Resources that could not be read, and why. */
  readonly failed: readonly { readonly resource: string; readonly why: string }[];
}

export interface ObjectView {
  readonly kind: string;
  readonly apiVersion: string;
  readonly name: string;
  readonly namespace: string;
  readonly resourceVersion: string;
  readonly yaml: string;
  /** Its values are masked unless the request has `reveal=true`. */
  readonly isSecret: boolean;
  readonly status: StatusSummary;
  readonly owners: readonly { readonly kind: string; readonly name: string; readonly path?: string }[];
  readonly events: readonly EventLine[];
}

export interface StatusSummary {
  readonly fields: readonly { readonly name: string; readonly value: string }[];
  readonly conditions: readonly { readonly type: string; readonly status: string; readonly detail: string }[];
}

export interface Version {
  readonly resourceVersion: string;
  readonly writers: readonly Writer[];
  readonly changes: readonly Change[];
  /** Changes beyond those listed. */
  readonly moreChanges: number;
  /** Nothing but the status changed, or what the server keeps itself. */
  readonly statusOnly: boolean;
}

/** An entry of managedFields that this version brought or renewed. */
export interface Writer {
  readonly manager: string;
  readonly operation: string;
  readonly subresource: string;
  /** ISO 8601; whole seconds. */
  readonly time: string;
}

/** A field that differs from the version before, as short JSON; absent: the field was not there. */
export interface Change {
  readonly path: string;
  readonly before?: string;
  readonly after?: string;
}

export interface History {
  /** The newest first. */
  readonly versions: readonly Version[];
  /**
   * Why it ends: `created`: the last one is the object's first version. `compacted`: the store has forgotten what was
   * before. `more`: older ones can be asked for.
   */
  readonly end: 'created' | 'compacted' | 'more';
}

export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed' | 'skipped';
  readonly text: string;
}

export interface Failure {
  readonly message: string;
}
