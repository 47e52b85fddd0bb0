import { LIST, MAP, OBJECT } from './call-cost.ts';
import { type Checked, qualifiedName } from './check.ts';
import { add, fixed, MOST, type Range, times, UNKNOWN, union } from './cost-range.ts';
import { type Argument, type CallEstimate, estimateCall } from './estimate-call.ts';
import { isConditional, type Node, rootOf } from './syntax.ts';
import { DYN, STRING, type Type } from './types.ts';
import { Uint } from './values.ts';

/**
 * Returns the highest possible cost of an expression, from its types and the declared sizes of the data. Decides which
 * rules a CRD may have, so it agrees with kube-apiserver. Source: cel-go checker/cost.go.
 */
export function estimate(root: Node, checked: Checked, model: CostModel): number {
  return new Estimator(checked, model).cost(root).max;
}

/** The inputs of an estimate other than the expression. */
export interface CostModel {
  /** The type of the variables, with their sizes. */
  readonly declared: Type;
  /** For device selectors: only this variable has the sizes, and an attribute has its size as a field too. */
  readonly variable: string | undefined;
  /** Selects the estimates of Kubernetes up to 1.37. Each of the two models rejects some rules that the other accepts. */
  readonly isLegacy: boolean;
  /** Up to Kubernetes 1.36, `matches(text, pattern)` has no estimate of its own, unlike `text.matches(pattern)`. */
  readonly ignoresGlobalMatches: boolean;
}

/** The sizes of the keys and values of a list or map. */
interface Entries {
  readonly of: 'list' | 'map';
  readonly key: Range;
  readonly value: Range;
}

interface Local {
  readonly path: readonly string[];
  readonly size: Range | undefined;
  readonly entries: Entries | undefined;
}

const NOTHING: readonly string[] = [];
const EMPTY: Range = fixed(0);

class Estimator {
  readonly #checked: Checked;
  readonly #declared: Type;
  readonly #variable: string | undefined;
  readonly #isLegacy: boolean;
  readonly #ignoresGlobalMatches: boolean;
  readonly #sizes = new Map<Node, Range>();
  readonly #entries = new Map<Node, Entries>();
  /** The path of each node's value in the declared data. */
  readonly #paths = new Map<Node, readonly string[]>();
  readonly #locals = new Map<string, Local[]>();

  constructor(checked: Checked, { declared, variable, isLegacy, ignoresGlobalMatches }: CostModel) {
    this.#variable = variable;
    this.#isLegacy = isLegacy;
    this.#ignoresGlobalMatches = ignoresGlobalMatches;
    this.#checked = checked;
    this.#declared = declared;
  }

  cost(node: Node): Range {
    switch (node.kind) {
      case 'literal':
        return fixed(0);
      case 'name':
        return this.#name(node, node.name);
      case 'select':
        return this.#select(node);
      case 'and':
      case 'or': {
        const parts = node.parts.map((part) => this.cost(part));
        return { min: parts[0]?.min ?? 0, max: add(...parts).max };
      }
      case 'list': {
        const parts = node.items.map((item) => this.cost(item));
        const items = this.#isLegacy
          ? node.items
          : node.items.flatMap((item, i) => (node.optional.has(i) ? contentOf(item) : [item]));
        this.#sizes.set(node, fixed(items.length));
        this.#entries.set(node, { of: 'list', key: fixed(1), value: this.#common(items) });
        return add(fixed(LIST), ...parts);
      }
      case 'map': {
        const parts = node.entries.flatMap(({ key, value }) => [this.cost(key), this.cost(value)]);
        const key = this.#common(node.entries.map((entry) => entry.key));
        this.#entries.set(node, { of: 'map', key, value: this.#common(node.entries.map(({ value }) => value)) });
        return add(fixed(MAP), ...parts);
      }
      case 'object':
        return add(fixed(OBJECT), ...node.fields.map(({ value }) => this.cost(value)));
      case 'call':
        return this.#call(node);
      case 'fold':
        return this.#fold(node);
    }
  }

  #common(nodes: readonly Node[]): Range {
    const start = nodes.length === 0 ? EMPTY : { min: MOST, max: 0 };
    return nodes.map((node) => this.#size(node) ?? UNKNOWN).reduce(union, start);
  }

