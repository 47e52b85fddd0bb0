import { ownOf } from '../scheme/json.ts';
import { patternError } from '../scheme/patterns.ts';
import { callCost, LIST, MAP, needsCostFirst, OBJECT } from './call-cost.ts';
import { type Checked, qualifiedName } from './check.ts';
import { overloadsOf, TYPE_NAMES } from './environment.ts';
import { equal } from './equality.ts';
import { EvaluationError } from './errors.ts';
import { type Fold, runFold, truth } from './fold.ts';
import { type Run, spend } from './frame.ts';
import { fits, noOverload, type Overload, unfit } from './functions.ts';
import { CEL_LIMITS } from './limits.ts';
import type { Node } from './syntax.ts';
import { DYN, type Type, typeText } from './types.ts';
import { isDictionary, List, type Opaque, Optional, Table, TypeValue, typeNameOf, Uint, type Value } from './values.ts';

/** Compiles a checked tree to functions. They throw EvaluationError and CostExceeded. */
export function compile(root: Node, checked: Checked): Run {
  return new Compiler(checked).run(root);
}

/** Calls of these with a constant are constants. Source: cel-go overloads.IsTypeConversionFunction. */
const CONVERSIONS = new Set('bool bytes double dyn duration int string timestamp type uint'.split(' '));

class Compiler {
  readonly #checked: Checked;
  readonly #locals: string[] = [];
  /** Constants cost nothing at run time. */
  readonly #constants = new Map<Node, Value>();

  constructor(checked: Checked) {
    this.#checked = checked;
  }

