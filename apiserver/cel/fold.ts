import { countWork } from '../scheme/work.ts';
import { keyText } from './access.ts';
import { spendUnresolved } from './call.ts';
import { LIST, selfComparison } from './call-cost.ts';
import { EvaluationError } from './errors.ts';
import { type Frame, type Run, spend } from './frame.ts';
import { sortedBy } from './library/lists.ts';
import type { Macro } from './syntax.ts';
import { goTypeOf, isDictionary, keyId, List, Optional, Table, typeNameOf, type Value } from './values.ts';

/** A macro over the elements of a list or a map, compiled. */
export interface Fold {
  readonly macro: Macro;
  readonly range: Run;
  /** The slot of the first variable among the locals. */
  readonly slot: number;
  /** There are two variables: index and item, key and value. */
  readonly both: boolean;
  readonly filter: Run | undefined;
  readonly result: Run | undefined;
  /** The result is known before the expression runs. */
  readonly isConstant: boolean;
  /** The checker knows the type by which `sortBy` sorts. */
  readonly isKeyTyped: boolean;
}

/**
 * Runs a macro, at the cost of the loop that cel-go expands it to. The steps other than the filter and the result are
 * those of the accumulator variable.
 */
export function runFold(fold: Fold, frame: Frame): Value {
  const { macro } = fold;
  if (macro === 'optMap' || macro === 'optFlatMap') return mapOptional(fold, frame);
  if (macro === 'bind') return bind(fold, frame);
  const range = fold.range(frame);
  // cel-go skips a loop over anything of size 0 before it checks the type.
  const over = range === '' || (range instanceof Uint8Array && range.length === 0) ? new List([]) : range;
  if (fold.both && !(over instanceof List || isDictionary(over)))
    throw new EvaluationError(`unsupported comprehension range type: ${goTypeOf(over)}`);
  const elements = elementsOf(over);
  const at = (i: number): void => {
    const [key, value] = elements.at(i);
    frame.locals[fold.slot] = fold.both || !(over instanceof List) ? key : value;
    if (fold.both) frame.locals[fold.slot + 1] = value;
  };
  if (macro === 'all' || macro === 'exists') return quantified(fold, elements.size, at, frame);
  if (macro === 'exists_one') return isOne(fold, elements.size, at, frame);
  return collected(fold, elements.size, at, frame);
}

interface Elements {
  readonly size: number;
  readonly at: (i: number) => readonly [Value, Value];
}

function elementsOf(over: Value): Elements {
  if (over instanceof List) return { size: over.size, at: (i) => [BigInt(i), over.at(i)] };
  if (over === null || !isDictionary(over))
    throw new EvaluationError(`got '${goTypeOf(over)}', expected iterable type`);
  const keys = over.keys();
  return { size: keys.length, at: (i) => [keys[i] ?? null, over.get(keys[i] ?? null) ?? null] };
}

type At = (i: number) => void;

function quantified({ macro, filter }: Fold, size: number, at: At, frame: Frame): boolean {
  const decides = macro === 'exists';
  const step = decides ? 4 : 3;
  let problem: unknown;
  for (let i = 0; i < size; i++) {
    at(i);
    spend(frame, step);
    try {
      if (truth(filter?.(frame) ?? null) !== decides) continue;
      // The loop condition is evaluated again only if another element follows.
      spend(frame, i < size - 1 ? step : 1);
      return decides;
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
      problem ??= error;
    }
  }
  spend(frame, 1);
  if (problem !== undefined) throw problem;
  return !decides;
}

function isOne({ filter }: Fold, size: number, at: At, frame: Frame): boolean {
  let count = 0;
  for (let i = 0; i < size; i++) {
    at(i);
    if (!truth(filter?.(frame) ?? null)) continue;
    spend(frame, 2);
    count++;
  }
  spend(frame, 2);
  return count === 1;
}

function collected(fold: Fold, size: number, at: At, frame: Frame): Value {
  const { macro, slot, filter, result, isConstant } = fold;
  const kept: Value[] = [];
  const entries: (readonly [Value, Value])[] = [];
  const step = macro === 'filter' ? LIST + 3 : isConstant ? 2 : LIST + 2;
  for (let i = 0; i < size; i++) {
    at(i);
    if (filter !== undefined && !truth(filter(frame))) continue;
    const element = frame.locals[slot] as Value;
    const value = result === undefined ? element : result(frame);
    spend(frame, macro === 'transformMap' ? 3 : macro === 'transformMapEntry' ? 2 : step);
    if (macro === 'transformMap' || macro === 'sortBy') entries.push([element, value]);
    else if (macro === 'transformMapEntry' && value !== null && isDictionary(value)) {
      countWork(10 * value.size);
      for (const key of value.keys()) entries.push([key, value.get(key) ?? null]);
    } else if (macro === 'transformMapEntry')
      throw new EvaluationError(`no such overload: cel.@mapInsert(map, ${typeNameOf(value)})`);
    else kept.push(value);
  }
  spend(frame, 1);
  if (macro === 'sortBy') return sorted(fold, entries, frame);
  return macro === 'transformMap' || macro === 'transformMapEntry' ? inserted(entries) : new List(kept);
}

/** The list is named once, and read twice: for its keys, and to sort it. */
function sorted({ isKeyTyped }: Fold, entries: readonly (readonly [Value, Value])[], frame: Frame): List {
  spend(frame, 2);
  const charge = isKeyTyped ? spend : spendUnresolved;
  charge(frame, selfComparison(new List(entries.map(([, key]) => key))));
  return new List(sortedBy(entries, ([, key]) => key).map(([element]) => element));
}

function inserted(entries: readonly (readonly [Value, Value])[]): Table {
  const seen = new Set<string>();
  for (const [key] of entries) {
    const id = keyId(key);
    if (seen.has(id)) throw new EvaluationError(`insert failed: key ${keyText(key)} already exists`);
    seen.add(id);
  }
  return new Table(entries);
}

/** The expansion reads the optional to test for a value, and again when the result first uses the variable. */
function mapOptional({ macro, range, slot, result }: Fold, frame: Frame): Value {
  const before = frame.cost;
  const over = range(frame);
  spend(frame, 1);
  if (!(over instanceof Optional)) throw new EvaluationError(`no such overload: hasValue(${typeNameOf(over)})`);
  if (over.value === undefined) {
    spend(frame, 1);
    return Optional.none;
  }
  const { value } = over;
  const cost = frame.cost - before;
  frame.locals[slot] = () => {
    spend(frame, cost);
    frame.locals[slot] = value;
    return value;
  };
  const mapped = result?.(frame) ?? null;
  if (macro === 'optFlatMap') return mapped;
  spend(frame, 1);
  return new Optional(mapped);
}

/** The value is computed when it is first used, so an unused one cannot fail. */
function bind({ range, slot, result }: Fold, frame: Frame): Value {
  frame.locals[slot] = () => {
    // The value's own loops use the same slots as those that are running now.
    const running = frame.locals.splice(slot);
    try {
      const value = range(frame);
      running[0] = value;
      return value;
    } finally {
      frame.locals.splice(slot, frame.locals.length, ...running);
    }
  };
  return result?.(frame) ?? null;
}

/** Returns a condition's value. Anything but a boolean is an error. */
export function truth(value: Value): boolean {
  if (typeof value !== 'boolean') throw new EvaluationError('no such overload');
  return value;
}