  #type(node: Node): Type {
    return this.#checked.types.get(node) ?? DYN;
  }

  #name(node: Node, name: string): Range {
    this.#paths.set(node, this.#locals.get(name)?.at(-1)?.path ?? [name]);
    return fixed(1);
  }

  #select(node: Node & { kind: 'select' }): Range {
    // A qualified name is one variable.
    if (!this.#checked.types.has(node.operand)) return this.#name(node, qualifiedName(node) ?? '');
    const operand = this.cost(node.operand);
    if (node.mode === 'test') return add(operand, fixed(!this.#isLegacy && hasComputedBranch(node.operand) ? 1 : 0));
    if (node.mode === 'optional') return add(operand, fixed(1));
    const path = this.#path(node.operand);
    if (this.#isLegacy || path.length > 0) this.#paths.set(node, [...path, node.field]);
    return !this.#isLegacy || ['map', 'object'].includes(this.#type(node.operand).kind)
      ? add(operand, fixed(1))
      : operand;
  }

  #path(node: Node): readonly string[] {
    return this.#paths.get(node) ?? NOTHING;
  }

  /**
   * Returns a node's size from the expression itself, or else from the declaration at its path. Returns undefined if it
   * is unknown.
   */
  #size(node: Node): Range | undefined {
    const known = this.#sizes.get(node) ?? literalSize(node) ?? this.#declaredSize(this.#path(node));
    if (known !== undefined) return known;
    const type = this.#type(node);
    if (isScalar(type) || (type.kind === 'type' && !this.#isLegacy)) return fixed(1);
    return node.kind === 'name' ? this.#locals.get(node.name)?.at(-1)?.size : undefined;
  }

  #entriesOf(node: Node): Entries | undefined {
    return this.#entries.get(node) ?? (node.kind === 'name' ? this.#locals.get(node.name)?.at(-1)?.entries : undefined);
  }

  #declaredSize(path: readonly string[]): Range | undefined {
    if (path.length === 0) return undefined;
    if (this.#variable !== undefined && path[0] !== this.#variable) return undefined;
    let type: Type | undefined = this.#declared;
    for (const name of path.slice(1)) {
      if (name === '@items' || name === '@values') type = type.element ?? type.value;
      else if (name === '@keys') type = type.key;
      else if (this.#variable !== undefined && type.value?.kind === 'dyn') type = type.value;
      else type = type.fields?.get(name)?.type;
      if (type === undefined) return undefined;
    }
    return { min: 0, max: type.maxSize ?? 0 };
  }

  #call(node: Node & { kind: 'call' }): Range {
    const { name, target, args } = node;
    if (name === 'dyn' && args[0] !== undefined) {
      const inner = this.cost(args[0]);
      this.#copySizes(node, args[0]);
      return add(fixed(1), inner);
    }
    const costs = args.map((arg) => this.cost(arg));
    if (name === '_?_:_') return this.#conditional(node, costs);
    const overloads = this.#checked.overloads.get(node) ?? [];
    const member = overloads[0]?.member === true;
    const before = member && target !== undefined ? this.cost(target) : EMPTY;
    const given = {
      isLegacy: this.#isLegacy,
      ignoresGlobalMatches: this.#ignoresGlobalMatches,
      target: member && target !== undefined ? this.#argument(target) : undefined,
      args: args.map((arg) => this.#argument(arg)),
    };
    let cost: Range = { min: MOST, max: 0 };
    let size: Range | undefined;
    for (const form of overloads) {
      const found: CallEstimate = estimateCall(form, given);
      cost = union(cost, found.cost);
      size = size === undefined || found.size === undefined ? (size ?? found.size) : union(size, found.size);
      const [first] = args;
      if (name === '_[_]' && first !== undefined && form.params[0]?.kind !== 'optional') {
        // An empty literal says nothing about the size of an item.
        const isEmpty = (first.kind === 'list' || first.kind === 'map') && this.#size(first)?.max === 0;
        size = isEmpty && !this.#isLegacy ? undefined : this.#entriesOf(first)?.value;
        this.#paths.set(node, [...this.#path(first), form.params[0]?.kind === 'list' ? '@items' : '@values']);
      }
      size ??= this.#size(node);
    }
    if (size !== undefined) this.#sizes.set(node, size);
    if (name === '_+_') this.#joinEntries(node, args[0], args[1]);
    return add(cost, before, ...costs);
  }

  #argument(node: Node): Argument {
    const type = this.#type(node);
    const path = this.#path(node);
    return {
      type,
      size: this.#size(node) ?? UNKNOWN,
      isSizeKnown: this.#sizes.has(node),
      itemSize: (path.length === 0 ? undefined : this.#declaredSize([...path, '@items'])) ?? UNKNOWN,
      literal: node.kind === 'literal' ? node.value : undefined,
    };
  }

  #copySizes(to: Node, from: Node): void {
    const size = this.#size(from);
    const entries = this.#entriesOf(from);
    if (size !== undefined) this.#sizes.set(to, size);
    if (entries !== undefined) this.#entries.set(to, entries);
  }

  #joinEntries(to: Node, a: Node | undefined, b: Node | undefined): void {
    const one = a && this.#entriesOf(a);
    const other = b && this.#entriesOf(b);
    if (one === undefined || other === undefined) return;
    this.#entries.set(to, { of: one.of, key: union(one.key, other.key), value: union(one.value, other.value) });
  }

  #conditional(node: Node & { kind: 'call' }, [condition = EMPTY, yes = EMPTY, no = EMPTY]: readonly Range[]): Range {
    const [, a, b] = node.args;
    if (a !== undefined && b !== undefined) {
      this.#sizes.set(node, union(this.#size(a) ?? UNKNOWN, this.#size(b) ?? UNKNOWN));
      this.#joinEntries(node, a, b);
    }
    return add(condition, union(yes, no));
  }

  #fold(node: Node & { kind: 'fold' }): Range {
    const range = this.cost(node.range);
    const [name = ''] = node.names;
    if (node.macro === 'optMap' || node.macro === 'optFlatMap') {
      const inner = this.#bound(
        name,
        { path: NOTHING, size: this.#optionalSize(node.range), entries: undefined },
        node,
      );
      if (node.macro === 'optFlatMap' && node.result !== undefined) {
        this.#sizes.set(node, union(this.#size(node.result) ?? UNKNOWN, UNKNOWN));
      }
      // The expansion tests for a value, binds it in an empty loop and maps it, or else yields none.
      const mapped = add(range, fixed(LIST + (node.macro === 'optMap' ? 2 : 1)), inner);
      return add(range, fixed(1), union(mapped, fixed(1)));
    }
    if (node.macro === 'bind') {
      const local = {
        path: this.#path(node.range),
        size: this.#size(node.range),
        entries: this.#entriesOf(node.range),
      };
      return add(range, fixed(LIST), this.#bound(name, local, node));
    }
    if (node.macro === 'sortBy') return this.#sortBy(node, range);
    const { filter, result } = this.#inLoop(node);
    const count = this.#size(node.range) ?? UNKNOWN;
    const perItem = stepCost(node, filter, result);
    const makesMap = node.macro === 'transformMap' || node.macro === 'transformMapEntry';
    const isBoolean = ['all', 'exists', 'exists_one'].includes(node.macro);
    this.#sizes.set(node, isBoolean ? fixed(1) : count);
    const once = isBoolean ? (node.macro === 'exists_one' ? 2 : 1) : 1 + (makesMap ? MAP : LIST);
    return add(range, fixed(once), times(count, perItem));
  }

  /** Returns the costs of a loop's repeated parts, and the sizes of the values that it collects. */
  #inLoop(node: Node & { kind: 'fold' }): { readonly filter: Range; readonly result: Range } {
    const [name = '', other] = node.names;
    const entries = this.#entriesOf(node.range);
    const isList = (entries?.of ?? this.#type(node.range).kind) === 'list';
    const path = this.#path(node.range);
    const key: Local = { path: [...path, isList ? '@indices' : '@keys'], size: entries?.key, entries: undefined };
    const value: Local = { path: [...path, isList ? '@items' : '@values'], size: entries?.value, entries: undefined };
    this.#push(name, other === undefined && isList ? value : key);
    if (other !== undefined) this.#push(other, value);
    const filter = node.filter === undefined ? EMPTY : this.cost(node.filter);
    const result = node.result === undefined ? EMPTY : this.cost(node.result);
    if (['map', 'filter', 'transformList', 'sortBy'].includes(node.macro)) {
      const item: Node = node.result ?? { kind: 'name', at: node.at, name };
      if (node.result === undefined) this.#name(item, name);
      const size = this.#size(item) ?? (isScalar(this.#type(node).element ?? DYN) ? fixed(1) : UNKNOWN);
      this.#entries.set(node, { of: 'list', key: { min: 1, max: 1 }, value: { min: 0, max: size.max } });
    }
    for (const one of node.names) this.#locals.get(one)?.pop();
    return { filter, result };
  }

  /** Estimates `sortBy`, which binds the list to a name, collects its keys and sorts by them. */
  #sortBy(node: Node & { kind: 'fold' }, range: Range): Range {
    const { result } = this.#inLoop(node);
    const count = this.#declaredSize(this.#path(node.range)) ?? this.#size(node.range) ?? UNKNOWN;
    const keys = add(fixed(LIST + 2), times(count, add(result, fixed(LIST + 2))));
    const key = node.result === undefined ? DYN : this.#type(node.result);
    // A dynamic key may be a string, which costs the most.
    const element = key.kind === 'dyn' ? STRING : key;
    const list: Argument = {
      type: { kind: 'list', element },
      size: count,
      isSizeKnown: true,
      itemSize: UNKNOWN,
      literal: undefined,
    };
    const sorted = estimateCall(
      { name: 'sort', params: [list.type] },
      { target: list, args: [], isLegacy: this.#isLegacy, ignoresGlobalMatches: this.#ignoresGlobalMatches },
    );
    if (sorted.size !== undefined) this.#sizes.set(node, sorted.size);
    this.#entries.delete(node);
    return add(range, fixed(LIST + 1), keys, sorted.cost);
  }

  /** Returns the cost of the result with a name bound around it. */
  #bound(name: string, local: Local, node: Node & { kind: 'fold' }): Range {
    const { macro, result } = node;
    this.#push(name, local);
    const cost = result === undefined ? EMPTY : this.cost(result);
    if (macro === 'bind' && result !== undefined) this.#copySizes(node, result);
    this.#locals.get(name)?.pop();
    return cost;
  }

  #optionalSize(node: Node): Range | undefined {
    return isScalar(this.#type(node)) ? fixed(1) : undefined;
  }

  #push(name: string, local: Local): void {
    const known = this.#locals.get(name) ?? [];
    this.#locals.set(name, known);
    known.push(local);
  }
}

