import type { KubeObject } from '../apiserver/scheme/json.ts';

/** The responses of /keelson/v1. docs/backup/undo.md describes them. */

export type PointReport = {
  readonly revision: number;
  /** When the revision was written, if that is known. */
  readonly time?: string;
  readonly source: 'live' | 'archive';
};

export type ObjectName = {
  readonly group: string;
  readonly resource: string;
  readonly kind: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
};

export type VersionReport = PointReport & {
  /** `existed`: the oldest known version, whose predecessor is unknown. */
  readonly event: 'created' | 'undeleted' | 'changed' | 'terminating' | 'deleted' | 'existed';
  /** Absent for a deletion. */
  readonly object?: KubeObject;
};

export type HistoryReport = ObjectName & {
  /** Newest first. */
  readonly versions: readonly VersionReport[];
  readonly notes: readonly string[];
};

export type DiffReport = {
  readonly since: PointReport;
  readonly until: PointReport;
  /** A created object has no `before`, and a deleted one no `after`. */
  readonly objects: readonly (ObjectName & { readonly before?: KubeObject; readonly after?: KubeObject })[];
  readonly notes: readonly string[];
};

export type DeletedReport = {
  /** Newest first. */
  readonly objects: readonly (ObjectName & { readonly uid: string; readonly deleted: PointReport })[];
  readonly notes: readonly string[];
};

/** An effect that cannot be taken back. `kept` is the deletion of an object that asks to be kept. */
export type Harm = 'data-loss' | 'cascade' | 'rerun' | 'tokens' | 'empty-claims' | 'kept';

/** An object that a built-in controller deletes because of a write. */
export type Consequence = ObjectName & {
  /** Whether that depends on the controller's choice, or on time. */
  readonly isUncertain: boolean;
  /** Whether it has a controlling owner. */
  readonly isGenerated: boolean;
  readonly harms: readonly Harm[];
};

/** The forecast for one write. */
export type Consequences = {
  readonly consequences?: readonly Consequence[];
  /** The number of further objects, which the caller may not read. */
  readonly hidden?: number;
  /** The reasons for which the write is skipped. */
  readonly harms?: readonly Harm[];
};

/**
 * `restored`: written, or to be written in a dry run. `exists`: the same object is there. `conflict`: the name is
 * taken. `skipped`: it would not last, or do harm. `failed`: admission rejected it, or it cannot be read.
 */
export type Outcome = 'restored' | 'exists' | 'conflict' | 'skipped' | 'failed';

export type UndeleteReport = {
  /** The point whose state is restored; for a selection the earliest one, or the present if nothing is selected. */
  readonly point: PointReport;
  readonly dryRun: boolean;
  /** Conflicts prevent the undelete, so nothing is written. */
  readonly blocked: boolean;
  readonly objects: readonly (ObjectName &
    Consequences & {
      readonly uid: string;
      readonly outcome: Outcome;
      /** The reason for the outcome, and what had to be changed. */
      readonly notes: readonly string[];
    })[];
  /** What a selection has left out, and what to do about conflicts. */
  readonly notes: readonly string[];
};

/**
 * `keep`: a change stays. `skip`: reversing it would do harm. `blocked`: it cannot be reversed. `none`: the named object
 * has no change to reverse.
 */
export type RevertAction = 'update' | 'undelete' | 'delete' | 'keep' | 'skip' | 'blocked' | 'none';

/** Reports whether a step writes. */
export const isWrite = ({ action }: { readonly action: RevertAction }): boolean =>
  action === 'update' || action === 'undelete' || action === 'delete';

export type RevertStep = ObjectName &
  Consequences & {
    readonly action: RevertAction;
    readonly notes: readonly string[];
    /** The object to update or delete. */
    readonly current?: KubeObject;
    /** The body of an update. It is text, so that a client passes on integers of 64 bits unchanged. */
    readonly wanted?: string;
  };

export type RevertPlan = {
  readonly to: PointReport;
  readonly now: PointReport;
  /** The harms that the request has allowed. A client rejects a plan without it, which has no forecast. */
  readonly allowed?: readonly Harm[];
  /** In the order in which to perform them. */
  readonly steps: readonly RevertStep[];
  readonly notes: readonly string[];
};

/** Returns a resource's name as kubectl accepts it: `pods`, `deployments.apps`. */
export const resourceText = ({ group, resource }: Pick<ObjectName, 'group' | 'resource'>): string =>
  group === '' ? resource : `${resource}.${group}`;
