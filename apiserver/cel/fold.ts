import { LIST, selfComparison } from './call-cost.ts';
import { compare } from './equality.ts';
import { EvaluationError } from './errors.ts';
import { type Frame, type Run, spend } from './frame.ts';
import { noOverload } from './functions.ts';
import type { Macro } from './syntax.ts';
import { isDictionary, keyId, List, Optional, Table, typeNameOf, type Value } from './values.ts';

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
}

/**
 * Runs a macro, at the cost of the loop that cel-go expands it to. The steps other than the filter and the result are
 * those of the accumulator variable.
 */
export function runFold(fold: Fold, frame: Frame): Value {
  const { macro } = fold;
  if (macro === 'optMap' || macro === 'optFlatMap') return mapOptional(fold, frame);
  const over = fold.range(frame);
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
    throw new EvaluationError(`got 'types.${goName(over)}', expected iterable type`);
  const keys = over.keys();
  return { size: keys.length, at: (i) => [keys[i] ?? null, over.get(keys[i] ?? null) ?? null] };
}

/** Returns cel-go's name of a type, such as `String` or `Int`. */
function goName(value: Value): string {
  const name =
    typeNameOf(value)
      .replace(/_type$/, '')
      .split('.')
      .at(-1) ?? '';
  return name.charAt(0).toUpperCase() + name.slice(1);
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

function collected({ macro, slot, filter, result, isConstant }: Fold, size: number, at: At, frame: Frame): Value {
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
    else if (macro === 'transformMapEntry' && value !== null && isDictionary(value))
      entries.push(...value.keys().map((key) => [key, value.get(key) ?? null] as const));
    else kept.push(value);
  }
  spend(frame, 1);
  if (macro === 'sortBy') return sorted(entries, frame);
  return macro === 'transformMap' || macro === 'transformMapEntry' ? inserted(entries) : new List(kept);
}

/** The list is named once, and read twice: for its keys, and to sort it. */
function sorted(entries: readonly (readonly [Value, Value])[], frame: Frame): List {
  spend(frame, 2 + selfComparison(new List(entries.map(([, key]) => key))));
  return new List([...entries].sort((a, b) => compare(a[1], b[1]) ?? 0).map(([element]) => element));
}

function inserted(entries: readonly (readonly [Value, Value])[]): Table {
  const seen = new Set<string>();
  for (const [key] of entries) {
    const id = keyId(key);
    if (seen.has(id)) throw new EvaluationError(`insert failed: key ${String(key)} already exists`);
    seen.add(id);
  }
  return new Table(entries);
}

/** The loop reads the optional twice: to test for a value, and to get it. */
function mapOptional({ macro, range, slot, result }: Fold, frame: Frame): Value {
  const before = frame.cost;
  const over = range(frame);
  const cost = frame.cost - before;
  if (!(over instanceof Optional)) throw new EvaluationError(noOverload('hasValue', [over]));
  spend(frame, 1);
  if (over.value === undefined) {
    spend(frame, 1);
    return Optional.none;
  }
  frame.locals[slot] = over.value;
  spend(frame, cost + (macro === 'optMap' ? 2 : 1));
  const mapped = result?.(frame) ?? null;
  return macro === 'optMap' ? new Optional(mapped) : mapped;
}

/** Returns a condition's value. Anything but a boolean is an error. */
export function truth(value: Value): boolean {
  if (typeof value !== 'boolean') throw new EvaluationError('no such overload');
  return value;
}
