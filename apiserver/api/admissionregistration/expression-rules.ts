import type { Environment } from '../../cel/environment.ts';
import { ExpressionError } from '../../cel/errors.ts';
import { compileExpression } from '../../cel/program.ts';
import { DYN, type Field, listOf, mapOf, resultText, type Type } from '../../cel/types.ts';
import { type FieldError, fieldInvalid } from '../../errors.ts';
import { expressionTypes, type ObjectTypes } from './expression-types.ts';
import type { Variable } from './match-resources.ts';

/**
 * Validates an expression that must return one of these types; an empty one is checked elsewhere. `shown`: the
 * expression as written in the object.
 */
export function validateExpression(
  source: string,
  environment: Environment,
  wanted: readonly string[],
  { field, shown = source }: { readonly field: string; readonly shown?: string },
): readonly FieldError[] {
  if (source.trim() === '') return [];
  try {
    const { type } = compileExpression(source, environment);
    const found = resultText(type);
    if (wanted.includes(found)) return [];
    const types = wanted.length === 1 ? wanted[0] : `one of [${wanted.join(' ')}]`;
    return [fieldInvalid(field, shown, `must evaluate to ${types} but got ${found}`)];
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return [fieldInvalid(field, shown, error.explanation)];
  }
}

/** Returns the type of `variables`, in which each variable has the type of its expression, and their errors. */
export function variableTypes(
  variables: readonly Variable[],
  objects: ObjectTypes,
): { readonly type: Type; readonly errors: readonly FieldError[] } {
  const fields = new Map<string, Field>();
  const errors: FieldError[] = [];
  const type: Type = { kind: 'object', name: 'kubernetes.variables', fields };
  const environment = expressionTypes({ ...objects, variables: type });
  for (const [i, { name, expression }] of variables.entries()) {
    let found = DYN;
    try {
      if (expression.trim() !== '') found = compileExpression(expression, environment).type;
    } catch (error) {
      if (!(error instanceof ExpressionError)) throw error;
      const why = error.explanation;
      errors.push(fieldInvalid(`spec.variables[${i}].expression`, expression, why));
    }
    fields.set(name, { name, type: typeOfVariable(found) });
  }
  return { type, errors };
}

/**
 * Returns the type of a variable as other expressions see it: without the fields of objects. Source: apiserver
 * pkg/admission/plugin/cel/composition.go.
 */
function typeOfVariable(type: Type): Type {
  switch (type.kind) {
    case 'list':
      return listOf(typeOfVariable(type.element ?? DYN));
    case 'map':
      return mapOf(typeOfVariable(type.key ?? DYN), typeOfVariable(type.value ?? DYN));
    case 'object':
    case 'opaque':
    case 'optional':
    case 'type':
      return DYN;
    default:
      return type;
  }
}
