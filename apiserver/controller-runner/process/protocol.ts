import type { Scale } from '../../api/autoscaling/scale.ts';
import type { AccessAttributes, AccessDecision } from '../../authz/authorizer.ts';
import type { ApiClient, Credentials, Scales, ScaleTarget, ServedKind } from '../../controller-api/api-client.ts';
import type { EventFacts, EventSubject } from '../../controller-api/record.ts';
import { ApiError } from '../../errors.ts';
import type { Features } from '../../scheme/features.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import type { Unreadable } from '../../store/unreadable.ts';
import type { ObjectCalls, ObjectWrite, ResourceName } from '../object-calls.ts';
import type { QueueSamples } from '../queue-metrics.ts';

/** One end of the channel between the API server (the host) and the controllers' process (the guest). */
export interface Port<In, Out> {
  send(batch: Out): void;
  listen(listener: (batch: In) => void): void;
}

/** Messages of the host as JSON. The bodies follow each other in `bodies`; 0 in `sizes` means none. */
export interface HostBatch {
  readonly messages: readonly string[];
  readonly sizes: readonly number[];
  readonly bodies: Buffer;
}

/** Messages of the guest as JSON, and the number of batches that it has processed since the last. */
export interface GuestBatch {
  readonly messages: readonly string[];
  readonly acknowledged: number;
}

/** Messages are processed in order, so an answer follows all changes that the watch caches had when it was sent. */
export type HostMessage =
  | { readonly type: 'kind'; readonly resource: ResourceName; readonly kind: KindFacts | undefined }
  /** Follows the initial kinds. */
  | { readonly type: 'start'; readonly features: Features; readonly credentials: Omit<Credentials, 'issueLegacyToken'> }
  | { readonly type: 'lead'; readonly isPaused: boolean }
  | { readonly type: 'resign' | 'metrics' }
  | { readonly type: 'answer'; readonly id: number; readonly value?: unknown; readonly failure?: Failure }
  | ({ readonly type: 'precautions' } & Precautions)
  | FeedMessage;

/** The work of one controller on one key. */
export interface Task {
  readonly controller: string;
  readonly key: string;
  /** The resource of the object that the key names, if there is one. */
  readonly resource?: ResourceName | undefined;
}

export const idOfTask = ({ controller, key }: Task): string => `${controller} ${key}`;

/** The consequences of earlier failures. They are sent with every check, which also tests that the guest responds. */
export interface Precautions {
  /** The ids of the tasks that must not run. */
  readonly skipped: readonly string[];
  readonly isTraced: boolean;
}

/** The end of a guest. */
export interface Exit {
  readonly reason: string;
  /** The task whose code was running, if the guest was traced. */
  readonly task?: Task | undefined;
  /** Whether the cause may be unrelated to that task, as a signal from outside is. */
  readonly isExternal?: boolean;
}

/** The messages that keep one mirror equal to its watch cache. */
export type FeedMessage = { readonly feed: number } & (
  | /** The body is the served object or its summary. */ { readonly type: 'put' | 'delete'; readonly revision: number }
  /** Follows the initial objects, and each gap in the changes. */
  | {
      readonly type: 'state';
      readonly revision: number;
      readonly unreadable: readonly UnreadableObject[];
      readonly isSummarized: boolean;
    }
  /** Discards the objects of an initial state that was not completed. */
  | { readonly type: 'reset' }
  | { readonly type: 'closed' }
);

export interface UnreadableObject extends Unreadable {
  readonly namespace: string;
  readonly name: string;
}

export type GuestMessage =
  | { readonly type: 'call'; readonly id: number; readonly name: keyof HostCalls; readonly argument: unknown }
  | { readonly type: 'event'; readonly about: EventSubject; readonly component: string; readonly facts: EventFacts }
  | { readonly type: 'error'; readonly what: string; readonly failure: Failure }
  | { readonly type: 'metrics'; readonly samples: QueueSamples }
  | { readonly type: 'resigned' };

/** A served kind. The schema is omitted if the guest has it among its built-in kinds. */
export interface KindFacts extends Omit<ServedKind, 'schema'> {
  readonly schema: ServedKind['schema'] | undefined;
  readonly isNamespaced: boolean;
  readonly stored: boolean;
  readonly builtIn: boolean;
}

/** The top-level fields that a `change` has replaced or removed in one version of an object. */
export interface Edit {
  readonly resourceVersion: string;
  readonly replaced: JsonObject;
  readonly removed: readonly string[];
}

/** The requests that the host answers. Objects in the answers have no managedFields. */
export interface HostCalls extends Omit<ObjectCalls, 'update'> {
  /** Starts a feed. Its initial state precedes the answer. */
  follow(call: { readonly feed: number; readonly resource: ResourceName }): Promise<void>;
  waitFor(call: { readonly feed: number; readonly revision: number; readonly timeoutMs: number }): Promise<void>;
  waitFresh(call: { readonly feed: number }): Promise<void>;
  /** Writes the edit if it is for the stored version. Otherwise, returns the stored object. */
  edit(
    call: ObjectWrite & { readonly edit: Edit | undefined },
  ): Promise<{ readonly isWritten: boolean; readonly object: KubeObject }>;
  readScale(call: { readonly namespace: string; readonly target: ScaleTarget }): Promise<Scale>;
  writeScale(call: {
    readonly namespace: string;
    readonly target: ScaleTarget;
    readonly change: Parameters<Scales['write']>[2];
  }): Promise<void>;
  readAggregated: ApiClient['readAggregated'];
  authorize(attributes: AccessAttributes): Promise<AccessDecision>;
  issueLegacyToken: Credentials['issueLegacyToken'];
}

/** Sends a request to the host. Errors: those of the call. */
export type CallHost = <N extends keyof HostCalls>(
  name: N,
  argument: Parameters<HostCalls[N]>[0],
) => ReturnType<HostCalls[N]>;

/** An error as plain data. */
export interface Failure {
  readonly message: string;
  readonly stack: string | undefined;
  readonly status: Pick<ApiError, 'code' | 'reason' | 'details'> | undefined;
}

export function failureFrom(error: unknown): Failure {
  if (error instanceof ApiError) {
    const { message, code, reason, details } = error;
    return { message, stack: undefined, status: { code, reason, details } };
  }
  const { message, stack } = error instanceof Error ? error : { message: String(error), stack: undefined };
  return { message, stack, status: undefined };
}

export function errorFrom({ message, stack, status }: Failure): Error {
  if (status !== undefined) return new ApiError(status.code, status.reason, message, status.details);
  return Object.assign(new Error(message), stack === undefined ? {} : { stack });
}

/** Built-in resources that are large and that no workload controller reads. They are mirrored only on demand. */
const UNREAD = ['events', 'customresourcedefinitions'];

/** Reports whether a resource is loaded before the controllers start. They also read kinds that they do not watch. */
export const isMirrored = ({ builtIn, stored, plural }: Pick<KindFacts, 'builtIn' | 'stored' | 'plural'>): boolean =>
  builtIn && stored && !UNREAD.includes(plural);

export const pathOfResource = ({ group, version, plural }: ResourceName): string => `${group}/${version}/${plural}`;
