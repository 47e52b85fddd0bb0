import { EvaluationError } from './errors.ts';
import { type Run, spend } from './frame.ts';
import { numberText } from './library/numbers.ts';
import { goTypeOf, isDictionary, List, Optional, typeNameOf, Uint, type Value } from './values.ts';

/** One step in a chain of fields and indexes. */
interface Link {
  /** `a.b` and `a[b]`; `has(a.b)`; `a.?b` and `a[?b]`. */
  readonly mode: 'value' | 'test' | 'optional';
  readonly isFirst: boolean;
}

/**
 * Compiles the read of a field, entry or item. It costs one step, unless it is optional and finds nothing. Source:
 * cel-go interpreter/attributes.go.
 */
export function access(operand: Run, key: Run, { mode, isFirst }: Link): Run {
  return (frame) => {
    const given = operand(frame);
    // An optional value that a map or list contains is not unwrapped in the middle of a chain.
    const isUnwrapped = given instanceof Optional && (isFirst || frame.isChainOptional === true);
    const from = isUnwrapped ? given.value : given;
    const isOptional = mode === 'optional' || isUnwrapped;
    frame.isChainOptional = isOptional;
    if (from === undefined) return mode === 'test' ? false : Optional.none;
    spend(frame, 1);
    const name = key(frame);
    const found = partOf(from, name);
    // Computing the key or a lazy entry may have run other chains.
    frame.isChainOptional = isOptional;
    if (isOptional && found === undefined) frame.cost--;
    if (mode === 'test') return found !== undefined;
    if (isOptional) return found === undefined ? Optional.none : new Optional(found);
    if (found !== undefined) return found;
    throw new EvaluationError(`${from instanceof List ? 'index out of bounds' : 'no such key'}: ${keyText(name)}`);
  };
}

function partOf(from: Value, key: Value): Value | undefined {
  if (typeof key === 'object' && !(key instanceof Uint))
    throw new EvaluationError(`invalid qualifier type: ${goTypeOf(key)}`);
  if (isDictionary(from)) return from.get(key);
  if (from instanceof List) return itemOf(from, key instanceof Uint ? key.value : key);
  return from !== null && typeof from === 'object' && 'fields' in from ? from.fields?.get(String(key)) : undefined;
}

/** A whole number of any numeric type is an index. */
function itemOf(list: List, key: string | boolean | bigint | number): Value | undefined {
  if (typeof key === 'string' || typeof key === 'boolean')
    throw new EvaluationError(`unsupported index type '${typeNameOf(key)}' in list`);
  if (!Number.isInteger(Number(key)) || key >= 2 ** 63)
    throw new EvaluationError(`unsupported index value ${keyText(key)} in list`);
  return key >= 0 && key < list.size ? list.at(Number(key)) : undefined;
}

/** Formats a key for messages. */
export const keyText = (key: Value): string =>
  typeof key === 'number' ? numberText(key) : String(key instanceof Uint ? key.value : key);