  #type(node: Node): Type {
    return this.#checked.types.get(node) ?? DYN;
  }

  run(node: Node): Run {
    const run = this.#plain(node);
    if (!this.#isConstant(node)) return run;
    const value = run({ variables: {}, locals: [], cost: 0, limit: CEL_LIMITS.evaluationCost });
    this.#constants.set(node, value);
    return () => value;
  }

  /** Must be called after the node's children were compiled. */
  #isConstant(node: Node): boolean {
    const areConstants = (nodes: readonly Node[]): boolean => nodes.every((part) => this.#constants.has(part));
    if (node.kind === 'literal') return true;
    if (node.kind === 'list') return node.optional.size === 0 && areConstants(node.items);
    if (node.kind === 'map')
      return node.entries.every(({ key, value, optional }) => !optional && areConstants([key, value]));
    return node.kind === 'call' && CONVERSIONS.has(node.name) && node.target === undefined && areConstants(node.args);
  }

  #plain(node: Node): Run {
    switch (node.kind) {
      case 'literal': {
        const { value } = node;
        return () => value;
      }
      case 'name':
        return this.#name(node.name);
      case 'select':
        return this.#select(node);
      case 'call':
        return this.#call(node);
      case 'and':
        return logic(
          node.parts.map((part) => this.run(part)),
          false,
        );
      case 'or':
        return logic(
          node.parts.map((part) => this.run(part)),
          true,
        );
      case 'list':
        return this.#list(node);
      case 'map':
        return this.#map(node);
      case 'object':
        return this.#object(node);
      case 'fold':
        return this.#fold(node);
    }
  }

  #name(name: string): Run {
    const slot = this.#locals.lastIndexOf(name);
    if (slot >= 0)
      return (frame) => {
        spend(frame, 1);
        return frame.locals[slot] as Value;
      };
    const type = TYPE_NAMES.get(name);
    return (frame) => {
      const value = ownOf(frame.variables, name);
      if (value === undefined && type !== undefined) return typeValue(type);
      spend(frame, 1);
      if (value === undefined) throw new EvaluationError(`no such attribute(s): ${name}`);
      return value;
    };
  }

  #select(node: Node & { kind: 'select' }): Run {
    const type = TYPE_NAMES.get(qualifiedName(node) ?? '');
    if (type !== undefined && !this.#checked.types.has(node.operand)) return () => typeValue(type);
    const path = qualifiedName(node) ?? '';
    if (!this.#checked.types.has(node.operand)) return this.#name(path);
    const { field, mode } = node;
    const operand = this.#attributed(node.operand);
    return (frame) => {
      const given = operand(frame);
      const isOptional = given instanceof Optional;
      const from = isOptional ? given.value : given;
      if (from === undefined) return mode === 'test' ? false : Optional.none;
      const found = fieldOf(from, field);
      if (mode === 'value' || (mode === 'optional' && found !== undefined)) spend(frame, 1);
      if (mode === 'test') return found !== undefined;
      if (mode === 'optional') return found === undefined ? Optional.none : new Optional(found);
      if (isOptional) return found === undefined ? Optional.none : new Optional(found);
      if (found === undefined) throw new EvaluationError(`no such key: ${field}`);
      return found;
    };
  }

  #call(node: Node & { kind: 'call' }): Run {
    const { name } = node;
    const checked = this.#checked.overloads.get(node) ?? [];
    // A list of no known type takes any whole number.
    const isUntyped = name === '_[_]' && node.args[0] !== undefined && this.#type(node.args[0]).kind === 'dyn';
    const forms = isUntyped ? (overloadsOf(name) ?? checked) : checked;
    const operands = forms[0]?.member === true && node.target !== undefined ? [node.target, ...node.args] : node.args;
    const isIndex = name === '_[_]' || name === '_[?_]';
    const args = operands.map((operand, i) => (isIndex && i === 0 ? this.#attributed(operand) : this.run(operand)));
    if (name === '_?_:_') return conditional(args, operands.map(isAttribute));
    if (name === '@in' && this.#isKnownSet(operands[1])) return this.#member(args, forms[0]);
    if (name === 'or' || name === 'orValue') return fallback(name, args);
    this.#checkPattern(name, operands[1]);
    const known = forms.length === 1 && operands.every((operand) => isKnown(this.#type(operand)));
    const full = forms[0]?.name ?? name;
    const costFirst = needsCostFirst(full);
    // The name of an index is part of the step that it makes.
    const isRead = isIndex && isAttribute(operands[1]);
    return (frame) => {
      const values = args.map((arg) => arg(frame));
      if (isIndex && values[0] instanceof List) values[1] = placeOf(values[1]);
      const form = known
        ? forms[0]
        : forms.find(({ params }) => params.every((param, i) => fits(param, values[i] ?? null)));
      if (form === undefined) throw new EvaluationError(isIndex ? notFound(values) : unfit(name, values));
      if (costFirst) spend(frame, callCost(form, values, null));
      const result = answer(form, values);
      if (isIndex) spend(frame, result === Optional.none || isRead ? 0 : 1);
      else if (!costFirst) spend(frame, callCost(form, values, result));
      return result;
    };
  }

  #checkPattern(name: string, node: Node | undefined): void {
    const pattern = node === undefined || !['find', 'findAll'].includes(name) ? undefined : this.#constants.get(node);
    const problem = typeof pattern === 'string' ? patternError(pattern) : undefined;
    if (problem !== undefined) throw new EvaluationError(problem);
  }

  /** Reading from anything but a variable or its fields counts as one more step. */
  #attributed(node: Node): Run {
    const run = this.run(node);
    if (isAttribute(node) || (node.kind === 'call' && node.name === '_?_:_')) return run;
    return (frame) => {
      const value = run(frame);
      spend(frame, 1);
      return value;
    };
  }

  /** A constant list of plain values is looked up, not searched. */
  #isKnownSet(node: Node | undefined): boolean {
    const value = node === undefined ? undefined : this.#constants.get(node);
    return value instanceof List && value.values().every((item) => item === null || typeof item !== 'object');
  }

  #member([item, list]: readonly Run[], form: Overload | undefined): Run {
    return (frame) => form?.run(item?.(frame) ?? null, list?.(frame) ?? null) ?? false;
  }

  #list({ items, optional }: Node & { kind: 'list' }): Run {
    const runs = items.map((item) => this.run(item));
    return (frame) => {
      const values = runs.flatMap((run, i) => {
        const value = run(frame);
        if (!optional.has(i)) return [value];
        return value instanceof Optional && value.value !== undefined ? [value.value] : [];
      });
      spend(frame, LIST);
      return new List(values);
    };
  }

  #map({ entries }: Node & { kind: 'map' }): Run {
    const runs = entries.map(({ key, value, optional }) => [this.run(key), this.run(value), optional] as const);
    return (frame) => {
      const pairs = runs.flatMap(([key, value, optional]): readonly (readonly [Value, Value])[] => {
        const [name, found] = [key(frame), value(frame)];
        if (!optional) return [[name, found]];
        return found instanceof Optional && found.value !== undefined ? [[name, found.value]] : [];
      });
      spend(frame, MAP);
      return new Table(pairs);
    };
  }

  #object(node: Node & { kind: 'object' }): Run {
    const runs = node.fields.map(({ name, value, optional }) => [name, this.run(value), optional] as const);
    return (frame) => {
      const fields = new Map<string, Value>();
      for (const [name, run, optional] of runs) {
        const value = run(frame);
        if (!optional) fields.set(name, value);
        else if (value instanceof Optional && value.value !== undefined) fields.set(name, value.value);
      }
      spend(frame, OBJECT);
      return new Made(node.type, fields);
    };
  }

  #fold(node: Node & { kind: 'fold' }): Run {
    const range = this.run(node.range);
    const slot = this.#locals.length;
    this.#locals.push(...node.names);
    const filter = node.filter === undefined ? undefined : this.run(node.filter);
    const result = node.result === undefined ? undefined : this.run(node.result);
    this.#locals.length = slot;
    const { macro, names } = node;
    const isConstant = node.result !== undefined && this.#constants.has(node.result);
    const fold: Fold = { macro, range, slot, both: names.length === 2, filter, result, isConstant };
    return (frame) => runFold(fold, frame);
  }
}

