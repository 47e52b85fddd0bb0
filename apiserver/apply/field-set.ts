import { isObject, type Json, type JsonObject } from '../scheme/json.ts';
import { elementText, type PathElement, readElement, sortElements } from './path-element.ts';

/**
 * A set of fields, as a tree in FieldsV1 form, so that managedFields needs no decoding. A path element maps to `{}` if
 * only the field itself is in the set; a `.` among its children marks the field itself as a member too. Sets are
 * immutable, and operations share unchanged subtrees.
 */
export interface FieldSet {
  readonly [element: PathElement]: FieldSet;
}
type Building = { [element: PathElement]: FieldSet };

export const NO_FIELDS: FieldSet = Object.freeze({});
/** A field without further ones below it. */
const LEAF: FieldSet = NO_FIELDS;
const SELF = '.';

/**
 * Returns a new node for children like `element`, which is itself in the set if it `isMember`. The names of list items
 * are data, such as addresses. As properties of a plain object each would add a hidden class, and a few thousand of
 * those slow down every `{}` in the process, so their nodes are hash tables.
 */
export function nodeFor(element: PathElement, isMember: boolean): Building {
  const node: Building = element[0] === 'f' ? {} : Object.setPrototypeOf(Object.create(null), Object.prototype);
  if (isMember) node[SELF] = LEAF;
  return node;
}

/** Sets with many elements. V8 lists all keys of a large object even to find its first one. */
const large = new WeakSet<FieldSet>();
const LARGE_ELEMENTS = 64;

export function isEmpty(set: FieldSet): boolean {
  if (set === NO_FIELDS) return true;
  if (large.has(set)) return false;
  const { length } = Object.keys(set);
  if (length > LARGE_ELEMENTS) large.add(set);
  return length === 0;
}

const isMember = (node: FieldSet): boolean => node[SELF] !== undefined || isEmpty(node);

/** Returns a set of these paths; the empty path is in no set. */
export function fieldSet(...paths: readonly (readonly PathElement[])[]): FieldSet {
  const set: Building = {};
  for (const path of paths) insert(set, path);
  return set;
}

/**
 * Adds a path, with a set below it, to a set that is still being built and that no other code holds yet. Each path may
 * be added with a subset only once. `nodes` caches the nodes along the path.
 */
function insert(set: FieldSet, path: readonly PathElement[], inner: FieldSet = LEAF, nodes: FieldSet[] = []): void {
  const last = path.length - 1;
  const first = Math.max(0, Math.min(nodes.length, last));
  let node = (first === 0 ? set : nodes[first - 1]) as Building;
  for (let i = first; i < last; i++) {
    const element = path[i] as PathElement;
    const next = node[element];
    // A field that was in the set by itself stays in it when it gets others below it.
    if (next === undefined || next === LEAF) node[element] = nodeFor(path[i + 1] as PathElement, next === LEAF);
    nodes[i] = node = node[element] as Building;
  }
  const element = path[last];
  if (element === undefined) return;
  const known = node[element];
  if (known === undefined) node[element] = inner;
  else if (known !== LEAF) (known as Building)[SELF] = LEAF;
}

/** A set that a walk over an object builds. Adding a field costs the same at any depth. */
export class SetBuilder {
  readonly set: FieldSet = {};
  readonly #path: readonly PathElement[];
  readonly #nodes: FieldSet[] = [];

  /** `path` is the walk's own, which it changes as it goes. */
  constructor(path: readonly PathElement[]) {
    this.#path = path;
  }

