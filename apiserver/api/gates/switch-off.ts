import type { FieldError } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { Subresource } from '../../registry/subresource.ts';
import { type Availability, type Features, isAvailable } from '../../scheme/features.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { unservedFields, usesUnservedFields } from '../../scheme/served-shapes.ts';
import { eachStepIn } from '../../scheme/steps.ts';
import { errorsOf, type Restrictions, restrictionsOf } from './restrictions.ts';
import { servedWith } from './serving.ts';

/** Returns the built-in kinds that a server with these features has, as they behave there. */
export const withoutFeatures = (
  all: readonly ResourceDefinition[],
  features: Features,
): readonly ResourceDefinition[] =>
  available(all, features).map((kind) => restricted(kind.variantFor?.(features) ?? kind, features));

const available = <T extends { readonly availability?: Availability | undefined }>(
  all: readonly T[],
  features: Features,
): readonly T[] => all.filter(({ availability = {} }) => isAvailable(features, availability));

function restricted(kind: ResourceDefinition, features: Features): ResourceDefinition {
  const { strategy, schema } = kind;
  let computed: Restrictions | undefined;
  const restrictions = (): Restrictions => (computed ??= restrictionsOf(schema, features));
  const prepare: Prepare = (object, old, ownStep) => {
    dropGatedFields(restrictions(), object, old);
    ownStep();
    // Requests were decoded without these fields, but a controller, a webhook or the kind itself may have set one.
    const unserved = unservedFields(object, schema, features);
    if (unserved.length > 0 && (old === undefined || !usesUnservedFields(old, schema, features)))
      for (const { parent, name } of unserved) delete parent[name];
    restrictions().settle?.(object);
  };
  const { warnings, rules, metadataChecks } = strategy;
  return {
    ...kind,
    subresources: available(kind.subresources, features).map((part) =>
      servedPart(restrictedPart(part, prepare, restrictions), features),
    ),
    strategy: {
      ...strategy,
      ...(metadataChecks &&
        isAvailable(features, { since: '1.37' }) && {
          metadataChecks: { ...metadataChecks, indexesOwners: true },
          // CRDs and APIServices are validated by other libraries, which still repeat causes.
          hasDistinctCauses: !['apiextensions.k8s.io', 'apiregistration.k8s.io'].includes(kind.group),
        }),
      defaults: servedWith(features, (object) => {
        restrictions().settle?.(object);
        strategy.defaults?.(object);
      }),
      prepareForCreate: servedWith(features, (object, context, nowMs) =>
        prepare(object, undefined, () => strategy.prepareForCreate?.(object, context, nowMs)),
      ),
      prepareForUpdate: servedWith(features, (object, old, nowMs) =>
        prepare(object, old, () => strategy.prepareForUpdate?.(object, old, nowMs)),
      ),
      validate: servedWith(features, (object) => [
        ...(strategy.validate?.(object) ?? []),
        ...newErrors(restrictions(), object),
      ]),
      validateUpdate: servedWith(features, (object, old) => [
        ...(strategy.validateUpdate?.(object, old) ?? []),
        ...newErrors(restrictions(), object, old),
      ]),
      ...(rules && { rules: (object, old) => eachStepIn(rules(object, old), (step) => servedWith(features, step)()) }),
      ...(warnings && { warnings: servedWith(features, warnings) }),
    },
  };
}

function servedPart(part: Subresource, features: Features): Subresource {
  if (part.type === 'connect') return part;
  if (part.type === 'action') {
    const create: typeof part.create = (body, parent, action) =>
      part.create(body, parent, {
        ...action,
        features,
        changeParent: (one) => action.changeParent(servedWith(features, one)),
      });
    return { ...part, create };
  }
  const validation = part.validateUpdate && { validateUpdate: servedWith(features, part.validateUpdate) };
  if (part.type === 'view')
    return { ...part, ...validation, view: { ...part.view, write: servedWith(features, part.view.write) } };
  const warnings = part.warnings && { warnings: servedWith(features, part.warnings) };
  return { ...part, ...validation, ...warnings, prepareForUpdate: servedWith(features, part.prepareForUpdate) };
}

/** Runs a kind's own preparation of a write, and drops the fields that the server lacks. */
type Prepare = (object: KubeObject, old: KubeObject | undefined, ownStep: () => void) => void;

function restrictedPart(part: Subresource, prepare: Prepare, restrictions: () => Restrictions): Subresource {
  if (part.type !== 'part') return part;
  return {
    ...part,
    prepareForUpdate: (next, old, nowMs) => prepare(next, old, () => part.prepareForUpdate(next, old, nowMs)),
    ...(part.name === 'resize' && {
      validateUpdate: (next, old) => [
        ...(part.validateUpdate?.(next, old) ?? []),
        ...restrictions().rules.flatMap(({ resizeErrors }) => resizeErrors?.(next, old) ?? []),
      ],
    }),
  };
}

function dropGatedFields({ mayDrop, drops }: Restrictions, object: KubeObject, old?: KubeObject): void {
  if (!mayDrop(object)) return;
  for (const { find, rules } of drops) {
    const found = find(object);
    if (found.length === 0 || (old !== undefined && find(old).length > 0)) continue;
    for (const { dropItems, path } of rules) dropItems?.(object, path);
    for (const { parent, name } of found) delete parent[name];
  }
}

/** A rule does not apply to an object that already breaks it. */
function newErrors({ rules }: Restrictions, object: KubeObject, old?: KubeObject): readonly FieldError[] {
  return rules.flatMap((rule) => {
    const errors = errorsOf(rule, object);
    return errors.length > 0 && old !== undefined && errorsOf(rule, old).length > 0 ? [] : errors;
  });
}
