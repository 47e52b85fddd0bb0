import { type Origin, STORED } from '../../cel/environment.ts';
import { ExpressionError } from '../../cel/errors.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { compileExpression, type Program } from '../../cel/program.ts';
import { BOOL, DYN, mapOf, opaque, resultText, STRING, type Type } from '../../cel/types.ts';
import { type FieldError, fieldForbidden, fieldInvalid } from '../../errors.ts';
import { isStoredExpression } from '../../scheme/stored-expressions.ts';
import { WRITTEN } from '../gates/written.ts';

const fields = (entries: Readonly<Record<string, Type>>) =>
  new Map(Object.entries(entries).map(([name, type]) => [name, { name, type }] as const));

const text = (maxSize: number): Type => ({ ...STRING, maxSize });

/** A device has at most 32 attributes and capacities, by domain and name. */
const byDomain = (value: Type): Type => ({
  ...mapOf(text(63), { ...mapOf(text(32), value), maxSize: 32 }),
  maxSize: 32,
});

/** The variables of device selectors. Source: dynamic-resource-allocation/cel. */
const DEVICE: Type = {
  kind: 'object',
  name: 'kubernetes.DRADevice',
  fields: fields({
    driver: text(63),
    attributes: byDomain({ ...DYN, maxSize: 64 }),
    capacity: byDomain(opaque('kubernetes.Quantity')),
    allowMultipleAllocations: { ...BOOL, maxSize: 1 },
  }),
};

/** Compiles a device selector. Errors: ExpressionError. */
export const compileDeviceExpression = (source: string, origin: Origin = STORED): Program =>
  compileExpression(source, { ...origin, variables: { device: DEVICE }, hasBindings: true });

/** Returns the highest cost of a selector for any device. */
export const estimateSelector = (program: Program): number => program.estimate(DEVICE, 'device');

export function validateDeviceExpression(source: string, field: string): readonly FieldError[] {
  try {
    const program = compileDeviceExpression(source, WRITTEN);
    const type = resultText(program.type);
    if (type !== 'bool' && type !== 'dyn')
      return [fieldInvalid(field, source, `must evaluate to bool or the unknown type, not ${type}`)];
    const costly = !isStoredExpression(source) && estimateSelector(program) > CEL_LIMITS.evaluationCost;
    return costly ? [fieldForbidden(field, 'too complex, exceeds cost limit')] : [];
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return [fieldInvalid(field, source, error.explanation)];
  }
}
