import type { Clock } from '../../io/interfaces.ts';
import type { KeyPair } from '../../pki/certificate.ts';
import type { Scale } from '../api/autoscaling/scale.ts';
import type { Simulation } from '../api/cluster-objects.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { PodLog, Written } from '../registry/subresource.ts';
import type { Features } from '../scheme/features.ts';
import type { EncodedObjects, Informers } from './informer.ts';
import type { Program } from './programs.ts';
import type { ControllerRecord } from './record.ts';

/** Controllers and kinds that the caller of an API server adds to it. */
export interface Extension {
  /** Set if it runs simulated nodes, whose Pods cannot serve webhooks or aggregated APIs. */
  readonly simulation?: Simulation | undefined;
  /** Serves the logs of Pods on simulated nodes. */
  readonly podLog?: PodLog;
  /** Called once for each time that the server leads. A standby may call it long before. */
  controllers(client: ApiClient): readonly ExtensionController[];
  /** Called once, before the server serves any kind. */
  kinds(client: ApiClient): readonly ComputedKind[];
}

/** A container's log, as `podLog` returns it. */
export type ContainerLog = Written;

export interface ExtensionController {
  readonly record: ControllerRecord;
  /** The controller pauses while this program holds its lease in kube-system. */
  readonly yieldsTo?: Program;
}

/** A kind from `defineKind` whose objects are computed for each request instead of stored. */
export type ComputedKind = ResourceDefinition;

/** An extension's access to the API. Objects of built-in kinds are written through the `Tools` of a record. */
export interface ApiClient {
  readonly features: Features;
  readonly informers: Informers;
  readonly discovery: Discovery;
  /** Returns the objects of a stored, namespaced resource, built-in or custom; undefined if there is no such resource. */
  namespacedObjects(group: string, plural: string): EncodedObjects | undefined;
  /** Asks the store whether a CRD exists. Unlike `Tools.live`, it starts no cache of all CRDs. Errors: ApiError. */
  hasCrd(name: string): Promise<boolean>;
  readonly scales: Scales;
  /** Returns the body of an aggregated server's response; undefined if no APIService matches. Errors: ApiError. */
  readonly readAggregated: (read: AggregatedRead) => Promise<string | undefined>;
  /** Answers like a SubjectAccessReview. */
  readonly authorizer: Pick<Authorizer, 'authorize'>;
  readonly credentials: Credentials;
  readonly clock: Clock;
}

/** A GET within one namespace of an aggregated API. */
export interface AggregatedRead {
  /** Selects the user, as for a record. */
  readonly component: string;
  readonly group: string;
  /** In order of preference. */
  readonly versions: readonly string[];
  readonly namespace: string;
  /** The resource, and optionally a name and a subresource, not encoded. */
  readonly segments: readonly string[];
  /** Empty values are left out. */
  readonly query: Readonly<Record<string, string>>;
}

/** The kinds that are served at present. */
export interface Discovery {
  lookup(group: string, version: string, plural: string): ServedKind | undefined;
  lookupKind(group: string, version: string, kind: string): ServedKind | undefined;
}

export interface ServedKind extends Pick<ResourceDefinition, 'group' | 'version' | 'kind' | 'plural' | 'schema'> {
  readonly subresources: readonly { readonly name: string }[];
}

/** The `scale` subresource of any kind. Errors: ApiError; 404 when the kind has none. */
export interface Scales {
  read(namespace: string, target: ScaleTarget): Promise<Scale>;
  /** Writes as the service account `component`. */
  write(namespace: string, target: ScaleTarget, change: { replicas: number; component: string }): Promise<void>;
}

export interface ScaleTarget {
  readonly kind: string;
  readonly name: string;
  readonly apiVersion?: string | undefined;
}

/** The keys that kube-controller-manager gets from its flags. */
export interface Credentials {
  /** Signs certificates that the server accepts. Undefined if another program has the key. */
  readonly signingCa: KeyPair | undefined;
  readonly rootCaPem: string;
  /** `rootCaPem` is only the serving certificate: it must not replace a CA that has signed it. */
  readonly isRootCaFallback?: boolean | undefined;
  /** Issues the non-expiring token of a Secret of type kubernetes.io/service-account-token. */
  issueLegacyToken(subject: {
    readonly namespace: string;
    readonly secret: string;
    readonly account: { readonly name: string; readonly uid: string };
  }): Promise<string>;
}
