import type { FieldError } from '../errors.ts';
import type { MetadataChecks, ResourceDefinition, Strategy, UndeleteRules } from '../registry/definition.ts';
import type { PartSubresource, Subresource } from '../registry/subresource.ts';
import type { RequestContext } from '../request.ts';
import { copyJson } from '../scheme/defaults.ts';
import { type Availability, type Features, isAvailable } from '../scheme/features.ts';
import type { Json, JsonObject, KubeObject } from '../scheme/json.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import type { KindName, KindShape, Shape } from '../scheme/shapes.ts';
import type { Steps } from '../scheme/steps.ts';
import { fillUnset } from '../scheme/unset.ts';
import type { ColumnOf } from './columns.ts';
import { ratcheting } from './core/pod-spec/ratcheting.ts';
import { resourceListRounding } from './core/resource-lists.ts';

/** How objects of a kind are deleted; see the functions of the same names in Strategy. */
export interface DeletionRules<T> {
  readonly gracePeriodSeconds?: (object: T, requested: number | undefined) => number;
  readonly beginDeletion?: (object: T, nowMs: number) => boolean;
  readonly isFinalized?: (object: T) => boolean;
  readonly ttlSeconds?: (object: T) => number;
}

/**
 * The settings of a kind besides its shape. An omitted setting has the common behavior. All functions receive decoded
 * objects with their defaults.
 */
export interface KindFacts<T> {
  readonly plural: string;
  readonly singular?: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly scope: 'Namespaced' | 'Cluster';
  /** Differences from `USUAL_CHECKS`. Source: Kubernetes apis/<group>/validation. */
  readonly metadataChecks?: Partial<MetadataChecks>;
  readonly availability?: ResourceDefinition['availability'];
  /** Settings that replace those of the same names on a server that has a release or gate. Later ones take precedence. */
  readonly variants?: readonly (readonly [Availability, Partial<KindFacts<T>>])[];
  readonly olderVersions?: ResourceDefinition['olderVersions'];
  readonly undelete?: UndeleteRules<T>;
  /** If they include `status`, clients of the main resource cannot set or change the status. */
  readonly subresources?: readonly Subresource[];
  readonly columns?: readonly ColumnOf<T>[];
  /** The conditions of a row in a Table. */
  readonly rowConditions?: (object: T) => readonly JsonObject[];
  /** Field selectors beyond metadata.name and metadata.namespace. */
  readonly fieldSelectors?: Readonly<Record<string, (object: T) => string>>;
  /**
   * The parts whose changes increment metadata.generation: `({ spec }) => spec`. If absent, the kind has no generation.
   */
  readonly generationOf?: (object: T) => unknown;
  /** With 0, a new object has no generation until its first change. Default 1. */
  readonly firstGeneration?: 0 | 1;
  /** Whether the status may be set at creation (nodes). */
  readonly keepsStatusOnCreate?: boolean;
  /** Whether an update of the main resource may change the status. */
  readonly keepsStatusOnUpdate?: boolean;
  /** Defaults beyond those of the shape. Changes the object; runs on requests and on stored objects. */
  readonly defaults?: (object: T) => void;
  /** Fills in what a stored object lacks because it is older than a field. */
  readonly completeStored?: (object: T) => void;
  /** Changes a new object before it is validated. */
  readonly prepareForCreate?: (object: T, context: RequestContext | undefined, nowMs: number) => void;
  readonly prepareForUpdate?: (object: T, old: T, nowMs: number) => void;
  readonly validate?: (object: T) => readonly FieldError[];
  /** Validates the whole updated object. Defaults to `validate`. */
  readonly validateUpdate?: (object: T, old: T) => readonly FieldError[];
  /** A rejected update also reports the errors of a new object, so most of its causes appear twice. */
  readonly validatesTwice?: boolean;
  /** Validates a new or updated object in steps, for a kind whose validation may take long. */
  readonly rules?: (object: T, old: T | undefined) => Steps<readonly FieldError[]>;
  readonly warnings?: (object: T, old: T | undefined) => readonly string[];
  readonly strategy?: Pick<
    Strategy,
    | 'hasNewDefaults'
    | 'allowCreateOnUpdate'
    | 'allowUnconditionalUpdate'
    | 'validateName'
    | 'countsDroppedFields'
    | 'dependents'
    | 'deletionWarning'
    | 'resetFields'
    | 'returnsDeleted'
  > &
    DeletionRules<T>;
  readonly definition?: Partial<
    Pick<
      ResourceDefinition,
      | 'textFields'
      | 'summary'
      | 'indexedFields'
      | 'unknownFieldSelector'
      | 'rejectsNamespaceSelector'
      | 'internalAnnotations'
      | 'storagePath'
      | 'storageVersion'
      | 'storageGroup'
      | 'convert'
      | 'verbs'
      | 'deprecationWarning'
      | 'stored'
      | 'createdThrough'
      | 'compute'
    >
  >;
}

