import { type FieldError, invalid } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { validateFinalizerNames, validateObjectMeta, validateObjectMetaUpdate } from '../scheme/metadata.ts';
import { pathSegment } from '../scheme/names.ts';
import { customErrors } from './custom-validation.ts';
import type { ResourceDefinition, Subresource } from './definition.ts';
import { metaOf, nameOf } from './object-meta.ts';

/** Errors: ApiError 422 with a cause per fault. */
export function validateNew(definition: ResourceDefinition, object: KubeObject): void {
  const rules = {
    namespaced: definition.scope === 'Namespaced',
    ...(definition.strategy.validateName ? { validateName: definition.strategy.validateName } : {}),
  };
  const own = definition.strategy.validate?.(object) ?? [];
  refuse(definition, object, [
    ...validateObjectMeta(metaOf(object), rules),
    ...finalizerErrors(definition, object),
    ...(definition.builtIn ? own : customErrors(definition, object, { own })),
  ]);
}

/** Errors: ApiError 422 with a cause per fault. */
export function validateChanged(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  subresource: Subresource | undefined,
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
  const rules = { namespaced: definition.scope === 'Namespaced', validateName: pathSegment };
  const judge = {
    create: () => validateObjectMeta(metadata, rules),
    update: () => validateObjectMetaUpdate(metadata, before),
  };
  refuse(definition, next, [
    ...judge.create(),
    ...judge.update(),
    ...(strategy.repeatedMetadataRules ?? ['update'])
      .filter((which) => which === 'update' || subresource === undefined)
      .flatMap((which) => [...judge[which](), ...finalizerErrors(definition, next)]),
    ...(definition.builtIn
      ? own
      : customErrors(definition, next, { old, own, isStatus: subresource?.name === 'status' })),
  ]);
}

/**
 * Nearly all built-in kinds ask finalizers for a domain. CustomResourceDefinitions do not: the finalizer that keeps
 * them until their objects are gone has none. Source: Kubernetes apis/core/validation ValidateFinalizerName.
 */
function finalizerErrors({ builtIn, group, strategy }: ResourceDefinition, object: KubeObject): readonly FieldError[] {
  const isAsked = builtIn && group !== 'apiextensions.k8s.io' && strategy.repeatedMetadataRules?.length !== 0;
  return isAsked ? validateFinalizerNames(metaOf(object)) : [];
}

function refuse(definition: ResourceDefinition, object: KubeObject, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalid(definition, nameOf(object), errors);
}
