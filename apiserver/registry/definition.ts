import type { Dependencies, Dependency } from '../dependency.ts';
import type { FieldError } from '../errors.ts';
import type { RequestContext, Verb } from '../request.ts';
import type { Availability, Features } from '../scheme/features.ts';
import type { Json, JsonObject, KubeObject } from '../scheme/json.ts';
import type { RemoteConverter } from '../scheme/remote-conversion.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Steps } from '../scheme/steps.ts';
import type { SummaryRules } from '../scheme/summary-rules.ts';
import type { Wording } from '../scheme/value-rules.ts';
import type { Column } from './column.ts';
import type { Subresource } from './subresource.ts';

export interface ReserveOptions {
  readonly dryRun: boolean;
  /** Receives what the allocations rely on. */
  readonly dependencies?: Dependencies | undefined;
}

/** Resources that an object allocated from a shared pool. Neither function fails. */
export interface Reservation {
  /** Called after the object is written. Releases the allocations that it no longer needs. */
  keep(): Promise<void>;
  /** Called if the object is not written. Releases its new allocations. */
  undo(): Promise<void>;
}

/**
 * The metadata checks that a kind runs itself. kube-apiserver also runs both checks on every update, so a kind's own
 * checks report the same causes again. Only the kind's own checks apply its rules for names and finalizers.
 */
export interface MetadataChecks {
  readonly onCreate: boolean;
  readonly onUpdate: readonly ('create' | 'update')[];
  /** The checks for every subresource that writes the object. */
  readonly onStatus: readonly ('create' | 'update')[];
  readonly finalizersNeedDomain: boolean;
  /** The error for an owner reference has its index. */
  readonly indexesOwners?: boolean;
}

/**
 * The rules specific to a resource. Absent fields use the common behavior.
 * Source: apiserver rest.RESTCreateStrategy and related interfaces.
 */
export interface Strategy {
  /** Whether a PUT creates an object that does not exist, as for Leases and Events. */
  readonly allowCreateOnUpdate?: boolean;
  /**
   * Whether a PUT without resourceVersion is accepted, as for most built-in kinds but not custom resources. Default
   * true.
   */
  readonly allowUnconditionalUpdate?: boolean;
  /** Returns the parts whose change increments `metadata.generation`. Absent if the kind has no generation. */
  readonly generationOf?: (object: KubeObject) => Json | undefined;
  /** The generation of a new object. With 0, it has none until its first change. Default 1. */
  readonly firstGeneration?: 0 | 1;
  /** The generation also counts a change to fields that `prepareForUpdate` then drops. */
  readonly countsDroppedFields?: boolean;
  /** Modifies the new object in place before validation, for example to drop the status or set server-owned fields. */
  readonly prepareForCreate?: (object: KubeObject, context: RequestContext | undefined, nowMs: number) => void;
  readonly prepareForUpdate?: (object: KubeObject, old: KubeObject, nowMs: number) => void;
  /**
   * Allocates from shared pools (addresses and ports of Services) and fills in the object, before it is prepared and
   * validated. A dry run allocates nothing. Errors: ApiError. Source: generic registry BeginCreate, BeginUpdate.
   */
  readonly reserve?: (object: KubeObject, old: KubeObject | undefined, options: ReserveOptions) => Promise<Reservation>;
  /** Called after the object is removed, to release its allocations. Does not fail. */
  readonly released?: (object: KubeObject) => Promise<void>;
  /** Applies defaults beyond those of the schema, in place. Runs on requests and on reads of stored objects. */
  readonly defaults?: (object: KubeObject) => void;
  /** Fills in what a stored object lacks because it is older than a field. Runs on reads only, after the defaults. */
  readonly completeStored?: (object: KubeObject) => void;
  /** Whether an earlier release had fewer defaults, so that even what Keelson has stored needs them on reads. */
  readonly hasNewDefaults?: boolean;
  /** Called after an update has been written, also through a subresource. Does not fail. */
  readonly updated?: (object: KubeObject, old: KubeObject) => void;
  readonly validate?: (object: KubeObject) => readonly FieldError[];
  readonly validateUpdate?: (object: KubeObject, old: KubeObject) => readonly FieldError[];
  /**
   * Validation that may take long, and runs last. A custom resource's CEL rules run on every change, unless schema errors
   * prevent their evaluation. Those of a built-in kind do not run for subresources.
   */
  readonly rules?: (
    object: KubeObject,
    old: KubeObject | undefined,
    warn?: (text: string) => void,
  ) => Steps<readonly FieldError[]>;
  /** `validateUpdate` checks the whole object, so `validate` is not run before it. */
  readonly validatesUpdatesWhole?: boolean;
  /** A rejection lists equal causes once. */
  readonly hasDistinctCauses?: boolean;
  /** Defaults to the checks for custom resources. */
  readonly metadataChecks?: MetadataChecks;
  /**
   * The fields that writes to the main resource do not change, and so do not assign to a manager. Default: the status.
   */
  readonly resetFields?: readonly string[];
  /** Sent to clients that delete without a propagation policy. */
  readonly deletionWarning?: string;
  /** Validates `metadata.name`. By default it must be a DNS subdomain. */
  readonly validateName?: (name: string, prefix: boolean) => readonly string[];
  readonly warnings?: (object: KubeObject, old: KubeObject | undefined) => readonly string[];
  /** Returns the number of seconds after which the object expires. Used for Events. */
  readonly ttlSeconds?: (object: KubeObject) => number;
  /** For kinds that are not stored (reviews, token requests): returns the response to a create. */
  readonly virtualCreate?: (object: KubeObject, context: RequestContext) => Promise<KubeObject>;
  /**
   * Called before a deletion; may change the object or throw. Returns true when the object must stay, with a
   * deletionTimestamp, until a later request removes it (namespaces).
   */
  readonly beginDeletion?: (object: KubeObject, nowMs: number) => boolean;
  /**
   * Returns the seconds between a graceful deletion (Pods) and removal; 0 removes immediately. `requested` is the
   * client's value. If absent, removal is immediate.
   * Source: rest.RESTGracefulDeleteStrategy.
   */
  readonly gracePeriodSeconds?: (object: KubeObject, requested: number | undefined) => number;
  /**
   * The default policy for dependents if neither the deletion nor a finalizer sets one. If absent, they are deleted.
   * `None`: the resource has no dependents, and its deletions never wait for any (events). Source:
   * rest.GarbageCollectionDeleteStrategy.
   */
  readonly dependents?: 'Orphan' | 'None';
  /**
   * A deletion that removes the object returns it instead of a Status. Source: the stores of kube-apiserver with
   * ReturnDeletedObject.
   */
  readonly returnsDeleted?: boolean;
  /**
   * Reports whether this update removes an object that is being deleted. By default it does if deletionTimestamp is set
   * and no finalizers remain.
   */
  readonly isFinalized?: (object: KubeObject) => boolean;
}

