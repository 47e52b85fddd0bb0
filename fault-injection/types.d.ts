/** The published types of fault injection. Faults are plain JSON values. See docs/testing/faults.md. */

/** The faults of a cluster that was started with `faults: true`. */
export interface Faults {
  /** Returns the zero-based index of the store's leader. Waits for an election, and rejects after 30 seconds. */
  leader(): Promise<number>;
  /** Injects a fault, and resolves when it is in effect. Rejects with a TypeError if it is malformed. */
  inject(fault: Fault | (LostResponse & { readonly user: string }), onFired?: FaultHook): Promise<InjectedFault>;
  /** Short for `inject({ ...fault, user }, onFired)`. */
  aim(user: string, fault: ClientFault | LostResponse, onFired?: FaultHook): Promise<InjectedFault>;
  /** Short for `inject({ kind: 'kill', target })`. */
  kill(target?: Target): Promise<InjectedFault>;
  /** Short for `inject({ kind: 'partition', target })`. */
  partition(target?: Target): Promise<InjectedFault>;
  /** Heals all faults, and resolves when every instance serves again. Rejects with the error of a hook that failed. */
  heal(): Promise<void>;
  /** Resolves when every instance that is neither killed nor frozen serves. It heals nothing. */
  ready(): Promise<void>;
  /** Returns the faults that are in effect or waiting for a request, oldest first. */
  active(): readonly ActiveFault[];
  /** Returns when faults were injected, fired and healed: the last 10,000 events, oldest first. */
  events(): readonly FaultEvent[];
  /** Returns the last 10,000 requests of a user, or of each user, in the order of their arrival. */
  requests(user?: string): readonly RecordedRequest[];
  /** Calls `listener` when a request has its result, or a watch starts. The returned function unsubscribes. */
  onRequest(listener: (request: RecordedRequest) => void): () => void;
  /** Returns one etcd endpoint per member. Requests to them are recorded as `user`'s, and get that user's faults. */
  etcdEndpointsOf(user: string): Promise<readonly string[]>;
}

export type Fault = ControlPlaneFault | (ClientFault & { readonly user: string });

/** Instances, by role or by zero-based index. An instance is a store member and its API server. */
export type Target = 'leader' | 'follower' | 'all' | number | readonly number[];

export interface Lasting {
  /** Heals the fault after this many milliseconds. Default: it lasts until it is healed. */
  readonly forMs?: number;
}

/** The default target is the leader. */
export type ControlPlaneFault =
  /** Crashes instances: connections are reset, and nothing is drained. Healing starts them again. */
  | ({ readonly kind: 'kill'; readonly target?: Target } & Lasting)
  /** Suspends instances: their connections stay open and silent. */
  | ({ readonly kind: 'freeze'; readonly target?: Target } & Lasting)
  /** Separates the targets' store members from the others; with `all`, each from each. Clients still reach them. */
  | ({ readonly kind: 'partition'; readonly target?: Target } & Lasting)
  /** Kills instances, followers first, until fewer than a majority run. */
  | ({ readonly kind: 'lose-quorum' } & Lasting)
  /** Leaves instances too little disk space, so that the store rejects writes that add data. */
  | ({ readonly kind: 'fill-disk'; readonly target?: Target } & Lasting)
  /** Stops instances cleanly and starts them again, one at a time. */
  | { readonly kind: 'restart'; readonly target?: Target }
  /** Discards the store's history before the current revision. */
  | { readonly kind: 'compact' }
  /** Takes the snapshot that `restore` returns to. */
  | { readonly kind: 'backup' }
  /** Kills all instances and restores the last `backup`. With `bumpRevision: 0`, revisions go backwards. */
  | { readonly kind: 'restore'; readonly bumpRevision?: number };

/** Selects requests. An absent field matches every request. */
export interface Match {
  /** A Kubernetes verb, an etcd method in lower case (`txn`), `write` or `read`. */
  readonly verb?: string | readonly string[];
  /** The API group; '' is the core group. */
  readonly group?: string;
  /** The plural name: `configmaps`. */
  readonly resource?: string;
  /** '' matches only the object itself. */
  readonly subresource?: string;
  readonly namespace?: string;
  /** The object's name, or the first key of an etcd request. A trailing `*` matches any suffix. */
  readonly name?: string;
}

/** Selects among the matching requests, which are counted from the injection, across all instances. */
export interface Count {
  /** The first match that is hit, from 1. Default: 1. */
  readonly nth?: number;
  /** How many consecutive matches are hit. Default: 1. */
  readonly times?: number | 'always';
}

