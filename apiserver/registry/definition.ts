import type { FieldError } from '../errors.ts';
import type { RequestContext, Verb } from '../request.ts';
import type { Json, JsonObject, KubeObject } from '../scheme/json.ts';
import type { RemoteConverter } from '../scheme/remote-conversion.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Column } from './column.ts';
import type { Subresource } from './subresource.ts';

/** Resources that an object got from a shared pool. Neither function fails. */
export interface Reservation {
  /** Called after the object is written. Releases the allocations that it no longer needs. */
  keep(): Promise<void>;
  /** Called if the object is not written. Releases its new allocations. */
  undo(): Promise<void>;
}

/**
 * The checks of metadata that a kind runs itself. kube-apiserver also runs both checks on every update, so a kind's own
 * repeat their causes; only its own apply the kind's rules for names and finalizers.
 */
export interface MetadataChecks {
  readonly onCreate: boolean;
  readonly onUpdate: readonly ('create' | 'update')[];
  /** For every subresource that writes the object. */
  readonly onStatus: readonly ('create' | 'update')[];
  readonly finalizersNeedDomain: boolean;
}

/**
 * The rules that are particular to a resource; everything absent is the common rule (apiserver rest.RESTCreateStrategy
 * and its kin).
 */
export interface Strategy {
  /** PUT of a name that does not exist creates it (leases, events …). */
  readonly allowCreateOnUpdate?: boolean;
  /** PUT without resourceVersion is taken (most built-ins yes, CRs no). Default true. */
  readonly allowUnconditionalUpdate?: boolean;
  /** Returns the parts whose change increments `metadata.generation`. Absent if the kind has no generation. */
  readonly generationOf?: (object: KubeObject) => Json | undefined;
  /** 0: a new object has no generation, its first change gives it one. Default 1. */
  readonly firstGeneration?: 0 | 1;
  /** The generation also counts a change to fields that `prepareForUpdate` then drops. */
  readonly countsDroppedFields?: boolean;
  /** Changes the new object before validation (drops status, fills in server-owned fields). Mutates. */
  readonly prepareForCreate?: (object: KubeObject, context: RequestContext | undefined, nowMs: number) => void;
  readonly prepareForUpdate?: (object: KubeObject, old: KubeObject, nowMs: number) => void;
  /**
   * Allocates from shared pools (addresses and ports of Services) and fills in the object, before it is prepared and
   * validated. A dry run allocates nothing. Errors: ApiError. Source: generic registry BeginCreate, BeginUpdate.
   */
  readonly reserve?: (
    object: KubeObject,
    old: KubeObject | undefined,
    options: { readonly dryRun: boolean },
  ) => Promise<Reservation>;
  /** Called after the object is removed, to release its allocations. Does not fail. */
  readonly released?: (object: KubeObject) => Promise<void>;
  /** Defaults beyond the schema's `default`s. Mutates. Run on requests and on reads of stored objects. */
  readonly defaults?: (object: KubeObject) => void;
  readonly validate?: (object: KubeObject) => readonly FieldError[];
  readonly validateUpdate?: (object: KubeObject, old: KubeObject) => readonly FieldError[];
  /** Rules in CEL, of custom resources: run when the schema finds nothing that would confuse them, for every change. */
  readonly rules?: (object: KubeObject, old: KubeObject | undefined) => readonly FieldError[];
  /** `validateUpdate` judges the whole object, so `validate` is not run before it. */
  readonly validatesUpdatesWhole?: boolean;
  /** Absent: those of custom resources. */
  readonly metadataChecks?: MetadataChecks;
  /** The fields that writes to the main resource do not change, and so give no manager. Default: the status. */
  readonly resetFields?: readonly string[];
  /** Sent to clients that delete without a propagation policy. */
  readonly deletionWarning?: string;
  /** How `metadata.name` is judged; default: DNS subdomain. */
  readonly validateName?: (name: string, prefix: boolean) => readonly string[];
  readonly warnings?: (object: KubeObject, old: KubeObject | undefined) => readonly string[];
  /** Seconds after which the object expires (events). */
  readonly ttlSeconds?: (object: KubeObject) => number;
  /** For kinds that are not stored (reviews, token requests): returns the response to a create. */
  readonly virtualCreate?: (object: KubeObject, context: RequestContext) => Promise<KubeObject>;
  /**
   * Called before a deletion; may change the object or throw. Returns true when the object must stay, with a
   * deletionTimestamp, until a later request removes it (namespaces).
   */
  readonly beginDeletion?: (object: KubeObject, nowMs: number) => boolean;
  /**
   * The resource is deleted gracefully (pods): seconds from the request to removal, 0 for immediately. `requested` is
   * what the client asked for. Absent: removal is immediate. Source: rest.RESTGracefulDeleteStrategy.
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
  /** An object that is being deleted may go at this update (default: deletionTimestamp set and no finalizers). */
  readonly isFinalized?: (object: KubeObject) => boolean;
}