/** A part of the control plane. */
export interface Component {
  readonly name: string;
  /** The component's error, or undefined if it is healthy. */
  readonly problem: string | undefined;
}

/** An older version of a kind in which a kube-apiserver may have stored objects. */
export interface StoredVersion {
  /** Its shape, if that differs from the current version's in JSON names or protobuf numbers. */
  readonly schema?: Schema;
  /** Converts a decoded object to the current version, except for its apiVersion. May mutate its argument. */
  readonly upgrade?: (object: KubeObject) => KubeObject;
}

/** How undelete treats the objects of a built-in kind. */
export interface UndeleteRules<T = KubeObject> {
  /**
   * Kinds that others need are restored first, in the order of these names. Kinds that measure or restrict others are
   * `last`. By default, an object is restored between the two, after its dependents.
   */
  readonly wave?: 'containers' | 'prerequisites' | 'data' | 'services' | 'last';
  /** Reports whether the control plane removes or creates such an object by itself, although it has no controller. */
  readonly isRoutine?: (object: T) => boolean;
}

/** One served version of a built-in or custom resource. */
export interface ResourceDefinition {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly listKind: string;
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly scope: 'Namespaced' | 'Cluster';
  readonly verbs: readonly Verb[];
  readonly schema: Schema;
  /** The version objects are stored in; convert() is applied to and from it. */
  readonly storageVersion: string;
  /**
   * The versions that are not served but may be in a store, with their group if it differs (`extensions/v1beta1`). `{}`
   * differs only in its name. A kube-apiserver stores a kind in its beta version until one release after it became
   * stable, and never rewrites an object on its own.
   */
  readonly olderVersions?: Readonly<Record<string, StoredVersion>>;
  /** The schemas of all versions that a custom resource's CRD names, served or not, by apiVersion. */
  readonly versionSchemas?: ReadonlyMap<string, Schema>;
  /**
   * The group of the stored form if it differs (events.k8s.io is stored as core v1); convert() then uses the object's
   * apiVersion.
   */
  readonly storageGroup?: string;
  /**
   * Converts an object between served versions in place and returns it. By default only apiVersion changes (conversion
   * strategy None).
   */
  readonly convert?: (object: KubeObject, toVersion: string) => KubeObject;
  /**
   * Set if another server converts between versions. `convert` then calls it, and each version has its own watch cache.
   */
  readonly converter?: RemoteConverter;
  /**
   * The key below the prefix, without leading or trailing slashes: `configmaps`, `acme.io/widgets`. Objects are stored
   * at <prefix>/<storagePath>/[<ns>/]<name>.
   */
  readonly storagePath: string;
  readonly subresources: readonly Subresource[];
  readonly columns: readonly Column[];
  /** Returns the conditions of an object's Table row, such as for completed Pods. Source: meta/v1 TableRowCondition. */
  readonly rowConditions?: (object: KubeObject) => readonly JsonObject[];
  /** Field selectors beyond metadata.name and metadata.namespace. */
  readonly fieldSelectors: Readonly<Record<string, (object: KubeObject) => string>>;
  /** Those of `fieldSelectors` that are the string at their own path. Selecting by them decodes no object. */
  readonly textFields?: readonly string[];
  /** The text fields that a large cache indexes in advance, because the first list would take seconds otherwise. */
  readonly indexedFields?: readonly string[];
  /** Set for a kind that holds users' data. Controllers then see only summaries, as they do of custom resources. */
  readonly summary?: SummaryRules;
  /** Returns the error for any other field, for kinds with their own message. */
  readonly unknownFieldSelector?: (field: string) => string;
  /** `metadata.namespace` is not a selectable field (some cluster-scoped kinds). */
  readonly rejectsNamespaceSelector?: boolean;
  /**
   * Annotations that a kube-apiserver keeps in fields of its internal types. They are omitted from the metadata of
   * Table rows.
   */
  readonly internalAnnotations?: readonly string[];
  readonly strategy: Strategy;
  readonly undelete?: UndeleteRules;
  /**
   * False for kinds without metadata or storage (SubjectAccessReview …): verbs is ['create'] and strategy.virtualCreate
   * is set.
   */
  readonly stored: boolean;
  /** Computes the objects for each request from the state of the control plane, for the legacy `componentstatuses`. */
  readonly compute?: (components: readonly Component[]) => readonly KubeObject[] | Promise<readonly KubeObject[]>;
  /** Forwards a POST to a subresource of the object named in the body. Used for the legacy `bindings` resource. */
  readonly createdThrough?: { readonly plural: string; readonly subresource: string };
  /** True for kinds whose schema includes protobuf field information. */
  readonly builtIn: boolean;
  /** When a built-in kind is served. Default: always. */
  readonly availability?: Availability | undefined;
  /** Returns a built-in kind with the settings that depend on a server's release or gates. */
  readonly variantFor?: (features: Features) => ResourceDefinition;
  /** For custom resources: the served release's wording of schema errors. */
  readonly wording?: Wording;
  /**
   * Its CRD is being deleted: objects can be changed and removed, not created. `verbs` then holds the verbs that
   * discovery lists, which are fewer than those allowed.
   */
  readonly terminating?: boolean;
  /** The state of the CRD from which a served definition was derived. */
  readonly source?: Dependency;
  /** The text of the Warning header, if this version is deprecated. */
  readonly deprecationWarning?: string;
  /** Whether strategic merge patches are accepted, as for built-in kinds. */
  readonly strategicMerge: boolean;
}

/** The input of `defineResource`. Fields that have a common default are optional. */
export type ResourceInput = Pick<ResourceDefinition, 'group' | 'version' | 'kind' | 'plural' | 'scope' | 'schema'> &
  Partial<ResourceDefinition>;

/** Fills the common defaults of a built-in resource. */
export function defineResource(input: ResourceInput): ResourceDefinition {
  return {
    listKind: `${input.kind}List`,
    singular: input.kind.toLowerCase(),
    shortNames: [],
    categories: [],
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    storageVersion: input.version,
    storagePath: input.plural,
    subresources: [],
    columns: [],
    fieldSelectors: {},
    strategy: {},
    stored: true,
    builtIn: true,
    strategicMerge: true,
    ...input,
  };
}

export type { JsonObject, KubeObject };
