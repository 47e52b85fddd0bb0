import { ownOf } from '../scheme/json.ts';
import { patternError } from '../scheme/patterns.ts';
import { access } from './access.ts';
import { compileCall } from './call.ts';
import { LIST, MAP, OBJECT } from './call-cost.ts';
import { type Checked, qualifiedName } from './check.ts';
import { TYPE_NAMES } from './environment.ts';
import { equal } from './equality.ts';
import { EvaluationError } from './errors.ts';
import { type Fold, runFold, truth } from './fold.ts';
import { type Run, readLocal, spend } from './frame.ts';
import { CEL_LIMITS } from './limits.ts';
import { isConditional, isIndex, type Node, rootOf } from './syntax.ts';
import { typeName } from './types.ts';
import { isKey, keyId, List, type Opaque, Optional, Table, TypeValue, type Value } from './values.ts';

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

  /** Reading a variable, or a part of any value, takes one step in addition to those of the fields and indexes. */
  run(node: Node): Run {
    const read = this.#read(node);
    if (this.#constants.has(node) || !isChargedRead(node)) return read;
    return (frame) => {
      spend(frame, 1);
      return read(frame);
    };
  }

  /** Compiles an operand of a read or a branch of a condition, which does not take that step. */
  #read(node: Node): Run {
    const run = this.#plain(node);
    if (!this.#isConstant(node)) return run;
    const value = run({ variables: {}, locals: [], cost: 0, limit: CEL_LIMITS.evaluationCost });
    this.#constants.set(node, value);
    return () => value;
  }

  /** Must be called after the node's children were compiled. */
  #isConstant(node: Node): boolean {
    const areConstants = (nodes: readonly Node[]): boolean => nodes.every((part) => this.#constants.has(part));
    if (node.kind === 'literal' || this.#typeNamed(node) !== undefined) return true;
    if (this.#constantSet(node)?.length === 0) return true;
    if (node.kind === 'list') return node.optional.size === 0 && areConstants(node.items);
    if (node.kind === 'map')
      return node.entries.every(({ key, value, optional }) => !optional && areConstants([key, value]));
    return node.kind === 'call' && CONVERSIONS.has(node.name) && node.target === undefined && areConstants(node.args);
  }

  #typeNamed(node: Node): TypeValue | undefined {
    if (this.#checked.types.get(node)?.kind !== 'type') return undefined;
    const name = qualifiedName(node) ?? '';
    const type = this.#locals.includes(name) ? undefined : TYPE_NAMES.get(name);
    return type && new TypeValue(typeName(type));
  }

  #plain(node: Node): Run {
    const type = this.#typeNamed(node);
    if (type !== undefined) return () => type;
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
    if (slot >= 0) return (frame) => readLocal(frame, slot);
    return (frame) => {
      const value = ownOf(frame.variables, name);
      if (value === undefined) throw new EvaluationError(`no such attribute(s): ${name}`);
      return value;
    };
  }

  #select(node: Node & { kind: 'select' }): Run {
    // A qualified name is one variable.
    if (!this.#checked.types.has(node.operand)) return this.#name(qualifiedName(node) ?? '');
    return access(this.#read(node.operand), () => node.field, {
      mode: node.mode,
      isFirst: rootOf(node) === node.operand,
    });
  }

  #call(node: Node & { kind: 'call' }): Run {
    const { name } = node;
    const forms = this.#checked.overloads.get(node) ?? [];
    const operands = forms[0]?.member === true && node.target !== undefined ? [node.target, ...node.args] : node.args;
    const args = operands.map((operand, i) =>
      isIndex(node) || (name === '_?_:_' && i > 0) ? this.#read(operand) : this.run(operand),
    );
    const [first = NOTHING, second = NOTHING, third = NOTHING] = args;
    if (isIndex(node))
      return access(first, second, {
        mode: name === '_[_]' ? 'value' : 'optional',
        isFirst: rootOf(node) === operands[0],
      });
    if (name === '_?_:_') return (frame) => (truth(first(frame)) ? second(frame) : third(frame));
    if (name === 'or' || name === 'orValue') return fallback(name, first, second);
    const set = this.#constantSet(node);
    if (set !== undefined) return membership(first, set);
    if (['matches', 'find', 'findAll'].includes(name)) this.#checkPattern(operands[1]);
    return compileCall(forms, args);
  }

  #checkPattern(node: Node | undefined): void {
    const pattern = node && this.#constants.get(node);
    const problem = typeof pattern === 'string' ? patternError(pattern) : undefined;
    if (problem !== undefined) throw new EvaluationError(problem);
  }

  /** Returns the items if the node is `x in [...]` with plain constants, which are looked up at no cost. */
  #constantSet(node: Node): readonly Value[] | undefined {
    if (node.kind !== 'call' || node.name !== '@in' || this.#checked.overloads.get(node)?.length !== 1)
      return undefined;
    const list = node.args[1] && this.#constants.get(node.args[1]);
    return list instanceof List && list.values().every(isKey) ? list.values() : undefined;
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
        const name = key(frame);
        const found = value(frame);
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
    const isKeyTyped = node.result !== undefined && this.#checked.types.get(node.result)?.kind !== 'dyn';
    const fold: Fold = { isKeyTyped, macro, range, slot, both: names.length === 2, filter, result, isConstant };
    return (frame) => runFold(fold, frame);
  }
}

const NOTHING: Run = () => null;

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

function fallback(name: string, target: Run, other: Run): Run {
  return (frame) => {
    const value = target(frame);
    if (!(value instanceof Optional)) throw new EvaluationError('no such overload');
    if (value.value !== undefined) return name === 'or' ? value : value.value;
    const alternative = other(frame);
    if (name === 'or' && !(alternative instanceof Optional)) throw new EvaluationError('no such overload');
    return alternative;
  };
}

function membership(item: Run, items: readonly Value[]): Run {
  if (items.length === 0) return () => false;
  const keys = new Set(items.filter((one) => !Number.isNaN(one)).map(keyId));
  return (frame) => {
    const value = item(frame);
    return isKey(value) && keys.has(keyId(value));
  };
}

/** `has` and the parts of a conditional value are read without the additional step. */
function isChargedRead(node: Node): boolean {
  if (node.kind === 'name') return true;
  if (node.kind === 'select' && node.mode === 'test') return false;
  const root = rootOf(node);
  return root !== node && !isConditional(root);
}
