import { type FieldError, fieldInvalidAsWhole, invalid } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import { validateFinalizerNames, validateObjectMeta, validateObjectMetaUpdate } from '../scheme/metadata.ts';
import { pathSegment, subdomainName } from '../scheme/names.ts';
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
};

/** Errors: ApiError 422 with a cause per fault. */
export function validateNew(definition: ResourceDefinition, object: KubeObject): void {
  withinStack(definition, object, () => checkNew(definition, object));
}

function checkNew(definition: ResourceDefinition, object: KubeObject): void {
  const { metadataChecks = OF_CUSTOM_RESOURCES, validate } = definition.strategy;
  const own = validate?.(object) ?? [];
  refuse(definition, object, [
    ...(metadataChecks.onCreate ? ownMetadataErrors(definition, 'create', metaOf(object), {}) : []),
    ...(definition.builtIn ? own : customErrors(definition, object, { own })),
  ]);
  if (!metadataChecks.onCreate || definition.strategy.validateName !== undefined)
    refuse(definition, object, commonMetadataErrors(definition, metaOf(object)));
}

/** Errors: ApiError 422 with a cause per fault. */
export function validateChanged(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  subresource: PartSubresource | ViewSubresource | undefined,
): void {
  withinStack(definition, next, () => checkChanged(definition, next, old, subresource));
}

/** Rules pass their errors on as arguments (`push(...errors)`), which overflows the stack at about 100,000 errors. */
function withinStack(definition: ResourceDefinition, object: KubeObject, check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof RangeError && error.message.includes('call stack'))) throw error;
    refuse(definition, object, [fieldInvalidAsWhole('<nil>', 'the object has too many errors to list')]);
  }
}

function checkChanged(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  subresource: PartSubresource | ViewSubresource | undefined,
): void {
  const { strategy } = definition;
  const own =
    subresource === undefined
      ? [
          ...(strategy.validatesUpdatesWhole ? [] : (strategy.validate?.(next) ?? [])),
          ...(strategy.validateUpdate?.(next, old) ?? []),
        ]
      : (subresource.validateUpdate?.(next, old) ?? []);
  const [metadata, before] = [metaOf(next), metaOf(old)];
  const { onUpdate, onStatus } = strategy.metadataChecks ?? OF_CUSTOM_RESOURCES;
  const checks = subresource?.type === 'part' ? onStatus : onUpdate;
  refuse(definition, next, [
    ...commonMetadataErrors(definition, metadata),
    ...validateObjectMetaUpdate(metadata, before),
    ...checks.flatMap((check) => ownMetadataErrors(definition, check, metadata, before)),
    ...(definition.builtIn
      ? own
      : customErrors(definition, next, { old, own, isStatus: subresource?.name === 'status' })),
  ]);
}

/** The checks for every resource: names need only be usable in a path. */
const commonMetadataErrors = ({ scope }: ResourceDefinition, metadata: ObjectMeta): readonly FieldError[] =>
  validateObjectMeta(metadata, { namespaced: scope === 'Namespaced', validateName: pathSegment });

function ownMetadataErrors(
  { scope, strategy }: ResourceDefinition,
  check: 'create' | 'update',
  metadata: ObjectMeta,
  old: ObjectMeta,
): readonly FieldError[] {
  const { validateName = subdomainName, metadataChecks } = strategy;
  const errors =
    check === 'create'
      ? validateObjectMeta(metadata, { namespaced: scope === 'Namespaced', validateName })
      : validateObjectMetaUpdate(metadata, old);
  return metadataChecks?.finalizersNeedDomain === true ? [...errors, ...validateFinalizerNames(metadata)] : errors;
}

function refuse(definition: ResourceDefinition, object: KubeObject, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalid(definition, nameOf(object), errors);
}
