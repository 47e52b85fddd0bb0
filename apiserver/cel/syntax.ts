import type { Value } from './values.ts';

/** The syntax tree of an expression. `at` is the offset of a node's start or of its operator. */
export type Node =
  | { readonly kind: 'literal'; readonly at: number; readonly value: Value }
  | { readonly kind: 'name'; readonly at: number; readonly name: string }
  | {
      readonly kind: 'select';
      readonly at: number;
      readonly operand: Node;
      readonly field: string;
      /** `has(a.b)`; `a.?b`. */
      readonly mode: 'value' | 'test' | 'optional';
    }
  | {
      readonly kind: 'call';
      readonly at: number;
      readonly name: string;
      readonly target: Node | undefined;
      readonly args: readonly Node[];
    }
  /** Chains are kept flat, so that a long one does not nest. */
  | { readonly kind: 'and' | 'or'; readonly at: number; readonly parts: readonly Node[] }
  | {
      readonly kind: 'list';
      readonly at: number;
      readonly items: readonly Node[];
      readonly optional: ReadonlySet<number>;
    }
  | { readonly kind: 'map'; readonly at: number; readonly entries: readonly Entry[] }
  | {
      readonly kind: 'object';
      readonly at: number;
      readonly type: string;
      readonly fields: readonly (Omit<Entry, 'key'> & { readonly name: string })[];
    }
  | {
      readonly kind: 'fold';
      readonly at: number;
      readonly macro: Macro;
      readonly range: Node;
      readonly names: readonly string[];
      /** A filter and a result, or only one of them. */
      readonly filter: Node | undefined;
      readonly result: Node | undefined;
    };

export interface Entry {
  readonly at: number;
  readonly key: Node;
  readonly value: Node;
  readonly optional: boolean;
}

/** A macro over the elements of a list or map, over an optional value, or that names a value. */
export type Macro =
  | 'all'
  | 'exists'
  | 'exists_one'
  | 'map'
  | 'filter'
  | 'transformList'
  | 'transformMap'
  | 'transformMapEntry'
  | 'optMap'
  | 'optFlatMap'
  | 'sortBy'
  | 'bind';

/** Reports whether a node is `a[b]` or `a[?b]`. */
export const isIndex = (node: Node): boolean => node.kind === 'call' && (node.name === '_[_]' || node.name === '_[?_]');

/** Returns the node at which a chain of fields and indexes starts. */
export function rootOf(node: Node): Node {
  if (node.kind === 'select') return rootOf(node.operand);
  return node.kind === 'call' && isIndex(node) && node.args[0] !== undefined ? rootOf(node.args[0]) : node;
}

/** Reports whether a node is `a ? b : c`, or a macro that cel-go expands to that. */
export const isConditional = (node: Node): boolean =>
  (node.kind === 'call' && node.name === '_?_:_') || (node.kind === 'fold' && node.macro.startsWith('opt'));