/** Returns the cost of one iteration of the loop that cel-go expands a macro to. */
function stepCost({ macro, filter: condition }: Node & { kind: 'fold' }, filter: Range, result: Range): Range {
  if (macro === 'all') return { min: 3, max: 3 + filter.max };
  if (macro === 'exists') return { min: 4, max: 4 + filter.max };
  if (macro === 'exists_one') return add(filter, { min: 1, max: 2 });
  if (macro === 'filter') return add(filter, union(fixed(LIST + 3), fixed(1)));
  const taken = add(result, fixed(macro === 'transformMap' ? 3 : macro === 'transformMapEntry' ? 2 : LIST + 2));
  return condition === undefined ? taken : add(filter, union(taken, fixed(1)));
}

/** Returns the item that an optional element adds to a list, if any. */
const contentOf = (node: Node): readonly Node[] =>
  node.kind === 'call' && qualifiedName(node.target) === 'optional' ? node.args : [node];

/** Reports whether a chain of fields starts at a condition with a branch that is no such chain. */
function hasComputedBranch(node: Node): boolean {
  const root = rootOf(node);
  if (!isConditional(root)) return false;
  const isChain = (branch: Node): boolean =>
    branch.kind === 'name' || rootOf(branch) !== branch || isConditional(branch);
  return root.kind !== 'call' || root.args.slice(1).some((branch) => !isChain(branch) || hasComputedBranch(branch));
}

const SCALARS = ['bool', 'double', 'duration', 'int', 'timestamp', 'uint'];
const isScalar = ({ kind, element = DYN }: Type): boolean =>
  kind === 'optional' ? isScalar(element) : SCALARS.includes(kind);

function literalSize(node: Node): Range | undefined {
  if (node.kind === 'map') return fixed(node.entries.length);
  if (node.kind !== 'literal') return undefined;
  const { value } = node;
  if (typeof value === 'string') return fixed([...value].length);
  if (value instanceof Uint8Array) return fixed(value.length);
  return value instanceof Uint || typeof value !== 'object' || value === null ? fixed(1) : undefined;
}