const USUAL_CHECKS: MetadataChecks = {
  onCreate: true,
  onUpdate: ['update'],
  onStatus: ['update'],
  finalizersNeedDomain: true,
};

/**
 * Defines a built-in kind by its shape, which also names group, version and kind, and by its settings. The functions of
 * `facts` work on the type derived from the shape.
 */
export function defineKind<T, N extends KindName>(shape: KindShape<T, N>, facts: KindFacts<T>): ResourceDefinition & N {
  const [gvk] = shape.groupVersionKinds;
  const { plural, scope, subresources = [], columns = [], fieldSelectors = {} } = facts;
  return {
    ...gvk,
    plural,
    scope,
    listKind: `${gvk.kind}List`,
    singular: facts.singular ?? gvk.kind.toLowerCase(),
    shortNames: facts.shortNames ?? [],
    categories: facts.categories ?? [],
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    schema: shape,
    storageVersion: gvk.version,
    olderVersions: facts.olderVersions ?? {},
    availability: facts.availability,
    ...(facts.variants && { variantFor: (features) => defineKind(shape, factsFor(facts, features)) }),
    storagePath: plural,
    subresources: subresources.map(withRatcheting),
    columns: columns as ResourceDefinition['columns'],
    ...(facts.rowConditions === undefined
      ? {}
      : { rowConditions: facts.rowConditions as (object: KubeObject) => readonly JsonObject[] }),
    fieldSelectors: fieldSelectors as ResourceDefinition['fieldSelectors'],
    strategy: { metadataChecks: metadataChecksOf(facts), ...strategyOf(shape, facts) },
    undelete: (facts.undelete ?? {}) as UndeleteRules,
    stored: true,
    builtIn: true,
    strategicMerge: true,
    ...facts.definition,
  };
}

const factsFor = <T>({ variants = [], ...facts }: KindFacts<T>, features: Features): KindFacts<T> =>
  Object.assign(
    facts,
    ...variants.flatMap(([availability, more]) => (isAvailable(features, availability) ? [more] : [])),
  );

function metadataChecksOf<T>({ metadataChecks, validatesTwice }: KindFacts<T>): MetadataChecks {
  const checks = { ...USUAL_CHECKS, ...metadataChecks };
  return validatesTwice === true ? { ...checks, onUpdate: ['create', ...checks.onUpdate] } : checks;
}

const withRatcheting = (subresource: Subresource): Subresource =>
  subresource.type !== 'part' || subresource.validateUpdate === undefined
    ? subresource
    : { ...subresource, validateUpdate: ratcheting(subresource.validateUpdate) };

