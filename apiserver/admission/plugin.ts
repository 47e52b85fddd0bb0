import type { Pacer } from '../../io/pacer.ts';
import type { Charge } from '../registry/charge.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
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
  /** The client's delete options; set only for DELETE. */
  readonly deletion?: DeleteOptions | undefined;
  readonly context: RequestContext;
  /** Divides the work of the plugins into slices. Without it they never pause. */
  readonly pacer?: Pacer;
  /** Set by the quota plugin, and stored in one transaction with the object. */
  charge?: Charge;
  /** Set by the chain. Tracks whether webhooks and policies are called again. */
  reinvocation?: Reinvocation;
}

/** One plugin of the chain. It rejects a request by throwing ApiError (403 Forbidden by default). */
export interface AdmissionPlugin {
  readonly name: string;
  /**
   * The only endpoints whose requests the plugin acts on, such as `pods`, `pods/resize` or `ingresses.networking.k8s.io`.
   * The chain skips it for others. Default: all.
   */
  readonly endpoints?: readonly string[];
  mutate?(request: AdmissionRequest): Promise<void>;
  validate?(request: AdmissionRequest): Promise<void>;
}

/** The active admission chain: every mutate in order, then every validate. */
export interface Admission {
  mutate(request: AdmissionRequest): Promise<void>;
  validate(request: AdmissionRequest): Promise<void>;
}
