import type { FieldError } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { Subresource } from '../../registry/subresource.ts';
import type { KubeObject } from '../../scheme/json.ts';
import type { Gate } from './names.ts';
import { GATE_RULES, type GateRule } from './rules.ts';

/** Returns the built-in kinds as they behave when these gates are off. */
export function withoutFeatures(
  kinds: readonly ResourceDefinition[],
  disabled: readonly Gate[] = [],
): readonly ResourceDefinition[] {
  const rules = disabled.flatMap((gate) => GATE_RULES[gate] ?? []);
  return kinds.map((kind) => rules.filter(({ plural }) => plural === kind.plural).reduce(restricted, kind));
}

function restricted(kind: ResourceDefinition, rule: GateRule): ResourceDefinition {
  const { strategy } = kind;
  return {
    ...kind,
    subresources: kind.subresources.map((subresource) => restrictedPart(subresource, rule)),
    strategy: {
      ...strategy,
      prepareForCreate: (object, context, nowMs) => {
        dropFields(rule, object);
        strategy.prepareForCreate?.(object, context, nowMs);
      },
      prepareForUpdate: (object, old, nowMs) => {
        dropFields(rule, object, old);
        strategy.prepareForUpdate?.(object, old, nowMs);
      },
      validate: (object) => [...(strategy.validate?.(object) ?? []), ...errorsOf(rule, object)],
      validateUpdate: (object, old) => [
        ...(strategy.validateUpdate?.(object, old) ?? []),
        ...errorsOf(rule, object, old),
      ],
    },
  };
}

function restrictedPart(part: Subresource, rule: GateRule): Subresource {
  if (part.type !== 'part') return part;
  const { resizeErrors } = rule;
  return {
    ...part,
    prepareForUpdate: (next, old, nowMs) => {
      dropFields(rule, next, old);
      part.prepareForUpdate(next, old, nowMs);
    },
    ...(part.name === 'resize' &&
      resizeErrors !== undefined && {
        validateUpdate: (next, old) => [...(part.validateUpdate?.(next, old) ?? []), ...resizeErrors(next, old)],
      }),
  };
}

function dropFields({ dropped }: GateRule, object: KubeObject, old?: KubeObject): void {
  if (dropped === undefined || (old !== undefined && dropped(old).length > 0)) return;
  for (const { parent, name } of dropped(object)) delete parent[name];
}

function errorsOf({ errors }: GateRule, object: KubeObject, old?: KubeObject): readonly FieldError[] {
  return errors === undefined || (old !== undefined && errors(old).length > 0) ? [] : errors(object);
}
