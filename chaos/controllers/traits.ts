/** What the two children of an App can be. The cluster assigns values to all but the first two. */
export const CHILD_KINDS = ['ConfigMap', 'Secret', 'ClusterIP', 'NodePort', 'LoadBalancer', 'Pod', 'Claim'] as const;
export type ChildKind = (typeof CHILD_KINDS)[number];

/** An App always has its main child, and its extra child while `spec.extra` is true. */
export type Role = 'main' | 'extra';

/** The ways in which correct controllers differ. */
export interface Traits {
  /**
   * `level`: every event leads to a full comparison, and ends a backoff. `edge`: only a new generation leads to work on
   * the children, an annotation records that it is done, and events wait for a backoff.
   */
  readonly trigger: 'level' | 'edge';
  /** With `cache`, only creations and deletions are preceded by a read from the server. */
  readonly reads: 'cache' | 'server';
  readonly writes: 'update' | 'patch' | 'locked-patch' | 'apply';
  /** `sweep`: the controller deletes the children whose App no longer exists. */
  readonly cleanup: 'owner-references' | 'finalizer' | 'sweep';
  readonly children: Readonly<Record<Role, { readonly kind: ChildKind; readonly hasGeneratedName: boolean }>>;
  readonly first: Role;
  /** Whether a failed write to one child still lets the controller write the other. */
  readonly continuesAfterError: boolean;
  /** The first pause after an error. It doubles up to a minute. */
  readonly backoffMs: number;
  /** The pause before an informer lists or watches again. */
  readonly reconnectMs: number;
  /** With an election there are two replicas. `onLoss` is what a leader does when it cannot renew its Lease. */
  readonly election: { readonly leaseSeconds: number; readonly onLoss: 'exit' | 'stand-by' } | undefined;
  /** A time or a counter in each App's status, or a counter in a ConfigMap of the controller. */
  readonly periodic: { readonly writes: 'time' | 'counter' | 'own-counter'; readonly everyMs: number } | undefined;
  readonly recordsEvents: boolean;
  /** Whether the status has `Ready`, and other conditions that a restart can skip. */
  readonly hasConditions: boolean;
  /** Whether the status has a copy of the main child's resourceVersion. */
  readonly copiesVersion: boolean;
  /** Whether each App gets one Job, which is deleted again. */
  readonly migrates: boolean;
  readonly nodes: number;
}
