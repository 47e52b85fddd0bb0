import type { ResourceDefinition } from '../registry/definition.ts';
import type { NamespacePrecondition } from '../registry/namespace-precondition.ts';
import type { DeleteOptions } from '../registry/registry.ts';
import type { RequestContext } from '../request.ts';
import type { WantedKind } from '../scheme/decode.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { Reinvocation } from './reinvocation.ts';

/** A write, or a connection, that is to be admitted. */
export interface AdmissionRequest {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  readonly definition: ResourceDefinition;
  readonly subresource: string;
  /** The kind of `object` and `oldObject` if it is not the definition's: Scale, Eviction, PodExecOptions. */
  readonly kind?: WantedKind | undefined;
  readonly namespace: string;
  readonly name: string;
  /** Mutable for mutate(); undefined with DELETE. */
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
  readonly dryRun: boolean;
  /** How a client wants the object deleted; with DELETE. */
  readonly deletion?: DeleteOptions | undefined;
  readonly context: RequestContext;
  /**
   * Set by the plugin that judges the namespace of a new object: the object is only created while the namespace is in
   * that state.
   */
  namespacePrecondition?: NamespacePrecondition;
  /** Set by the chain. Tracks whether webhooks and policies are called again. */
  reinvocation?: Reinvocation;
  /**
   * With validate: steps that are run when the write does not happen after all (its name is taken, the object has
   * changed).
   */
  readonly undo?: (() => Promise<void>)[];
}

/** One plugin of the chain. It rejects a request by throwing ApiError (403 Forbidden by default). */
export interface AdmissionPlugin {
  readonly name: string;
  mutate?(request: AdmissionRequest): Promise<void>;
  validate?(request: AdmissionRequest): Promise<void>;
}

/** The chain in force, in order: every mutate, then every validate. */
export interface Admission {
  mutate(request: AdmissionRequest): Promise<void>;
  validate(request: AdmissionRequest): Promise<void>;
}
