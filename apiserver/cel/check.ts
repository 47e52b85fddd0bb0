import { type Environment, overloadsOf, TYPE_NAMES } from './environment.ts';
import type { Problem } from './errors.ts';
import type { Overload } from './functions.ts';
import { CEL_LIMITS } from './limits.ts';
import { type CallNode, type CollectionNode, literalProblems, mixedProblems } from './literal-problems.ts';
import type { Node } from './syntax.ts';
import { Duration, Timestamp } from './times.ts';
import { SyntaxProblem } from './tokens.ts';
import {
  accepts,
  type Bindings,
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  FREE,
  fieldOf,
  INT,
  listOf,
  mapOf,
  NULL,
  optionalOf,
  partsOfType,
  resolved,
  STRING,
  sameType,
  TIMESTAMP,
  type Type,
  typeOf,
  typeText,
  UINT,
} from './types.ts';
import { Uint, type Value } from './values.ts';

/** The checker's results for the nodes of an expression. */
export interface Checked {
  readonly type: Type;
  readonly types: ReadonlyMap<Node, Type>;
  /** The candidate overloads of each call. There are several if types are known only at run time. */
  readonly overloads: ReadonlyMap<Node, readonly Overload[]>;
  /** The names of the variables that the expression uses. */
  readonly uses: ReadonlySet<string>;
  readonly problems: readonly Problem[];
}

/**
 * Resolves names and types. Errors: SyntaxProblem beyond a limit. Source: cel-spec, gradual type checking; the messages
 * are cel-go's.
 */
export function check(root: Node, environment: Environment): Checked {
  const checker = new Checker(environment);
  const type = checker.visit(root);
  const { types, overloads, uses } = checker;
  const problems =
    checker.problems.length > 0
      ? checker.problems
      : [...mixedProblems(checker.collections, types), ...literalProblems(checker.literals, types)];
  return { type, types, overloads, uses, problems: [...problems].sort((a, b) => a.at - b.at) };
}

/** Returns the dotted name (`a.b.c`) of a chain of fields, or undefined for a very long one and any other node. */
export function qualifiedName(node: Node | undefined): string | undefined {
  let [first, fields] = [node, ''];
  for (; first?.kind === 'select' && first.mode === 'value'; first = first.operand) {
    fields = `.${first.field}${fields}`;
    if (fields.length > CEL_LIMITS.qualifiedNameLength) return undefined;
  }
  return first?.kind === 'name' ? first.name + fields : undefined;
}

class Checker {
  readonly types = new Map<Node, Type>();
  readonly overloads = new Map<Node, readonly Overload[]>();
  readonly uses = new Set<string>();
  readonly problems: Problem[] = [];
  /** Calls whose last argument or string receiver is a literal. */
  readonly literals: CallNode[] = [];
  /** List and map literals, except for arguments of `format`, which may mix types. */
  readonly collections: CollectionNode[] = [];
  readonly #environment: Environment;
  readonly #locals: (readonly [name: string, type: Type])[] = [];

  #mixed = 0;
  #depth = 0;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  visit(node: Node): Type {
    if (this.#depth >= CEL_LIMITS.treeDepth)
      throw new SyntaxProblem(node.at, `expression recursion limit exceeded: ${CEL_LIMITS.depth}`);
    this.#depth++;
    const type = this.#typeOf(node);
    this.#depth--;
    if (partsOfType(type) > CEL_LIMITS.typeParts)
      throw new SyntaxProblem(node.at, `type size limit exceeded: ${CEL_LIMITS.typeParts}`, true);
    this.types.set(node, type);
    return type;
  }

