import { type Environment, isOffered, overloadsOf, TYPE_NAMES } from './environment.ts';
import type { Problem } from './errors.ts';
import { type Overload, readSignature } from './functions.ts';
import { Inference, moreGeneral, type Signature } from './inference.ts';
import { COMPARABLE } from './library/lists.ts';
import { CEL_LIMITS } from './limits.ts';
import { type CallNode, type CollectionNode, literalProblems, mixedProblems } from './literal-problems.ts';
import type { Node } from './syntax.ts';
import { Duration, Timestamp } from './times.ts';
import { SyntaxProblem } from './tokens.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  ERROR,
  fieldOf,
  INT,
  listOf,
  mapOf,
  NULL,
  optionalOf,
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
export function check(root: Node, environment: Environment, strictness: Strictness): Checked {
  const checker = new Checker(environment, strictness);
  checker.visit(root);
  const { types, overloads, uses, inference } = checker;
  for (const [node, type] of types) types.set(node, inference.resolve(type, DYN));
  const problems =
    checker.problems.length > 0 || strictness === 'lenient'
      ? checker.problems
      : [...mixedProblems(checker.collections, types), ...literalProblems(checker.literals, types)];
  return { type: types.get(root) ?? DYN, types, overloads, uses, problems: [...problems].sort((a, b) => a.at - b.at) };
}

/**
 * A `new` expression may only call the functions of the served release, and a `stored` one may call all. A `lenient`
 * check also infers no type from later uses and checks no literals, so it passes what earlier releases have stored.
 */
export type Strictness = 'new' | 'stored' | 'lenient';

