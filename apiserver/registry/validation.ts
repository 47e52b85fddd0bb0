import { type FieldError, fieldInvalidAsWhole, firstThatFit, invalid } from '../errors.ts';
import { sameJson } from '../patch/json-patch.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import {
  type MetadataRules,
  validateFinalizerNames,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from '../scheme/metadata.ts';
import { pathSegment, subdomainName } from '../scheme/names.ts';
import { eachStepIn, type Steps } from '../scheme/steps.ts';
import { updating } from '../scheme/stored-expressions.ts';
import { limitWork, WorkExceeded } from '../scheme/work.ts';
import { customErrors } from './custom-validation.ts';
import type { MetadataChecks, ResourceDefinition } from './definition.ts';
import { metaOf, nameOf } from './object-meta.ts';
import type { PartSubresource, ViewSubresource } from './subresource.ts';

/** Custom resources accept finalizers without a domain. */
const OF_CUSTOM_RESOURCES: MetadataChecks = {
  onCreate: true,
  onUpdate: ['update'],
  onStatus: ['update'],
  finalizersNeedDomain: false,
  indexesOwners: true,
};

/** Errors: ApiError 422 with a cause per fault. */
export function* validateNew(definition: ResourceDefinition, object: KubeObject): Steps<void> {
  if (!(yield* fitsWorkLimit(checkNew(definition, object)))) refuse(definition, object, [TOO_MUCH_WORK]);
}

function* checkNew(definition: ResourceDefinition, object: KubeObject): Steps<void> {
  const { metadataChecks = OF_CUSTOM_RESOURCES, validate, rules } = definition.strategy;
  const own = validate?.(object) ?? [];
  yield;
  refuse(definition, object, [
    ...(metadataChecks.onCreate ? ownMetadataErrors(definition, 'create', metaOf(object), {}) : []),
    ...(definition.builtIn
      ? own.concat(rules === undefined ? [] : yield* rules(object, undefined))
      : yield* customErrors(definition, object, { own })),
  ]);
  yield;
  if (!metadataChecks.onCreate || definition.strategy.validateName !== undefined)
    refuse(definition, object, commonMetadataErrors(definition, metaOf(object)));
}

/** Errors: ApiError 422 with a cause per fault. */
export function* validateChanged(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  subresource: PartSubresource | ViewSubresource | undefined,
  warn?: (text: string) => void,
): Steps<void> {
  if (yield* fitsWorkLimit(eachStepIn(checkChanged(definition, next, old, subresource, warn), updating(old)))) return;
  yield;
  // The finalizers of a stored object can be removed, however long it would take to validate the rest.
  const isRestUnchanged = sameJson(withoutLifecycle(next), withoutLifecycle(old));
  yield;
  const check = function* (): Steps<void> {
    refuse(definition, next, yield* changedMetadataErrors(definition, next, old, subresource));
  };
  if (!isRestUnchanged || !(yield* fitsWorkLimit(check()))) refuse(definition, next, [TOO_MUCH_WORK]);
}

function withoutLifecycle(object: KubeObject): KubeObject {
  const { finalizers: _f, ownerReferences: _o, managedFields: _m, ...metadata } = metaOf(object);
  return { ...object, metadata };
}

const TOO_MUCH_WORK = fieldInvalidAsWhole(
  '<nil>',
  `validation takes ${new WorkExceeded().message}: the object has too many errors to list, or its schema, patterns or expressions are too costly`,
);

/** Runs a check that precedes an object's validation, with the same limit on work. Errors: ApiError 422. */
export function checkEarly(kind: Parameters<typeof invalid>[0], name: string, check: () => void): void {
  try {
    limitWork(check);
  } catch (error) {
    throw error instanceof WorkExceeded ? invalid(kind, name, [TOO_MUCH_WORK]) : error;
  }
}

/** Runs a check, and reports whether each of its steps stayed within the limit on work. */
function* fitsWorkLimit(check: Steps<void>): Steps<boolean> {
  try {
    yield* eachStepIn(check, limitWork);
    return true;
  } catch (error) {
    if (error instanceof WorkExceeded) return false;
    throw error;
  }
}

function* checkChanged(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  subresource: PartSubresource | ViewSubresource | undefined,
  warn: ((text: string) => void) | undefined,
): Steps<void> {
  const { strategy } = definition;
  const own =
    subresource === undefined
      ? [
          ...(strategy.validatesUpdatesWhole ? [] : (strategy.validate?.(next) ?? [])),
          ...(strategy.validateUpdate?.(next, old) ?? []),
        ]
      : (subresource.validateUpdate?.(next, old) ?? []);
  yield;
  const rules = subresource === undefined ? strategy.rules : undefined;
  refuse(definition, next, [
    ...(yield* changedMetadataErrors(definition, next, old, subresource)),
    ...(definition.builtIn
      ? own.concat(rules === undefined ? [] : yield* rules(next, old))
      : yield* customErrors(definition, next, { old, own, warn, isStatus: subresource?.name === 'status' })),
  ]);
}

function* changedMetadataErrors(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  subresource: PartSubresource | ViewSubresource | undefined,
): Steps<readonly FieldError[]> {
  const metadata = metaOf(next);
  const before = metaOf(old);
  const { onUpdate, onStatus } = definition.strategy.metadataChecks ?? OF_CUSTOM_RESOURCES;
  let errors = commonMetadataErrors(definition, metadata);
  yield;
  errors = errors.concat(validateObjectMetaUpdate(metadata, before, rulesOf(definition)));
  for (const check of subresource?.type === 'part' ? onStatus : onUpdate) {
    yield;
    errors = errors.concat(ownMetadataErrors(definition, check, metadata, before));
  }
  yield;
  return errors;
}

/** The checks for every resource: names need only be usable in a path. */
const commonMetadataErrors = (definition: ResourceDefinition, metadata: ObjectMeta): readonly FieldError[] =>
  validateObjectMeta(metadata, { ...rulesOf(definition), validateName: pathSegment });

const rulesOf = ({ scope, strategy: { metadataChecks = OF_CUSTOM_RESOURCES } }: ResourceDefinition): MetadataRules => ({
  namespaced: scope === 'Namespaced',
  indexesOwners: metadataChecks.indexesOwners === true,
});

function ownMetadataErrors(
  definition: ResourceDefinition,
  check: 'create' | 'update',
  metadata: ObjectMeta,
  old: ObjectMeta,
): readonly FieldError[] {
  const { validateName = subdomainName, metadataChecks } = definition.strategy;
  const errors =
    check === 'create'
      ? validateObjectMeta(metadata, { ...rulesOf(definition), validateName })
      : validateObjectMetaUpdate(metadata, old, rulesOf(definition));
  return metadataChecks?.finalizersNeedDomain === true ? [...errors, ...validateFinalizerNames(metadata)] : errors;
}

function refuse(definition: ResourceDefinition, object: KubeObject, errors: readonly FieldError[]): void {
  if (errors.length === 0) return;
  throw invalid(definition, nameOf(object), definition.strategy.hasDistinctCauses ? distinct(errors) : errors);
}

function distinct(errors: readonly FieldError[]): readonly FieldError[] {
  // Only those that fit into a Status are compared, which bounds the work.
  const first = firstThatFit(errors, ({ field, message }) => field.length + message.length);
  const byText = new Map(first.map((error) => [`${error.field}: ${error.message}`, error]));
  return [...byText.values()].concat(errors.slice(first.length));
}
