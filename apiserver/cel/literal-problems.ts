import { patternError } from '../scheme/patterns.ts';
import type { Problem } from './errors.ts';
import { formatProblem } from './library/formatting.ts';
import type { Node } from './syntax.ts';
import { isMoment, parseDuration, parseTimestamp, SECOND } from './times.ts';
import { DYN, sameType, type Type, typeName, typeText } from './types.ts';

export type CallNode = Node & { readonly kind: 'call' };

/**
 * Checks literal patterns, times, durations and formats before evaluation.
 * Source: cel-go cel/validator.go, ext/formatting.go.
 */
export const literalProblems = (calls: readonly CallNode[], types: ReadonlyMap<Node, Type>): readonly Problem[] =>
  calls.flatMap((call) => problemOf(call, types) ?? []);

export type CollectionNode = Node & { readonly kind: 'list' | 'map' };

/** Elements that are written out have one type: exactly the one of the first. */
export const mixedProblems = (
  collections: readonly CollectionNode[],
  types: ReadonlyMap<Node, Type>,
): readonly Problem[] =>
  collections.flatMap((node) => {
    const typed = (parts: readonly Node[], optional: (i: number) => boolean): readonly (readonly [Node, Type])[] =>
      parts.map((part, i) => {
        const type = types.get(part) ?? DYN;
        return [part, optional(i) ? (type.element ?? DYN) : type];
      });
    if (node.kind === 'list') return odd(typed(node.items, (i) => node.optional.has(i))).slice(0, 1);
    const keys = typed(
      node.entries.map(({ key }) => key),
      () => false,
    );
    const values = typed(
      node.entries.map(({ value }) => value),
      (i) => node.entries[i]?.optional === true,
    );
    return [...odd(keys), ...odd(values)];
  });

function odd([first, ...others]: readonly (readonly [Node, Type])[]): readonly Problem[] {
  const wanted = first?.[1] ?? DYN;
  return others.flatMap(([{ at }, type]) =>
    sameType(wanted, type)
      ? []
      : [{ at, message: `expected type '${typeText(wanted)}' but found '${typeText(type)}'` }],
  );
}

function problemOf(call: CallNode, types: ReadonlyMap<Node, Type>): Problem | undefined {
  const { name, args } = call;
  if (name === 'format') return ofFormat(call, types);
  // As in cel-go, this is the text, not the pattern, of the global function `matches`.
  const [first] = args;
  if (
    name === 'timestamp' &&
    first?.kind === 'literal' &&
    typeof first.value === 'bigint' &&
    !isMoment(first.value * SECOND)
  )
    return { at: first.at, message: 'invalid timestamp argument' };
  if (first?.kind !== 'literal' || typeof first.value !== 'string') return undefined;
  const text = first.value;
  const isBad =
    (name === 'matches' && patternError(text) !== undefined) ||
    (name === 'timestamp' && parseTimestamp(text) === undefined) ||
    (name === 'duration' && parseDuration(text) === undefined);
  return isBad ? { at: first.at, message: `invalid ${name} argument` } : undefined;
}

function ofFormat({ at, target, args: [list] }: CallNode, types: ReadonlyMap<Node, Type>): Problem | undefined {
  if (target?.kind !== 'literal' || typeof target.value !== 'string' || list?.kind !== 'list') return undefined;
  const found = list.items.map((item) => types.get(item) ?? DYN);
  const problem = formatProblem(target.value, found, found.map(typeName));
  if (problem === undefined) return undefined;
  const { argument, message } = problem;
  return { at: argument === undefined ? at : (list.items[argument]?.at ?? at), message };
}