export type ClientFault = Lasting &
  /** Applies a write, then resets its stream or returns a timeout. Counts only successful writes. */
  (
    | ({ readonly kind: 'lose-response'; readonly as?: 'reset' | 'timeout' } & Match & Count)
    /** Applies a write, and delivers its response once the hook has finished. Counts only successful writes. */
    | ({ readonly kind: 'after-write' } & Match & Count)
    /** Rejects a request without applying it. Without `verb`, 409 hits only updates and patches. */
    | ({
        readonly kind: 'error';
        readonly code: ErrorCode;
        readonly retryAfterSeconds?: number;
        /** Hits only requests that a real server can answer with `code`, and sends its response. Not for 409. */
        readonly realistic?: boolean;
      } & Match &
        Count)
    /** Stores an object again, unchanged, just before a write to it. The server decides whether the write fails. */
    | ({ readonly kind: 'conflict' } & Match & Count)
    /** Holds a request before it is applied, for `ms` or until the fault is healed. */
    | ({ readonly kind: 'delay'; readonly ms?: number } & Match & Count)
    /** Holds back the events of open and new watches, each for `ms` or all until the fault is healed. */
    | ({ readonly kind: 'delay-watch'; readonly ms?: number } & Omit<Match, 'verb'>)
    /** Breaks the open watches, or else the next one. Events that were held back are dropped. */
    | ({ readonly kind: 'cut-watch' } & Omit<Match, 'verb'>)
    /** Like `cut-watch`, with 410 Gone (etcd: compacted). Resuming fails too, until the user has listed again. */
    | ({ readonly kind: 'expire-watch' } & Omit<Match, 'verb'>)
    /** Serves reads that allow stale data as of `revision`, by default that of the injection. Counts only those. */
    | ({ readonly kind: 'stale-read'; readonly revision?: number } & Match & Count)
    /** Nothing passes between the user and the cluster. Healing resets the requests and watches that were waiting. */
    | { readonly kind: 'cut-off' }
  );

/** The former name of `lose-response`. Results always have the current one. */
export type LostResponse = Omit<Extract<ClientFault, { kind: 'lose-response' }>, 'kind'> & {
  readonly kind: 'lost-response';
};

export type ErrorCode = 403 | 409 | 429 | 500 | 503 | 504;

/** Called when a client fault hits a request. Except for watches, the request waits for the returned promise. */
export type FaultHook = (request: RecordedRequest) => unknown;

export interface ActiveFault {
  readonly id: number;
  readonly fault: Fault;
  /** A one-line description. */
  readonly text: string;
  /** The indexes of the instances that a control-plane fault hit. */
  readonly masters: readonly number[];
  /** How many requests a client fault has hit so far; 1 for a control-plane fault. */
  readonly fired: number;
  /** Present if the fault could not fire when it was injected, for example because no such resource was served. */
  readonly warning?: string;
}

export interface InjectedFault extends ActiveFault {
  /** Ends this fault. Further calls do nothing. It does not wait for restarted instances to be ready. */
  heal(): Promise<void>;
}

export interface FaultEvent {
  /** Unix time in milliseconds. */
  readonly atMs: number;
  readonly type: 'injected' | 'fired' | 'healed';
  /** The fault's ID. */
  readonly id: number;
  readonly fault: Fault;
  readonly text: string;
  /** For `fired`, the ID of the request. */
  readonly request?: number;
}

/** A request. Fields that do not apply are ''. Bodies are not recorded. */
export interface RecordedRequest {
  readonly id: number;
  readonly user: string;
  readonly api: 'kubernetes' | 'etcd';
  /** The index of the instance that received it. */
  readonly master: number;
  /** Unix time in milliseconds of its arrival, and of its end. */
  readonly atMs: number;
  readonly endMs?: number;
  readonly verb: string;
  /** Whether it asks for a change. A dry run does not. */
  readonly isWrite: boolean;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  /** The object's name (for a create, the one that it got), an etcd request's first key, or a non-resource path. */
  readonly name: string;
  readonly generateName?: string;
  /** The HTTP status, even if the response was lost. An etcd call has 200 or its error's HTTP equivalent. */
  readonly code?: number;
  /** The resourceVersion in the response to a write, or the revision in an etcd response. */
  readonly revision?: number;
  /** Present once a write has its result, if it depended on the object's resourceVersion. */
  readonly isConditional?: true;
  /** The IDs of the faults that hit it. */
  readonly faults: readonly number[];
}