/** Returns the dotted name (`a.b.c`) of a chain of fields, or undefined for a very long one and any other node. */
export function qualifiedName(node: Node | undefined): string | undefined {
  let first = node;
  let fields = '';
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
  readonly inference = new Inference();
  readonly #environment: Environment;
  readonly #strictness: Strictness;
  readonly #locals: (readonly [name: string, type: Type])[] = [];

  #mixed = 0;
  #depth = 0;

  constructor(environment: Environment, strictness: Strictness) {
    this.#environment = environment;
    this.#strictness = strictness;
  }

  visit(node: Node): Type {
    if (this.#depth >= CEL_LIMITS.treeDepth)
      throw new SyntaxProblem(node.at, `expression recursion limit exceeded: ${CEL_LIMITS.depth}`);
    this.#depth++;
    const found = this.#typeOf(node);
    this.#depth--;
    this.inference.at = node.at;
    const type = this.inference.resolve(found, this.#strictness === 'lenient' ? DYN : undefined);
    this.types.set(node, type);
    return type;
  }

  #wrong(at: number, message: string): Type {
    this.problems.push({ at, message });
    return ERROR;
  }

  #undeclared(at: number, name: string): Type {
    const container = this.#environment.serves?.({ since: '1.38' }) ? '' : " (in container '')";
    return this.#wrong(at, `undeclared reference to '${name}'${container}`);
  }

  #typeOf(node: Node): Type {
    switch (node.kind) {
      case 'literal':
        return literalType(node.value);
      case 'name':
        return this.#variable(node.name) ?? this.#undeclared(node.at, node.name);
      case 'select':
        return this.#select(node);
      case 'call':
        return this.#call(node);
      case 'and':
      case 'or':
        return node.parts.map((part) => this.#condition(part)).includes(ERROR) ? ERROR : BOOL;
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
    if (this.#isDynamic(type)) return DYN;
    if (type.kind === 'map') return type.value ?? DYN;
    if (type.kind === 'opaque' && type.name?.startsWith('kubernetes.'))
      return this.#wrong(at, `unexpected failed resolution of '${type.name}'`);
    if (type.kind !== 'object') this.#wrong(at, `type '${typeText(type)}' does not support field selection`);
    if (type.fields === undefined) return DYN;
    return fieldOf(type, field)?.type ?? this.#wrong(at, `undefined field '${field}'`);
  }

  /** A type variable becomes dynamic where a field is read or a loop ranges over it. */
  #isDynamic(type: Type): boolean {
    return type.kind === 'dyn' || (type.kind === 'param' && this.inference.unify(DYN, type));
  }

  #condition(node: Node): Type {
    const type = this.visit(node);
    if (this.inference.unify(type, BOOL)) return BOOL;
    return this.#wrong(node.at, `expected type 'bool' but found '${typeText(type)}'`);
  }

  #call(node: CallNode): Type {
    const scope = qualifiedName(node.target);
    // Patch path functions are available only where patches can be created.
    const isKnown = scope !== undefined && (scope !== 'jsonpatch' || this.#environment.objects !== undefined);
    const isQualified = isKnown && this.#declared(`${scope}.${node.name}`).length > 0;
    const name = isQualified ? `${scope}.${node.name}` : node.name;
    const member = !isQualified && node.target !== undefined;
    const operands = member && node.target !== undefined ? [node.target, ...node.args] : node.args;
    // The arguments of `format` may have many types.
    if (name === 'format') this.#mixed++;
    const types = operands.map((operand) => this.visit(operand));
    if (name === 'format') this.#mixed--;
    if (name === '_?_:_') return this.#resolve(CONDITIONAL, types, node).type;
    const declared = this.#declared(name);
    if (declared.length === 0) return this.#undeclared(node.at, name);
    const forms = declared.filter((form) => form.member === member);
    const { type, fitting } = this.#resolve({ name, member, forms }, types, node);
    this.overloads.set(node, fitting);
    if (operands.some(({ kind }) => kind === 'literal')) this.literals.push(node);
    return type;
  }

  #declared(name: string): readonly Overload[] {
    const { serves } = this.#environment;
    const isHidden = this.#strictness === 'new' && serves !== undefined && !isOffered(name, serves);
    return isHidden ? [] : (overloadsOf(name) ?? []);
  }

  /** Returns the overloads that fit the arguments, and their result type, which is dynamic if they disagree. */
  #resolve<Form extends Signature>(
    { name, member, forms }: Callee<Form>,
    args: readonly Type[],
    { at }: Node,
  ): { readonly type: Type; readonly fitting: readonly Form[] } {
    const fitting: Form[] = [];
    let type: Type | undefined;
    for (const form of forms) {
      const result = this.inference.call(form, args);
      if (result === undefined) continue;
      fitting.push(form);
      type = type === undefined || sameType(type, result) ? result : DYN;
    }
    if (type !== undefined) return { type, fitting };
    const shown = args.map((arg) => this.inference.resolve(arg, DYN));
    return { type: this.#wrong(at, unmatched(name, shown, member)), fitting };
  }

  /** Returns the type that all elements of a literal have, or any type. */
  #together(items: readonly (readonly [item: Node, optional: boolean])[]): Type {
    let common: Type | undefined;
    for (const [item, optional] of items) {
      const type = this.#element(item, { optional });
      if (common === undefined) common = type;
      else common = this.inference.unify(common, type) ? moreGeneral(common, type) : DYN;
    }
    return common ?? this.inference.variable();
  }

  /** Returns the type that an element adds to a literal. One that is marked with `?` adds its value. */
  #element(node: Node, { optional }: { readonly optional: boolean }): Type {
    const type = this.visit(node);
    if (!optional || (type.kind === 'dyn' && type !== ERROR)) return type;
    if (type.kind === 'optional') return type.element ?? DYN;
    this.#wrong(node.at, `expected type '${typeText(optionalOf(type))}' but found '${typeText(type)}'`);
    return type;
  }

  #object(node: Node & { kind: 'object' }): Type {
    const type = this.#environment.objects?.(node.type);
    if (type === undefined) return this.#undeclared(node.at, node.type);
    for (const { name, at, value, optional } of node.fields) {
      const found = this.#element(value, { optional });
      const wanted = type.fields === undefined ? DYN : fieldOf(type, name)?.type;
      if (wanted === undefined) this.#wrong(at, `undefined field '${name}'`);
      else if (!this.inference.unify(wanted, found))
        this.#wrong(
          at,
          `expected type of field '${name}' is '${typeText(wanted)}' but provided type is '${typeText(found)}'`,
        );
    }
    return type;
  }

  #fold(node: FoldNode): Type {
    if (node.macro === 'sortBy' && this.#declared('sort').length === 0) return this.#undeclared(node.at, node.macro);
    const range = this.visit(node.range);
    const [key, value] = this.#rangeTypes(range, node);
    const [name = '', other] = node.names;
    const first = other === undefined && range.kind !== 'map' ? value : key;
    this.#locals.push([name, first]);
    if (other !== undefined) this.#locals.push([other, value]);
    const type = this.#loop(node, range, first);
    this.#locals.length -= node.names.length;
    return type;
  }

  /** Checks the calls that cel-go expands a macro to. `first` is the type of the first variable. */
  #loop(node: FoldNode, range: Type, first: Type): Type {
    const { macro, filter } = node;
    const call = (callee: Callee, ...args: readonly Type[]): Type => this.#resolve(callee, args, node).type;
    if (macro === 'all' || macro === 'exists') {
      if (filter !== undefined) this.#condition(filter);
      return BOOL;
    }
    // The filter comes first, because it may settle the types of the variables.
    const condition = filter && this.visit(filter);
    const filtered = (collected: Type): Type => {
      if (condition !== undefined) call(CONDITIONAL, condition, collected, collected);
      return collected;
    };
    const result = node.result === undefined ? first : this.visit(node.result);
    switch (macro) {
      case 'exists_one':
        filtered(INT);
        return BOOL;
      case 'filter':
      case 'map':
      case 'transformList':
        return filtered(listOf(result));
      case 'transformMap':
        return filtered(mapOf(first, result));
      case 'transformMapEntry': {
        const collected = mapOf(this.inference.variable(), this.inference.variable());
        call(MAP_INSERT, collected, result);
        return filtered(collected);
      }
      case 'optMap':
        return optionalOf(result);
      case 'optFlatMap':
        return call(CONDITIONAL, BOOL, result, optionalOf(this.inference.variable()));
      case 'bind':
        return result;
      case 'sortBy':
        return call(SORT_BY, range, listOf(result));
    }
  }

  /** Returns the key and value types of a map, or the index and item types of a list. */
  #rangeTypes(range: Type, node: FoldNode): readonly [Type, Type] {
    if (node.macro === 'bind') return [range, range];
    if (node.macro === 'optMap' || node.macro === 'optFlatMap') {
      const call = (name: string) => this.#resolve({ name, member: true, forms: this.#declared(name) }, [range], node);
      call('hasValue');
      const { type } = call('value');
      return [type, type];
    }
    if (range.kind === 'list') return [INT, range.element ?? DYN];
    if (range.kind === 'map') return [range.key ?? DYN, range.value ?? DYN];
    if (this.#isDynamic(range)) return [DYN, DYN];
    const why = 'cannot be range of a comprehension (must be list, map, or dynamic)';
    this.#wrong(node.range.at, `expression of type '${typeText(range)}' ${why}`);
    return [ERROR, ERROR];
  }
}

type FoldNode = Node & { readonly kind: 'fold' };

interface Callee<Form extends Signature = Signature> {
  readonly name: string;
  readonly member: boolean;
  readonly forms: readonly Form[];
}

/** Declares a function that the evaluator implements itself. */
const builtIn = (...forms: readonly string[]): Callee => ({
  ...readSignature(forms[0] ?? ''),
  forms: forms.map(readSignature),
});

const CONDITIONAL = builtIn('_?_:_(bool, A, A): A');
const MAP_INSERT = builtIn('cel.@mapInsert(map<K, V>, map<K, V>): map<K, V>');
const SORT_BY = builtIn(...COMPARABLE.map((key) => `list<A>->@sortByAssociatedKeys(list<${key}>): list<A>`));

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