/** Decoded objects have the type of their shape. The casts here assert that once for all kinds. */
function strategyOf<T>(shape: Shape<T>, facts: KindFacts<T>): Strategy {
  const of = facts as KindFacts<KubeObject>;
  const hasStatus = of.subresources?.some(({ name }) => name === 'status') === true;
  const { generationOf, warnings, defaults, validate = () => [] } = of;
  const validateUpdate = ratcheting(of.validateUpdate ?? validate);
  const setDefaults = (object: KubeObject): void => {
    defaults?.(object);
    resourceListRounding(shape)?.(object);
  };
  return {
    ...of.strategy,
    defaults: setDefaults,
    ...(of.completeStored && { completeStored: of.completeStored }),
    ...(of.rules === undefined ? {} : { rules: of.rules }),
    ...(warnings === undefined ? {} : { warnings }),
    ...(generationOf === undefined ? {} : { generationOf: (object) => generationOf(object) as Json }),
    ...(of.firstGeneration === undefined ? {} : { firstGeneration: of.firstGeneration }),
    prepareForCreate: (object, context, nowMs) => {
      if (hasStatus && of.keepsStatusOnCreate !== true) object['status'] = emptyStatus(shape);
      of.prepareForCreate?.(object, context, nowMs);
    },
    prepareForUpdate: (object, old, nowMs) => {
      if (hasStatus && of.keepsStatusOnUpdate !== true) keepField('status', object, old);
      of.prepareForUpdate?.(object, old, nowMs);
    },
    validate,
    validateUpdate: (object, old) => {
      const errors = validateUpdate(object, old);
      return of.validatesTwice === true && errors.length > 0 ? [...validate(object), ...errors] : errors;
    },
    validatesUpdatesWhole: true,
  };
}

function emptyStatus(shape: Shape<unknown>): JsonObject {
  const status: JsonObject = {};
  const schema = shape.properties?.['status'];
  if (schema !== undefined) fillUnset(status, schema);
  return status;
}

/** Copies a field from the old object. */
export function keepField(field: string, object: JsonObject, old: JsonObject): void {
  if (old[field] === undefined) delete object[field];
  else object[field] = copyJson(old[field]);
}

/** Like `keepField`, for a field that is not changed afterwards. */
function shareField(field: string, object: JsonObject, old: JsonObject): void {
  if (old[field] === undefined) delete object[field];
  else object[field] = old[field];
}

/** The metadata that a status endpoint resets. Source: apimachinery meta/v1 ResetObjectMetaForStatus. */
export const USER_METADATA = [
  'labels',
  'annotations',
  'finalizers',
  'ownerReferences',
  'deletionTimestamp',
  'selfLink',
] as const;

/** For `statusOf`: the endpoint changes the status and no metadata, and its managers own nothing else. */
export const ONLY_STATUS = { keepMetadata: USER_METADATA, resetFields: ['spec', 'metadata'] } as const;

/** `/status`: changes the status, and the metadata that `keepMetadata` does not name. */
export function statusOf<T>(
  _shape: Shape<T>,
  rules: {
    /** Top-level fields to preserve. Default: spec. */
    readonly keep?: readonly (keyof T & string)[];
    /** Metadata fields to preserve. */
    readonly keepMetadata?: readonly (keyof ObjectMeta)[];
    /** Fields for which an update through this endpoint records no manager. Default: the preserved fields. */
    readonly resetFields?: readonly string[];
    readonly hasTable?: boolean;
    /** Must not modify the preserved top-level fields in place: `object` shares them with `old`. */
    readonly prepare?: (object: T, old: T, nowMs: number) => void;
    readonly validate?: (object: T, old: T) => readonly FieldError[];
    readonly warnings?: (object: T, old: T) => readonly string[];
  } = {},
): PartSubresource {
  const { keep = ['spec'], keepMetadata = [], prepare, validate, warnings } = rules;
  return {
    type: 'part',
    name: 'status',
    hasTable: rules.hasTable ?? true,
    verbs: ['get', 'update', 'patch'],
    resetFields: rules.resetFields ?? [...keep, ...keepMetadata.map((part) => `metadata.${part}`)],
    prepareForUpdate: (next, old, nowMs) => {
      for (const field of keep) shareField(field, next, old);
      const metadata = (next.metadata ??= {});
      for (const part of keepMetadata) keepField(part, metadata, old.metadata ?? {});
      prepare?.(next as T, old as T, nowMs);
    },
    ...(validate === undefined ? {} : { validateUpdate: (next, old) => validate(next as T, old as T) }),
    ...(warnings === undefined ? {} : { warnings: (next, old) => warnings(next as T, old as T) }),
  };
}