  #wrong(at: number, message: string): Type {
    this.problems.push({ at, message });
    return DYN;
  }

  #typeOf(node: Node): Type {
    switch (node.kind) {
      case 'literal':
        return literalType(node.value);
      case 'name':
        return this.#variable(node.name) ?? this.#wrong(node.at, undeclared(node.name));
      case 'select':
        return this.#select(node);
      case 'call':
        return this.#call(node);
      case 'and':
      case 'or':
        return this.#logic(node);
      case 'list':
        if (this.#mixed === 0) this.collections.push(node);
        return listOf(this.#together(node.items.map((item, i) => [item, node.optional.has(i)] as const)));
      case 'map':
        if (this.#mixed === 0) this.collections.push(node);
        return mapOf(
          this.#together(node.entries.map(({ key }) => [key, false] as const)),
          this.#together(node.entries.map(({ value, optional }) => [value, optional] as const)),
        );
      case 'object':
        return this.#object(node);
      case 'fold':
        return this.#fold(node);
    }
  }

  #variable(name: string): Type | undefined {
    const local = this.#locals.findLast(([known]) => known === name);
    if (local !== undefined) return local[1];
    const { variables } = this.#environment;
    if (Object.hasOwn(variables, name)) {
      this.uses.add(name);
      return variables[name];
    }
    const type = TYPE_NAMES.get(name);
    return type === undefined ? undefined : typeOf(type);
  }

  #isVariable(name: string): boolean {
    return this.#locals.some(([known]) => known === name) || Object.hasOwn(this.#environment.variables, name);
  }

  #select(node: Node & { kind: 'select' }): Type {
    const path = qualifiedName(node);
    const { variables } = this.#environment;
    // `authorizer.requestResource` is one name.
    if (path !== undefined && Object.hasOwn(variables, path)) return variables[path] ?? DYN;
    const type = path === undefined ? undefined : TYPE_NAMES.get(path);
    if (type !== undefined && !this.#isVariable((path ?? '').split('.')[0] ?? '')) return typeOf(type);
    const operand = this.visit(node.operand);
    const inner = operand.kind === 'optional' ? (operand.element ?? DYN) : operand;
    const field = this.#field(inner, node);
    if (node.mode === 'test') return BOOL;
    return node.mode === 'optional' || operand.kind === 'optional' ? optionalOf(field) : field;
  }

  #field(type: Type, { field, at }: Node & { kind: 'select' }): Type {
    if (type.kind === 'dyn' || type.kind === 'param') return DYN;
    if (type.kind === 'map') return type.value ?? DYN;
    if (type.kind !== 'object') return this.#wrong(at, `type '${typeText(type)}' does not support field selection`);
    if (type.fields === undefined) return DYN;
    return fieldOf(type, field)?.type ?? this.#wrong(at, `undefined field '${field}'`);
  }

  #logic(node: Node & { kind: 'and' | 'or' }): Type {
    for (const part of node.parts) {
      const type = this.visit(part);
      if (!isBool(type)) this.#wrong(part.at, `expected type 'bool' but found '${typeText(type)}'`);
    }
    return BOOL;
  }

  #call(node: Node & { kind: 'call' }): Type {
    if (node.name === '_?_:_') return this.#conditional(node);
    const scope = qualifiedName(node.target);
    const isSpace = scope !== undefined && !this.#isVariable(scope.split('.')[0] ?? '');
    // Patch path functions are available only where patches can be created.
    const isKnown = scope !== 'jsonpatch' || this.#environment.objects !== undefined;
    const fullName = `${scope}.${node.name}`;
    const full = isSpace && isKnown ? overloadsOf(fullName) : undefined;
    const member = full === undefined && node.target !== undefined;
    const forms = (full ?? overloadsOf(node.name) ?? []).filter((form) => form.member === member);
    const operands = member && node.target !== undefined ? [node.target, ...node.args] : node.args;
    // The arguments of `format` may have many types.
    if (node.name === 'format') this.#mixed++;
    const types = operands.map((operand) => this.visit(operand));
    if (node.name === 'format') this.#mixed--;
    if (forms.length === 0) {
      const isElsewhere = overloadsOf(node.name) !== undefined;
      return this.#wrong(node.at, isElsewhere ? unmatched(node.name, types, member) : undeclared(node.name));
    }
    const found = forms.flatMap((form) => {
      const bindings: Bindings = new Map();
      const fits =
        form.params.length === types.length &&
        form.params.every((param, i) => accepts(param, types[i] ?? DYN, bindings));
      return fits ? [{ form, result: resolved(form.result, bindings) }] : [];
    });
    const [first] = found;
    if (first === undefined)
      return this.#wrong(node.at, unmatched(full === undefined ? node.name : fullName, types, member));
    this.overloads.set(
      node,
      found.map(({ form }) => form),
    );
    if (operands.some(({ kind }) => kind === 'literal')) this.literals.push(node);
    // In cel-go one of the overloads of `[?]` for a value of unknown type has a result that is not optional.
    if (node.name === '_[?_]' && types[0]?.kind === 'dyn') return DYN;
    return found.every(({ result }) => sameType(result, first.result)) ? first.result : DYN;
  }

  #conditional(node: Node & { kind: 'call' }): Type {
    const [condition = DYN, yes = DYN, no = DYN] = node.args.map((arg) => this.visit(arg));
    const bindings: Bindings = new Map();
    const same =
      accepts({ kind: 'param', name: 'A' }, yes, bindings) && accepts({ kind: 'param', name: 'A' }, no, bindings);
    if (!isBool(condition) || !same) return this.#wrong(node.at, unmatched('_?_:_', [condition, yes, no], false));
    return bindings.get('A') ?? DYN;
  }

  /** Returns the type that all elements of a literal have, or any type. */
  #together(items: readonly (readonly [item: Node, optional: boolean])[]): Type {
    let common: Type | undefined;
    for (const [item, optional] of items) {
      const found = this.visit(item);
      if (optional && !isOptional(found))
        this.#wrong(item.at, `expected type '${typeText(optionalOf(found))}' but found '${typeText(found)}'`);
      const type = optional ? (found.element ?? DYN) : found;
      common = common === undefined ? type : joined(common, type);
    }
    return common ?? FREE;
  }

  #object(node: Node & { kind: 'object' }): Type {
    const type = this.#environment.objects?.(node.type);
    const found = node.fields.map(({ value }) => this.visit(value));
    if (type === undefined) return this.#wrong(node.at, undeclared(node.type));
    for (const [i, { name, at }] of node.fields.entries()) {
      if (type.fields === undefined) continue;
      const field = fieldOf(type, name);
      const value = found[i] ?? DYN;
      if (field === undefined) this.#wrong(at, `undefined field '${name}'`);
      else if (!accepts(field.type, value, new Map())) {
        const [wanted, given] = [typeText(field.type), typeText(value)];
        this.#wrong(at, `expected type of field '${name}' is '${wanted}' but provided type is '${given}'`);
      }
    }
    return type;
  }

  #fold(node: Node & { kind: 'fold' }): Type {
    const range = this.visit(node.range);
    const [first, second] = this.#rangeTypes(range, node);
    const [name = '', other] = node.names;
    this.#locals.push([name, other === undefined ? (range.kind === 'map' ? first : second) : first]);
    if (other !== undefined) this.#locals.push([other, second]);
    const filter = node.filter === undefined ? BOOL : this.visit(node.filter);
    const result = node.result === undefined ? DYN : this.visit(node.result);
    this.#locals.length -= node.names.length;
    if (!isBool(filter))
      this.#notBool(node, filter, result.kind === 'dyn' && node.result === undefined ? second : result);
    switch (node.macro) {
      case 'all':
      case 'exists':
      case 'exists_one':
        return BOOL;
      case 'filter':
        return listOf(range.kind === 'map' ? first : second);
      case 'map':
      case 'transformList':
        return listOf(result);
      case 'transformMap':
        return mapOf(first, result);
      case 'transformMapEntry':
        return result;
      case 'optMap':
        return optionalOf(result);
      case 'optFlatMap':
        return isOptional(result)
          ? result
          : this.#wrong(node.at, unmatched('_?_:_', [BOOL, result, optionalOf(DYN)], false));
      case 'sortBy':
        return range;
    }
  }

  /** Filters become conditions of a `?:` whose branches are the values that the macro collects. */
  #notBool({ macro, filter, at }: Node & { kind: 'fold' }, found: Type, item: Type): void {
    if (macro === 'all' || macro === 'exists') {
      this.#wrong(filter?.at ?? at, `expected type 'bool' but found '${typeText(found)}'`);
      return;
    }
    const kept = macro === 'exists_one' ? INT : macro.startsWith('transformMap') ? DYN : listOf(item);
    this.#wrong(at, unmatched('_?_:_', [found, kept, kept], false));
  }

  /** Returns the key and value types of a map, or the index and item types of a list. */
  #rangeTypes(range: Type, { macro, range: { at } }: Node & { kind: 'fold' }): readonly [Type, Type] {
    if (macro === 'optMap' || macro === 'optFlatMap') {
      const element = range.kind === 'optional' ? (range.element ?? DYN) : DYN;
      if (range.kind !== 'optional' && range.kind !== 'dyn') this.#wrong(at, unmatched('hasValue', [range], true));
      return [element, element];
    }
    if (range.kind === 'list') return [INT, range.element ?? DYN];
    if (range.kind === 'map') return [range.key ?? DYN, range.value ?? DYN];
    if (range.kind !== 'dyn') {
      const why = 'cannot be range of a comprehension (must be list, map, or dynamic)';
      this.#wrong(at, `expression of type '${typeText(range)}' ${why}`);
    }
    return [DYN, DYN];
  }
}

