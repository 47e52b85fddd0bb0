import type { Body, Kind } from './kinds.ts';
import type { State } from './state.ts';

/** A name, or a number that selects among the existing objects. For Pods, only those that have not ended count. */
export type Target = string | number;

/** One request, which is sent to both clusters. */
export interface Write {
  readonly method: 'POST' | 'PATCH' | 'DELETE';
  readonly kind: Kind;
  readonly target?: Target;
  readonly subresource?: 'status' | 'eviction';
  readonly body: Body;
}

/** Writes after which the clusters settle. */
export interface Step {
  readonly writes: readonly Write[];
  /** How often the kubelets respond before the next step. A low number interrupts a rollout. */
  readonly rounds: number;
}

/** Writes that depend on a cluster's objects. Controllers race after them, so only the final state is compared. */
export interface Disturbance {
  readonly name: string;
  /** Returns batches of writes. The clusters come to rest after each. */
  readonly plan: (state: State) => readonly (readonly Write[])[];
  /** Whether the controllers are stopped until the last write. */
  readonly isUnattended?: boolean;
  /** Whether it ends only when the Pods of deleted nodes are gone. */
  readonly awaitsCollection?: boolean;
}

export interface Scenario {
  readonly family: string;
  readonly namespace: string;
  readonly steps: readonly Step[];
  /** Precedes the writes of the step with the number `before`. */
  readonly disturbance?: Disturbance & { readonly before: number };
}

/** Creates an object. */
export const create = (kind: Kind, name: string, { metadata, ...rest }: Body): Write => ({
  method: 'POST',
  kind,
  body: { metadata: { name, ...metadata }, ...rest },
});

/** Applies a strategic merge patch. */
export const patch = (kind: Kind, target: Target, body: Body): Write => ({ method: 'PATCH', kind, target, body });

/** Applies a strategic merge patch to the status. */
export const patchStatus = (kind: Kind, target: Target, status: Body): Write => ({
  ...patch(kind, target, { status }),
  subresource: 'status',
});

/** Deletes an object with the given DeleteOptions. */
export const remove = (kind: Kind, target: Target, body: Body = {}): Write => ({
  method: 'DELETE',
  kind,
  target,
  body,
});

/** Evicts a Pod, if its budget allows that. */
export const evict = (target: Target): Write => ({
  method: 'POST',
  kind: 'pods',
  target,
  subresource: 'eviction',
  body: { apiVersion: 'policy/v1', kind: 'Eviction' },
});
