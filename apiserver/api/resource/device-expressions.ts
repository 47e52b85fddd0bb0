import { ExpressionError } from '../../cel/errors.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { compileExpression, type Program } from '../../cel/program.ts';
import { BOOL, DYN, mapOf, opaque, STRING, type Type, typeText } from '../../cel/types.ts';
import { type FieldError, fieldForbidden, fieldInvalid } from '../../errors.ts';

const fields = (entries: Readonly<Record<string, Type>>) =>
  new Map(Object.entries(entries).map(([name, type]) => [name, { name, type }] as const));

/** The variables of device selectors. Source: dynamic-resource-allocation/cel. */
const DEVICE: Type = {
  kind: 'object',
  name: 'kubernetes.DRADevice',
  fields: fields({
    driver: STRING,
    attributes: mapOf(STRING, mapOf(STRING, DYN)),
    capacity: mapOf(STRING, mapOf(STRING, opaque('kubernetes.Quantity'))),
    allowMultipleAllocations: BOOL,
  }),
};

/** Compiles a device selector. Errors: ExpressionError. */
export const compileDeviceExpression = (source: string): Program =>
  compileExpression(source, { variables: { device: DEVICE } });

export function validateDeviceExpression(source: string, field: string): readonly FieldError[] {
  try {
    const program = compileDeviceExpression(source);
    const type = typeText(program.type);
    if (type !== 'bool' && type !== 'dyn')
      return [fieldInvalid(field, source, `must evaluate to bool or the unknown type, not ${type}`)];
    const costly = source.length > CEL_LIMITS.sourceLength;
    return costly ? [fieldForbidden(field, 'too complex, exceeds cost limit')] : [];
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return [fieldInvalid(field, source, error.explanation)];
  }
}