function joined(a: Type, b: Type): Type {
  if (a === FREE || b === FREE) return a === FREE ? b : a;
  if (a.kind === 'dyn' || b.kind === 'dyn') return DYN;
  return accepts(a, b, new Map()) ? a : accepts(b, a, new Map()) ? b : DYN;
}

const isOptional = ({ kind }: Type): boolean => kind === 'optional' || kind === 'dyn';
const isBool = ({ kind }: Type): boolean => kind === 'bool' || kind === 'dyn';
const undeclared = (name: string): string => `undeclared reference to '${name}' (in container '')`;

function unmatched(name: string, types: readonly Type[], member: boolean): string {
  const [target, ...args] = types.map(typeText);
  const signature = member ? `${target}.(${args.join(', ')})` : `(${[target, ...args].filter(Boolean).join(', ')})`;
  return `found no matching overload for '${name}' applied to '${signature}'`;
}

function literalType(value: Value): Type {
  if (value === null) return NULL;
  if (typeof value === 'boolean') return BOOL;
  if (typeof value === 'bigint') return INT;
  if (typeof value === 'number') return DOUBLE;
  if (typeof value === 'string') return STRING;
  if (value instanceof Uint) return UINT;
  if (value instanceof Uint8Array) return BYTES;
  if (value instanceof Timestamp) return TIMESTAMP;
  return value instanceof Duration ? DURATION : DYN;
}