/** A part of the control plane. */
export interface Component {
  readonly name: string;
  /** The error of the component; undefined: it is healthy. */
  readonly problem: string | undefined;
}

/** One served version of a resource. Built-in kinds and CRDs alike. */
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
  /** All versions that a custom resource's CRD names, served or not. */
  readonly knownVersions?: readonly string[];
  /**
   * The group of the stored form if it differs (events.k8s.io is stored as core v1); convert() then uses the object's
   * apiVersion.
   */
  readonly storageGroup?: string;
  /** Between served versions; default: only apiVersion changes (conversion None). Mutates and returns. */
  readonly convert?: (object: KubeObject, toVersion: string) => KubeObject;
  /**
   * Another server converts between versions. `convert` then calls it, and each version has a watch cache of its own.
   */
  readonly converter?: RemoteConverter;
  /**
   * Key below the prefix, without slashes at the ends: `configmaps`, `acme.io/widgets`. Objects are stored at
   * <prefix>/<storagePath>/[<ns>/]<name>.
   */
  readonly storagePath: string;
  readonly subresources: readonly Subresource[];
  readonly columns: readonly Column[];
  /** The conditions of an object's row in a Table (Pods that have ended). Source: meta/v1 TableRowCondition. */
  readonly rowConditions?: (object: KubeObject) => readonly JsonObject[];
  /** Field selectors beyond metadata.name and metadata.namespace. */
  readonly fieldSelectors: Readonly<Record<string, (object: KubeObject) => string>>;
  /** Returns the error for any other field, for kinds with their own message. */
  readonly unknownFieldSelector?: (field: string) => string;
  /** `metadata.namespace` is not a selectable field (some cluster-scoped kinds). */
  readonly rejectsNamespaceSelector?: boolean;
  /**
   * Annotations that a kube-apiserver keeps in fields of its internal types: the metadata in rows of a Table lacks
   * them.
   */
  readonly internalAnnotations?: readonly string[];
  readonly strategy: Strategy;
  /**
   * False for kinds without metadata or storage (SubjectAccessReview …): verbs is ['create'] and strategy.virtualCreate
   * is set.
   */
  readonly stored: boolean;
  /** Computes the objects for each request from the state of the control plane, for the legacy `componentstatuses`. */
  readonly compute?: (components: readonly Component[]) => readonly KubeObject[] | Promise<readonly KubeObject[]>;
  /** A POST is one on a subresource of the object that the body names: the `bindings` of old. */
  readonly createdThrough?: { readonly plural: string; readonly subresource: string };
  /** True for kinds with protobuf facts in the schema. */
  readonly builtIn: boolean;
  /**
   * Its CRD is being deleted: objects can be changed and removed, not created. `verbs` then holds the verbs that
   * discovery lists, which are fewer than those allowed.
   */
  readonly terminating?: boolean;
  /** Deprecated version: the text of the Warning header. */
  readonly deprecationWarning?: string;
  /** Strategic merge patch is taken (built-ins). */
  readonly strategicMerge: boolean;
}

/** A shorthand's input: everything with a common default may be left out. */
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