  /** Adds the present path, with a set below it. */
  add(inner?: FieldSet): void {
    insert(this.set, this.#path, inner, this.#nodes);
  }

  /** Must be called after the last element of the path has been removed. */
  stepBack(): void {
    if (this.#nodes.length > this.#path.length) this.#nodes.pop();
  }
}

export function has(set: FieldSet, path: readonly PathElement[]): boolean {
  let node: FieldSet | undefined = set;
  for (const element of path) {
    node = node[element];
    if (node === undefined) return false;
  }
  return path.length > 0 && isMember(node);
}

/** Returns the part of the set below a step. */
export function below(set: FieldSet, element: PathElement): FieldSet {
  const node = set[element];
  if (node === undefined || node[SELF] === undefined) return node ?? NO_FIELDS;
  const { [SELF]: _, ...children } = node;
  return children;
}

export const hasMember = (set: FieldSet, element: PathElement): boolean => {
  const node = set[element];
  return node !== undefined && isMember(node);
};

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (a === b || isEmpty(b)) return a;
  if (isEmpty(a)) return b;
  return mergeChildren(a, b, false);
}

/** The union of many sets. Adding them one by one would copy the growing result each time. */
export function unionOf(sets: readonly FieldSet[]): FieldSet {
  if (sets.length <= 1) return sets[0] ?? NO_FIELDS;
  const half = sets.length >> 1;
  return union(unionOf(sets.slice(0, half)), unionOf(sets.slice(half)));
}

function mergeChildren(a: FieldSet, b: FieldSet, isInSet: boolean): FieldSet {
  let out: Building | undefined;
  for (const element in a) {
    if (element === SELF) continue;
    const left = a[element] as FieldSet;
    const right = b[element];
    (out ??= nodeFor(element, isInSet))[element] =
      right === undefined || right === left ? left : mergeChildren(left, right, isMember(left) || isMember(right));
  }
  for (const element in b)
    if (element !== SELF && a[element] === undefined)
      (out ??= nodeFor(element, isInSet))[element] = b[element] as FieldSet;
  return out ?? LEAF;
}

/** Reports whether everything in `b` is in `a` too. */
export function contains(a: FieldSet, b: FieldSet): boolean {
  if (a === b) return true;
  for (const element in b) {
    if (element === SELF) continue;
    const left = a[element];
    const right = b[element] as FieldSet;
    if (left === undefined || (isMember(right) && !isMember(left)) || !contains(left, right)) return false;
  }
  return true;
}

/** Reports whether two sets have the same contents, in any order. */
export function isSameSet(a: FieldSet, b: FieldSet): boolean {
  if (a === b) return true;
  let more = 0;
  for (const element in a) {
    const right = b[element];
    if (right === undefined || !isSameSet(a[element] as FieldSet, right)) return false;
    more++;
  }
  for (const _ in b) more--;
  return more === 0;
}

/** True when a path is in both sets. The cost depends on `a` alone, so that many sets can be compared with one `b`. */
export function overlaps(a: FieldSet, b: FieldSet): boolean {
  if (b === NO_FIELDS) return false;
  for (const element in a) {
    const left = a[element] as FieldSet;
    const right = b[element];
    if (element === SELF || right === undefined) continue;
    if ((isMember(left) && isMember(right)) || overlaps(left, right)) return true;
  }
  return false;
}

export const intersection = (a: FieldSet, b: FieldSet): FieldSet =>
  overlaps(a, b) ? (common(a, b, false) ?? NO_FIELDS) : NO_FIELDS;

/** Returns undefined if nothing is left of the node. */
function common(a: FieldSet, b: FieldSet, isInSet: boolean): FieldSet | undefined {
  let out: Building | undefined;
  for (const element in a) {
    const left = a[element] as FieldSet;
    const right = b[element];
    if (element === SELF || right === undefined) continue;
    const inner = common(left, right, isMember(left) && isMember(right));
    if (inner !== undefined) (out ??= nodeFor(element, isInSet))[element] = inner;
  }
  return out ?? (isInSet ? LEAF : undefined);
}

/** Returns the paths that are in `a` and not in `b`; with `whole`, a field in `b` also removes all fields below it. */
export function difference(a: FieldSet, b: FieldSet, { whole = false }: { readonly whole?: boolean } = {}): FieldSet {
  return (whole ? isEmpty(a) || isEmpty(b) : !overlaps(a, b)) ? a : (without(a, b, whole, false) ?? NO_FIELDS);
}

/** Returns undefined if nothing is left of the node. */
function without(a: FieldSet, b: FieldSet, whole: boolean, isInSet: boolean): FieldSet | undefined {
  let out: Building | undefined;
  for (const element in a) {
    const left = a[element] as FieldSet;
    const right = b[element];
    const isTaken = right !== undefined && isMember(right);
    if (element === SELF || (isTaken && whole)) continue;
    const inner = right === undefined ? left : without(left, right, whole, isMember(left) && !isTaken);
    if (inner !== undefined) (out ??= nodeFor(element, isInSet))[element] = inner;
  }
  return out ?? (isInSet ? LEAF : undefined);
}

/** Yields every path in the set: a level's own paths first, then those below them, each in element order. */
export function* pathsOf(set: FieldSet, prefix: readonly PathElement[] = []): Generator<readonly PathElement[]> {
  const elements = elementsOf(set);
  for (const element of elements) if (isMember(set[element] as FieldSet)) yield [...prefix, element];
  for (const element of elements) yield* pathsOf(set[element] as FieldSet, [...prefix, element]);
}

export function countPaths(set: FieldSet): number {
  let count = 0;
  for (const [element, node] of Object.entries(set))
    if (element !== SELF) count += Number(isMember(node)) + countPaths(node);
  return count;
}

const elementsOf = (set: FieldSet): readonly PathElement[] =>
  sortElements(Object.keys(set).filter((element) => element !== SELF));

/** Formats a path for messages: `.spec.template.spec.containers[name="web"].image`. */
export const pathText = (path: readonly PathElement[]): string => path.map(elementText).join('');

/** Returns the set with its elements in the order in which they are stored and shown. */
export function sorted(set: FieldSet): FieldSet {
  // Shared sets are already sorted, including their subsets.
  if (Object.isFrozen(set)) return set;
  let out: Building | undefined;
  for (const element of elementsOf(set))
    (out ??= nodeFor(element, set[SELF] !== undefined))[element] = sorted(set[element] as FieldSet);
  return out ?? LEAF;
}

/** Parses an external set, skipping elements of unknown types. Errors: SyntaxError. */
export function readFieldSet(value: Json | undefined): FieldSet {
  if (value === undefined || value === null) return NO_FIELDS;
  if (!isObject(value)) throw new SyntaxError('a set of fields must be an object');
  const { [SELF]: _, ...children } = value;
  return readNode(children);
}

function readNode(value: JsonObject): FieldSet {
  let out: Building | undefined;
  for (const name in value) {
    const element = name === SELF ? undefined : readElement(name);
    const inner = value[name];
    if (element === undefined) continue;
    if (!isObject(inner) && inner !== null) throw new SyntaxError(`${JSON.stringify(name)} has no set below it`);
    (out ??= nodeFor(element, Object.hasOwn(value, SELF)))[element] = inner === null ? LEAF : readNode(inner);
  }
  return out ?? LEAF;
}