const typeValue = (type: Type): TypeValue => new TypeValue(TYPE_TEXTS[type.kind] ?? typeText(type));
const TYPE_TEXTS: Readonly<Record<string, string>> = {
  timestamp: 'google.protobuf.Timestamp',
  duration: 'google.protobuf.Duration',
  null: 'null_type',
  list: 'list',
  map: 'map',
  optional: 'optional_type',
  type: 'type',
};

/** An object that an expression constructed: `Object{spec: …}`. */
export class Made implements Opaque {
  readonly typeName: string;
  readonly fields: ReadonlyMap<string, Value>;
  constructor(typeName: string, fields: ReadonlyMap<string, Value>) {
    this.typeName = typeName;
    this.fields = fields;
  }
  equals(other: Made): boolean {
    return (
      this.fields.size === other.fields.size &&
      [...this.fields].every(([name, value]) => equal(value, other.fields.get(name) ?? null))
    );
  }
}

function fieldOf(from: Value, field: string): Value | undefined {
  if (from !== null && isDictionary(from)) return from.get(field);
  if (from instanceof Made) return from.fields.get(field);
  return undefined;
}

const isKnown = ({ kind, element, key, value }: Type): boolean =>
  kind !== 'dyn' &&
  kind !== 'null' &&
  [element, key, value].every((part) => part === undefined || part.kind !== 'null');

function answer(form: Overload, values: readonly Value[]): Value {
  const [a, b, c, d] = values;
  // Nearly all calls have few arguments, and spreading them costs more than most functions do.
  if (values.length <= 2) return form.run(a as Value, b as Value);
  return form.run(a as Value, b as Value, c as Value, d as Value);
}

/** An operand that decides the result absorbs errors in the others. */
function logic(parts: readonly Run[], decides: boolean): Run {
  return (frame) => {
    let problem: unknown;
    for (const part of parts) {
      try {
        const value = part(frame);
        if (value === decides) return decides;
        if (typeof value !== 'boolean') throw new EvaluationError('no such overload');
      } catch (error) {
        if (!(error instanceof EvaluationError)) throw error;
        problem ??= error;
      }
    }
    if (problem !== undefined) throw problem;
    return !decides;
  };
}

/** A branch that only reads a variable or its fields saves a step. */
function conditional([condition, yes, no]: readonly Run[], reads: readonly boolean[]): Run {
  return (frame) => {
    const holds = truth(condition?.(frame) ?? null);
    if (reads[holds ? 1 : 2] === true) frame.cost--;
    return (holds ? yes?.(frame) : no?.(frame)) ?? null;
  };
}

function fallback(name: string, [target, other]: readonly Run[]): Run {
  return (frame) => {
    const value = target?.(frame) ?? null;
    if (!(value instanceof Optional)) throw new EvaluationError(noOverload(name, [value]));
    if (value.value !== undefined) return name === 'or' ? value : value.value;
    return other?.(frame) ?? null;
  };
}

/** Accepts a whole number of any numeric type as a list index. */
function placeOf(key: Value = null): Value {
  if (key instanceof Uint) return key.value;
  return typeof key === 'number' && Number.isInteger(key) ? BigInt(key) : key;
}

/** Indexing a value that is not indexable is a missing-key error. */
function notFound([from = null, key = null]: readonly Value[]): string {
  if (from instanceof List)
    return typeof key === 'number'
      ? `unsupported index value ${key} in list`
      : `unsupported index type '${typeNameOf(key)}' in list`;
  return `no such key: ${key instanceof Uint ? key.value : String(key)}`;
}

/** Reports whether the node is a variable, or a field or index of one. */
const isAttribute = (node: Node | undefined): boolean =>
  node?.kind === 'name' ||
  (node?.kind === 'select' && node.mode !== 'test') ||
  (node?.kind === 'call' && (node.name === '_[_]' || node.name === '_[?_]'));
